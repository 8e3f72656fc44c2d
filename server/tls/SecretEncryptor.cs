using System.Security.Cryptography;
using Sched.Raft;

namespace Sched.Server.Tls;

/// <summary>
/// Encrypts values that must not appear in the cluster state or backups, such as an SMTP password. Nodes with
/// externally issued certificates have no shared secret and do not encrypt.
/// </summary>
/// <param name="keys">The keys that decrypt. The first key also encrypts.</param>
internal sealed class SecretEncryptor(IReadOnlyList<SettingsKey> keys)
{
    private const byte Plain = 0;
    private const byte Encrypted = 1;
    private const int TagBytes = 16;
    private const int FingerprintEnd = 1 + SettingsKey.FingerprintBytes;
    private const int NonceEnd = FingerprintEnd + 12;
    private const int TagEnd = NonceEnd + TagBytes;

    public IReadOnlyList<SettingsKey> Keys => keys;

    /// <summary>The fingerprint of the cluster secret that decrypts the data; null if it needs none.</summary>
    public static string? FingerprintOf(ReadOnlySpan<byte> data) =>
        data is [Encrypted, ..] && data.Length >= TagEnd ? Convert.ToHexStringLower(data[1..FingerprintEnd]) : null;

    /// <summary>
    /// Returns <c>1 | fingerprint | nonce | tag | ciphertext</c>, or <c>0 | text</c> if there is no key.
    /// </summary>
    public byte[] Encrypt(ReadOnlySpan<byte> text)
    {
        if (keys is not [var key, ..])
        {
            return [Plain, .. text];
        }

        var data = new byte[TagEnd + text.Length];
        data[0] = Encrypted;
        Convert.FromHexString(key.Fingerprint).CopyTo(data, 1);
        var nonce = data.AsSpan(FingerprintEnd..NonceEnd);
        RandomNumberGenerator.Fill(nonce);
        using var aes = new AesGcm(key.Bytes.Span, TagBytes);
        aes.Encrypt(nonce, text, data.AsSpan(TagEnd..), data.AsSpan(NonceEnd..TagEnd));
        return data;
    }

    /// <summary>
    /// Returns null if the data was encrypted with another secret, such as that of a backup's source cluster.
    /// </summary>
    public byte[]? Decrypt(ReadOnlyMemory<byte> data)
    {
        var fingerprint = FingerprintOf(data.Span);
        return data.Span is [Plain, ..]
            ? data[1..].ToArray()
            : keys.Where(key => key.Fingerprint == fingerprint).Select(key => Decrypt(data.Span, key))
                .FirstOrDefault(static text => text is not null);
    }

    /// <summary>Whether the data is encrypted with the first key, so that it needs no re-encryption.</summary>
    public bool IsCurrent(ReadOnlySpan<byte> data) =>
        FingerprintOf(data) == (keys is [var key, ..] ? key.Fingerprint : null);

    private static byte[]? Decrypt(ReadOnlySpan<byte> data, SettingsKey key)
    {
        var text = new byte[data.Length - TagEnd];
        try
        {
            using var aes = new AesGcm(key.Bytes.Span, TagBytes);
            aes.Decrypt(data[FingerprintEnd..NonceEnd], data[TagEnd..], data[NonceEnd..TagEnd], text);
            return text;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }
}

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
    private const byte PlaintextMarker = 0;
    private const byte EncryptedMarker = 1;
    private const int AuthTagBytes = 16;
    private const int NonceOffset = 1 + SettingsKey.FingerprintBytes;
    private const int AuthTagOffset = NonceOffset + 12;
    private const int CiphertextOffset = AuthTagOffset + AuthTagBytes;

    public IReadOnlyList<SettingsKey> Keys => keys;

    /// <summary>The fingerprint of the cluster secret that decrypts the data; null if it needs none.</summary>
    public static string? GetKeyFingerprint(ReadOnlySpan<byte> data) =>
        data is [EncryptedMarker, ..] && data.Length >= CiphertextOffset
            ? Convert.ToHexStringLower(data[1..NonceOffset])
            : null;

    /// <summary>
    /// Returns <c>1 | fingerprint | nonce | tag | ciphertext</c>, or <c>0 | text</c> if there is no key.
    /// </summary>
    public byte[] Encrypt(ReadOnlySpan<byte> text)
    {
        if (keys is not [var key, ..])
        {
            return [PlaintextMarker, .. text];
        }

        var data = new byte[CiphertextOffset + text.Length];
        data[0] = EncryptedMarker;
        Convert.FromHexString(key.Fingerprint).CopyTo(data, 1);
        var nonce = data.AsSpan(NonceOffset..AuthTagOffset);
        RandomNumberGenerator.Fill(nonce);
        using var aes = new AesGcm(key.Bytes.Span, AuthTagBytes);
        aes.Encrypt(nonce, text, data.AsSpan(CiphertextOffset..), data.AsSpan(AuthTagOffset..CiphertextOffset));
        return data;
    }

    /// <summary>
    /// Returns null if the data was encrypted with another secret, such as that of a backup's source cluster.
    /// </summary>
    public byte[]? Decrypt(ReadOnlyMemory<byte> data)
    {
        var fingerprint = GetKeyFingerprint(data.Span);
        return data.Span is [PlaintextMarker, ..]
            ? data[1..].ToArray()
            : keys.Where(key => key.Fingerprint == fingerprint).Select(key => Decrypt(data.Span, key))
                .FirstOrDefault(static text => text is not null);
    }

    /// <summary>Whether the data is encrypted with the first key, so that it needs no re-encryption.</summary>
    public bool UsesCurrentKey(ReadOnlySpan<byte> data) =>
        GetKeyFingerprint(data) == (keys is [var key, ..] ? key.Fingerprint : null);

    private static byte[]? Decrypt(ReadOnlySpan<byte> data, SettingsKey key)
    {
        var text = new byte[data.Length - CiphertextOffset];
        try
        {
            using var aes = new AesGcm(key.Bytes.Span, AuthTagBytes);
            aes.Decrypt(
                data[NonceOffset..AuthTagOffset], data[CiphertextOffset..], data[AuthTagOffset..CiphertextOffset],
                text);
            return text;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }
}

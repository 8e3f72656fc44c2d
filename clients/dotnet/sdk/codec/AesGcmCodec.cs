using System.Security.Cryptography;
using System.Text;

namespace Sched.Sdk;

/// <summary>Encrypts with AES-256-GCM and a random nonce. All clients read each other's data.</summary>
public sealed class AesGcmCodec : IPayloadCodec
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    private readonly Dictionary<string, byte[]?> _keys;
    private readonly string _currentKeyId;
    private readonly byte[] _fingerprintKey;

    /// <summary>Creates a codec. Each key is 32 random bytes in Base64: <c>openssl rand -base64 32</c>.</summary>
    /// <param name="keys">
    /// The encryption keys by ID, with all that stored data still needs. Null marks a key as gone for good.
    /// </param>
    /// <param name="currentKeyId">The ID of the key that encrypts new data. It is stored in the clear.</param>
    /// <param name="fingerprintKey">The key for fingerprints. Keep it when you rotate the others.</param>
    /// <exception cref="ArgumentException">A key is malformed, or the current key is missing.</exception>
    public AesGcmCodec(IReadOnlyDictionary<string, string?> keys, string currentKeyId, string fingerprintKey)
    {
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentNullException.ThrowIfNull(currentKeyId);
        _keys = keys.ToDictionary(
            static key => key.Key,
            static key => key.Value is null ? null : ReadKey($"The key '{key.Key}'", key.Value),
            StringComparer.Ordinal);
        (_currentKeyId, _fingerprintKey) = (currentKeyId, ReadKey("The fingerprint key", fingerprintKey));
        if (_keys.GetValueOrDefault(currentKeyId) is null || Encoding.UTF8.GetByteCount(currentKeyId) > byte.MaxValue)
        {
            throw new ArgumentException(
                $"The current key's ID is '{currentKeyId}', but must name a key, in up to {byte.MaxValue} bytes.",
                nameof(currentKeyId));
        }
    }

    /// <inheritdoc/>
    public string Name => "aes-gcm";

    /// <inheritdoc/>
    public ValueTask<byte[]> EncodeAsync(ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken)
    {
        var id = Encoding.UTF8.GetBytes(_currentKeyId);
        var encoded = new byte[1 + id.Length + NonceBytes + data.Length + TagBytes];
        encoded[0] = (byte)id.Length;
        id.CopyTo(encoded, 1);
        var body = encoded.AsSpan(1 + id.Length);
        RandomNumberGenerator.Fill(body[..NonceBytes]);
        using var aes = new AesGcm(FindKey(_currentKeyId), TagBytes);
        aes.Encrypt(
            body[..NonceBytes], data.Span, body[NonceBytes..^TagBytes], body[^TagBytes..], Encoding.UTF8.GetBytes(key));
        return new(encoded);
    }

    /// <inheritdoc/>
    public ValueTask<byte[]> DecodeAsync(ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken)
    {
        var id = Encoding.UTF8.GetString(data.Span.Slice(1, data.Span[0]));
        var body = data.Span[(1 + data.Span[0])..];
        using var aes = new AesGcm(FindKey(id), TagBytes);
        try
        {
            var ciphertext = body[NonceBytes..^TagBytes];
            var decoded = new byte[ciphertext.Length];
            aes.Decrypt(body[..NonceBytes], ciphertext, body[^TagBytes..], decoded, Encoding.UTF8.GetBytes(key));
            return new(decoded);
        }
        catch (AuthenticationTagMismatchException error)
        {
            throw new CryptographicException(
                $"The key '{id}' is not the one that encrypted the data, or the data was changed.", error);
        }
    }

    /// <inheritdoc/>
    public ValueTask<byte[]> FingerprintAsync(
        ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _fingerprintKey);
        var keyId = data.Span is [(byte)Internal.PayloadEncoder.ScheduleMark, ..] ? _currentKeyId : "";
        hash.AppendData(Encoding.UTF8.GetBytes($"{key}\0{keyId}"));
        hash.AppendData(data.Span);
        return new(hash.GetHashAndReset());
    }

    private byte[] FindKey(string id) => _keys.TryGetValue(id, out var key)
        ? key ?? throw new KeyDeletedException($"The key '{id}' was deleted.")
        : throw new KeyNotFoundException($"The key '{id}' is unknown. Add it to the codec's keys.");

    // The error must not show the key.
    private static byte[] ReadKey(string subject, string? base64)
    {
        var key = new byte[KeyBytes];
        return Convert.TryFromBase64String(base64 ?? "", key, out var length) && length == KeyBytes
            ? key
            : throw new ArgumentException(
                $"{subject} is not {KeyBytes} bytes in Base64. Create one with: openssl rand -base64 32");
    }
}

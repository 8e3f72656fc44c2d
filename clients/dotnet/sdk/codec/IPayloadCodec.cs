namespace Sched.Sdk;

/// <summary>
/// Encodes user data before it leaves the process, for example to encrypt it: payloads, results, step values, cursors
/// and signals. The methods are called concurrently, and must not block.
/// </summary>
public interface IPayloadCodec
{
    /// <summary>Marks the data that this codec has encoded: 1 to 64 letters, digits, '.', '-' and '_'.</summary>
    string Name { get; }

    /// <summary>Returns the bytes to store. They may differ in each call.</summary>
    /// <param name="data">The value, which is never empty.</param>
    /// <param name="key">The job's fairness key; empty if it has none.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    ValueTask<byte[]> EncodeAsync(ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken);

    /// <summary>
    /// Reverses <see cref="EncodeAsync"/>. After an exception, the job waits for a worker that can decode it, without
    /// using an attempt.
    /// </summary>
    /// <param name="data">The stored bytes.</param>
    /// <param name="key">The fairness key with which they were encoded.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="KeyDeletedException">No worker will ever be able to decode the data.</exception>
    ValueTask<byte[]> DecodeAsync(ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken);

    /// <summary>
    /// Returns a keyed hash of at least 16 bytes, such as an HMAC, by which the cluster recognizes a repeated value. It
    /// must not change when encryption keys rotate, unless the data starts with the byte 1. That marks a schedule,
    /// which is encrypted again only if its hash changes.
    /// </summary>
    /// <param name="data">The bytes to hash.</param>
    /// <param name="key">The job's fairness key; empty if it has none.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    ValueTask<byte[]> FingerprintAsync(ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken);
}

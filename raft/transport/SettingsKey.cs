namespace Sched.Raft;

/// <summary>The key that encrypts cluster settings. It is derived from a cluster secret.</summary>
/// <param name="Fingerprint">
/// Identifies the secret to an operator: the first eight digits that <c>sha256sum</c> prints for the secret's line.
/// </param>
/// <param name="Bytes">The AES key.</param>
public sealed record SettingsKey(string Fingerprint, ReadOnlyMemory<byte> Bytes)
{
    public const int FingerprintBytes = 4;
}

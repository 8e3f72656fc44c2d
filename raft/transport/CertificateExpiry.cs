namespace Sched.Raft;

/// <summary>The validity period of the first certificate to expire in a node's chain.</summary>
/// <param name="ValidFrom">The start of its validity.</param>
/// <param name="ExpiresAt">Its expiry time.</param>
/// <param name="IsCaCertificate">
/// True if it is the CA certificate, rather than the node's own or an intermediate.
/// </param>
public readonly record struct CertificateExpiry(
    DateTimeOffset ValidFrom, DateTimeOffset ExpiresAt, bool IsCaCertificate);

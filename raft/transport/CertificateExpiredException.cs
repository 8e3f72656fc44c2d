using System.Globalization;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Sched.Raft;

/// <summary>The peer's certificate or its CA certificate has expired.</summary>
internal sealed class CertificateExpiredException(X509Certificate2 certificate) : AuthenticationException(
    $"Its certificate or CA certificate expired on {FormatExpiryDate(certificate)} ({certificate.Subject}). Renew it: "
    + "the node reloads the files automatically.")
{
    private static string FormatExpiryDate(X509Certificate2 certificate) =>
        certificate.NotAfter.ToUniversalTime().ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}

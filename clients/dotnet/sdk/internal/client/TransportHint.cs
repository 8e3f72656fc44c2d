using System.Security.Authentication;

namespace Sched.Sdk.Internal;

/// <summary>Suggests a fix for common TLS and port mistakes, which surface as connection errors.</summary>
internal static class TransportHint
{
    // The HTTP/2 error code HTTP_1_1_REQUIRED (RFC 9113, section 7).
    private const long Http11Required = 0xd;

    /// <summary>Returns a sentence with a leading space, or an empty string if there is no hint.</summary>
    public static string Of(Exception? error, string endpoint)
    {
        var isTls = endpoint.StartsWith("https:", StringComparison.OrdinalIgnoreCase);
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is AuthenticationException && cause.Message.Contains("certificate", StringComparison.Ordinal))
            {
                return " The node's certificate is not trusted. Set SCHED_CA_FILE or the CaFile option to a file with "
                    + "the cluster's CA, or log in: schedctl login URL.";
            }

            if (cause is AuthenticationException)
            {
                return " If the node does not use TLS, use http://.";
            }

            if (cause is HttpProtocolException { ErrorCode: Http11Required })
            {
                return " This port serves the dashboard. Use the node's gRPC port, by default 7070.";
            }

            if (!isTls && cause is HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse })
            {
                return " If the node uses TLS, use https://.";
            }
        }

        return "";
    }
}

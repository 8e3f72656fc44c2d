using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using Sched.V1;

namespace Sched.Server.Requests;

/// <summary>
/// An API token's secret as callers send it: <c>sched_</c> followed by 43 characters that encode 32 bytes.
/// </summary>
internal static class ApiTokenSecret
{
    private const string Prefix = IssuedToken.SecretPrefix;
    private const int EncodedLength = 43;
    private const int DecodedBytes = 32;

    /// <param name="authorization">The value of the "authorization" header.</param>
    /// <param name="hash">Receives the hash under which the cluster stores the token.</param>
    public static ApiError? ParseAndHash(string authorization, out byte[] hash)
    {
        hash = [];
        const string Scheme = "Bearer ";
        if (!authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            return AuthErrors.MalformedToken("the header must be 'authorization: Bearer TOKEN'.");
        }

        var text = authorization.AsSpan(Scheme.Length).Trim();
        if (!text.StartsWith(Prefix))
        {
            return AuthErrors.MalformedToken($"it does not start with '{Prefix}'.");
        }

        Span<byte> secret = stackalloc byte[DecodedBytes];
        if (text.Length != Prefix.Length + EncodedLength
            || Base64Url.DecodeFromChars(text[Prefix.Length..], secret, out _, out var written) != OperationStatus.Done
            || written != DecodedBytes)
        {
            return AuthErrors.MalformedToken(text.Length == Prefix.Length + EncodedLength
                ? "it contains an invalid character."
                : $"it has {text.Length} characters; expected {Prefix.Length + EncodedLength}.");
        }

        hash = SHA256.HashData(secret);
        return null;
    }
}

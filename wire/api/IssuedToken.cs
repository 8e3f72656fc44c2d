using System.Buffers.Text;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;

namespace Sched.V1;

/// <summary>A newly created API token.</summary>
/// <param name="Token">The token.</param>
/// <param name="Secret">The secret that callers send. The cluster stores only its hash, so save it now.</param>
public sealed record IssuedToken(Token Token, string Secret)
{
    /// <summary>The prefix of all secrets.</summary>
    public const string SecretPrefix = "sched_";

    private const int SecretBytes = 32;

    /// <summary>False if the cluster does not require tokens, so none was created.</summary>
    public bool IsNeeded => Token.Id > 0;

    /// <summary>Generates a secret and creates a token or a login with it.</summary>
    /// <param name="create">Sends the request that creates the token, given the SHA-256 hash of the secret.</param>
    public static async Task<IssuedToken> CreateAsync(Func<ByteString, AsyncUnaryCall<Token>> create)
    {
        var secret = RandomNumberGenerator.GetBytes(SecretBytes);
        var token = await create(UnsafeByteOperations.UnsafeWrap(SHA256.HashData(secret)));
        return new IssuedToken(token, TextOf(secret));
    }

    /// <summary>Generates a secret that no cluster knows yet, for a node's <c>--bootstrap-token-file</c>.</summary>
    public static string NewSecret() => TextOf(RandomNumberGenerator.GetBytes(SecretBytes));

    private static string TextOf(byte[] secret) => SecretPrefix + Base64Url.EncodeToString(secret);
}

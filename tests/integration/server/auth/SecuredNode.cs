using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Sched.Testing;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>An in-memory node on a fake clock that requires API tokens.</summary>
internal sealed class SecuredNode : IAsyncDisposable
{
    private readonly HttpClient _http;

    public SecuredNode(int? featureLevel = null)
    {
        var clock = new TestClock(new DateTimeOffset(2026, 3, 24, 20, 0, 0, TimeSpan.Zero));
        Node = new TestNode(clock, new LoggerFactory(), needsTokens: true, featureLevel);
        _http = Node.ConnectHttp();
    }

    public TestNode Node { get; }

    /// <summary>The token RPCs, as the admin socket serves them.</summary>
    public AccessService.AccessServiceClient Socket => new(Node.ConnectAsAdministrator());

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public JsonApi As(string? secret) => new(_http, secret);

    /// <summary>Creates a token for the default namespace.</summary>
    public async Task<JsonApi> TokenAsync(string name, params Role[] roles)
    {
        await Node.WhenAsync(static engine => engine.IsBootstrapped);
        var request = new CreateTokenRequest { Name = name };
        request.Grants.Add(roles.Select(
            static role => new RoleBinding { Role = role, Namespace = role.IsOfCluster() ? "" : "default" }));
        return As((await IssuedToken.CreateAsync(hash =>
        {
            request.Hash = hash;
            return Socket.CreateTokenAsync(request, cancellationToken: Stop);
        })).Secret);
    }

    /// <summary>Creates a token or a login through the HTTP API. Returns the error's reason, and its client.</summary>
    /// <param name="caller">The creator.</param>
    /// <param name="kind"><c>tokens</c> or <c>logins</c>.</param>
    /// <param name="fields">The request's fields besides the hash, each followed by a comma.</param>
    public async Task<(string Reason, JsonApi Client)> IssueAsync(JsonApi caller, string kind, string fields = "")
    {
        var secret = IssuedToken.NewSecret();
        var json = $"{{{fields} 'hash_base64': '{HashOf(secret).ToBase64()}'}}";
        return (await caller.ReasonAsync($"POST /v1/{kind}", json), As(secret));
    }

    public static ByteString HashOf(string secret) => ByteString.CopyFrom(System.Security.Cryptography.SHA256.HashData(
        System.Buffers.Text.Base64Url.DecodeFromChars(secret.AsSpan(IssuedToken.SecretPrefix.Length))));

    /// <summary>
    /// Lets one request overtake another: the second is authorized before the first is applied, and applied after it.
    /// </summary>
    /// <param name="first">A request that writes one log entry, and must succeed.</param>
    /// <returns>The second request's result.</returns>
    public async Task<T> OvertakeAsync<T>(Func<Task> first, Func<Task<T>> second)
    {
        await Node.WhenIdleAsync(clockMoves: false);
        using var proposed = new SemaphoreSlim(0);
        var (open, held) = (false, new List<TaskCompletionSource>());
        Node.Log.Delay = () =>
        {
            lock (held)
            {
                if (open)
                {
                    return Task.CompletedTask;
                }

                held.Add(new TaskCompletionSource());
                proposed.Release();
                return held[^1].Task;
            }
        };

        var overtaking = first();
        Assert.True(await proposed.WaitAsync(Node.WaitTimeout, Stop));

        var overtaken = second();
        await Task.WhenAny(overtaken, proposed.WaitAsync(Stop)).WaitAsync(Node.WaitTimeout, Stop);
        lock (held)
        {
            open = true;
            held.ForEach(static entry => entry.SetResult());
        }

        await overtaking;
        return await overtaken;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Node.DisposeAsync();
    }
}

using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Platform;

namespace Sched.Server.Auth;

/// <summary>Looks up a principal by token hash in this node's local state.</summary>
internal sealed class TokenLookup(Replica node)
{
    // The maximum delay before a revoked token is rejected.
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(200);

    // How long other callers may keep using the cached tokens while one caller refreshes them. A refresh can wait
    // seconds for the engine lock, and blocking all callers would starve the thread pool.
    private static readonly TimeSpan OldMax = TimeSpan.FromSeconds(4);
    private int _isReading;

    // The cached tokens. Until they are first loaded, authentication is required and no token is valid.
    private volatile Page _page = new(new TokenIndex([]), AreNeeded: true, ReadAt: 0, Term: 0);

    /// <summary>Whether authentication is required. This is a cluster-wide property.</summary>
    public bool AreNeeded => Look().AreNeeded;

    /// <summary>All tokens, including expired ones.</summary>
    public IEnumerable<V1.Token> All => Look().Index.Principals.Select(static principal => principal.Token);

    /// <summary>Returns null if the token is unknown or has expired.</summary>
    public Principal? Find(ReadOnlySpan<byte> hash)
    {
        // Refresh on a cache miss, so that a new token is valid immediately.
        var principal = Look().Index.Find(hash) ?? Read().Index.Find(hash);
        return principal is null || IsExpired(principal) ? null : principal;
    }

    /// <summary>
    /// Returns the error for a rejected secret: "expired" if it matches an expired token, otherwise a generic
    /// rejection.
    /// </summary>
    public ApiError ErrorOf(ReadOnlySpan<byte> hash) =>
        Look().Index.Find(hash) is { } principal && IsExpired(principal)
            ? AuthErrors.Expired(principal)
            : AuthErrors.Rejected();

    /// <summary>Whether a principal is still valid. Streams check this once a second.</summary>
    public bool IsValid(Principal principal) => principal.Token.Id == 0 || Find(principal.Token.Id) is not null;

    /// <summary>
    /// Checks a principal again before the leader serves its request. The node may have authenticated the request while
    /// it was still applying its log, before it reached a revocation.
    /// </summary>
    /// <exception cref="Grpc.Core.RpcException">The token was revoked.</exception>
    public async ValueTask ConfirmAsync(Principal principal, CancellationToken token)
    {
        if (principal.Token.Id != 0 && !node.Runtime.IsLeading)
        {
            await node.Scheduler.RunAsync(() => node.Runtime.BarrierAsync(token));
        }

        ApiErrors.ThrowIf(IsValid(principal) ? null : AuthErrors.Rejected());
    }

    /// <summary>Finds a token by ID. Returns null if it was revoked or has expired.</summary>
    public Principal? Find(long number)
    {
        var principal = Look().Index.Find(number) ?? Read().Index.Find(number);
        return principal is null || IsExpired(principal) ? null : principal;
    }

    /// <summary>
    /// Returns the token name that corresponds to a job's owner ID; empty if no such token exists any more.
    /// </summary>
    public string NameOf(long owner)
    {
        return In(Look()) ?? In(Read()) ?? "";

        string? In(Page page) => page.Index.Principals.FirstOrDefault(principal => principal.Owner == owner)?.Name;
    }

    /// <summary>Whether the token has expired by <see cref="Now"/>.</summary>
    public bool IsExpired(Principal principal) => principal.Token.ExpiresAt is { } end && end.ToDateTimeOffset() <= Now;

    /// <summary>
    /// The later of cluster time and this node's clock. Cluster time is frozen in a restored cluster, and a node's
    /// clock can be set back; neither may prolong a token.
    /// </summary>
    public DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(
        ReportedClusterTime.MsOf(node.Runtime.Time, node.Time), node.Time.GetUtcNow().ToUnixTimeMilliseconds()));

    /// <summary>Keeps the alert and the readiness current while no requests arrive.</summary>
    public PeriodicTask NewLoop(ILogger logger) => new(
        TimeSpan.FromSeconds(1),
        _ =>
        {
            Look();
            return Task.CompletedTask;
        },
        logger);

    private Page Look()
    {
        var page = _page;

        // Tokens that were read in an earlier term can be of any age, because the node may have been replaying its log.
        var age = page.ReadAt > 0 && page.Term == node.Host.AppliedTerm
            ? node.Time.GetElapsedTime(page.ReadAt)
            : TimeSpan.MaxValue;
        if (age < LookInterval || (Interlocked.Exchange(ref _isReading, 1) == 1 && age < OldMax))
        {
            return page;
        }

        try
        {
            return Read();
        }
        finally
        {
            Volatile.Write(ref _isReading, 0);
        }
    }

    private Page Read()
    {
        var term = node.Host.AppliedTerm;
        bool isBootstrapped, areNeeded;
        IReadOnlyList<Token> tokens;
        try
        {
            (isBootstrapped, areNeeded, tokens) = node.Host.Read(
                static engine => (engine.IsBootstrapped, engine.NeedsTokens, engine.Cluster.Tokens));
        }
        catch (CorruptStateException)
        {
            // The node is about to exit. Return the cached tokens; the request will fail when it next reads the engine
            // state.
            return _page;
        }

        var index = _page.Index;
        if (!ReferenceEquals(tokens, index.Tokens))
        {
            index = new TokenIndex(tokens);
        }

        // Report on every read, so that a slow reader of an older table cannot have the last word.
        Report(index, areNeeded);
        return _page = new Page(
            index, isBootstrapped ? areNeeded : node.Settings.NeedsTokens, node.Time.GetTimestamp(), term);
    }

    private void Report(TokenIndex index, bool areNeeded)
    {
        node.Status.CannotAuthenticate = areNeeded && index is { Unreadable.Count: > 0, Principals.Count: 0 };
        node.Status.Alerts.Set(NodeAlerts.TokenUnreadable, index.Unreadable is [var first, ..]
            ? $"This node cannot read {NumberText.Count(index.Unreadable.Count, "API token")}, starting with ID "
                + $"{first.Number}, and rejects their requests."
            : null);
    }

    private sealed record Page(TokenIndex Index, bool AreNeeded, long ReadAt, long Term);
}

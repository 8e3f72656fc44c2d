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
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(200);

    // How long other callers may keep using the cached tokens while one caller refreshes them. A refresh can wait
    // seconds for the engine lock, and blocking all callers would starve the thread pool.
    private static readonly TimeSpan MaxCacheAge = TimeSpan.FromSeconds(4);
    private int _isRefreshing;

    // The cached tokens. Until they are first loaded, authentication is required and no token is valid.
    private volatile Page _cache = new(new TokenIndex([]), IsAuthRequired: true, LoadedTimestamp: 0, Term: 0);

    /// <summary>Whether authentication is required. This is a cluster-wide property.</summary>
    public bool IsAuthRequired => GetCachedTokens().IsAuthRequired;

    /// <summary>All tokens, including expired ones.</summary>
    public IEnumerable<V1.Token> AllTokens =>
        GetCachedTokens().Index.Principals.Select(static principal => principal.Token);

    /// <summary>Returns null if the token is unknown or has expired.</summary>
    public Principal? FindPrincipal(ReadOnlySpan<byte> hash)
    {
        // Refresh on a cache miss, so that a new token is valid immediately.
        var principal = GetCachedTokens().Index.FindPrincipal(hash) ?? RefreshCache().Index.FindPrincipal(hash);
        return principal is null || IsExpired(principal) ? null : principal;
    }

    /// <summary>
    /// Returns the error for a rejected secret: "expired" if it matches an expired token, otherwise a generic
    /// rejection.
    /// </summary>
    public ApiError GetRejectionError(ReadOnlySpan<byte> hash) =>
        GetCachedTokens().Index.FindPrincipal(hash) is { } principal && IsExpired(principal)
            ? AuthErrors.TokenExpired(principal)
            : AuthErrors.UnknownToken();

    /// <summary>
    /// Whether a principal is still valid. Streams check this once a second. A token that is newer than this node's
    /// state was authenticated by the leader, so its absence is not a revocation.
    /// </summary>
    public bool IsPrincipalValid(Principal principal)
    {
        var id = principal.Token.Id;
        if (id == 0 || FindPrincipal(id) is not null)
        {
            return true;
        }

        var cache = RefreshCache();
        return !IsExpired(principal) && (id > cache.LastTokenId || cache.Index.FindPrincipal(id) is not null);
    }

    /// <summary>
    /// Checks a principal again before the leader serves its request. The node may have authenticated the request while
    /// it was still applying its log, before it reached a revocation.
    /// </summary>
    /// <exception cref="Grpc.Core.RpcException">The token was revoked.</exception>
    public async ValueTask ThrowIfRevokedAsync(Principal principal, CancellationToken token)
    {
        if (principal.Token.Id != 0 && !node.Runtime.IsLeading)
        {
            await node.Scheduler.RunAsync(() => node.Runtime.ReadBarrierAsync(token));
        }

        ApiErrors.ThrowIf(
            principal.Token.Id != 0 && FindPrincipal(principal.Token.Id) is null ? AuthErrors.UnknownToken() : null);
    }

    /// <summary>Finds a token by ID. Returns null if it was revoked or has expired.</summary>
    public Principal? FindPrincipal(long number)
    {
        var principal = GetCachedTokens().Index.FindPrincipal(number) ?? RefreshCache().Index.FindPrincipal(number);
        return principal is null || IsExpired(principal) ? null : principal;
    }

    /// <summary>
    /// Returns the token name that corresponds to a job's owner ID; empty if no such token exists any more.
    /// </summary>
    public string GetOwnerName(long owner)
    {
        return In(GetCachedTokens()) ?? In(RefreshCache()) ?? "";

        string? In(Page cache) => cache.Index.Principals.FirstOrDefault(principal => principal.OwnerId == owner)?.Name;
    }

    /// <summary>Whether the token has expired by <see cref="ExpiryCheckTime"/>.</summary>
    public bool IsExpired(Principal principal) =>
        principal.Token.ExpiresAt is { } end && end.ToDateTimeOffset() <= ExpiryCheckTime;

    /// <summary>
    /// The later of cluster time and this node's clock. Cluster time is frozen in a restored cluster, and a node's
    /// clock can be set back; neither may prolong a token.
    /// </summary>
    public DateTimeOffset ExpiryCheckTime => DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(
        ReportedClusterTime.ToUnixMs(node.Runtime.CurrentClusterTime, node.Time),
        node.Time.GetUtcNow().ToUnixTimeMilliseconds()));

    /// <summary>Keeps the alert and the readiness current while no requests arrive.</summary>
    public PeriodicTask CreatePeriodicTask(ILogger logger) => new(
        TimeSpan.FromSeconds(1),
        _ =>
        {
            GetCachedTokens();
            return Task.CompletedTask;
        },
        logger);

    private Page GetCachedTokens()
    {
        var cache = _cache;

        // Tokens that were read in an earlier term can be of any age, because the node may have been replaying its log.
        var age = cache.LoadedTimestamp > 0 && cache.Term == node.Host.AppliedTerm
            ? node.Time.GetElapsedTime(cache.LoadedTimestamp)
            : TimeSpan.MaxValue;
        if (age < RefreshInterval || (Interlocked.Exchange(ref _isRefreshing, 1) == 1 && age < MaxCacheAge))
        {
            return cache;
        }

        try
        {
            return RefreshCache();
        }
        finally
        {
            Volatile.Write(ref _isRefreshing, 0);
        }
    }

    private Page RefreshCache()
    {
        var term = node.Host.AppliedTerm;
        bool isBootstrapped, isAuthRequired;
        IReadOnlyList<Token> tokens;
        long lastTokenId;
        try
        {
            (isBootstrapped, isAuthRequired, tokens, lastTokenId) = node.Host.Read(static engine => (
                engine.IsBootstrapped, engine.RequiresApiTokens, engine.Cluster.ApiTokens,
                engine.Cluster.LastApiTokenNumber));
        }
        catch (CorruptStateException)
        {
            // The node is about to exit. Return the cached tokens; the request will fail when it next reads the engine
            // state.
            return _cache;
        }

        var index = _cache.Index;
        if (!ReferenceEquals(tokens, index.Tokens))
        {
            index = new TokenIndex(tokens);
        }

        // Report on every read, so that a slow reader of an older table cannot have the last word.
        ReportUnreadableTokens(index, isAuthRequired);
        return _cache = new Page(
            index, isBootstrapped ? isAuthRequired : node.Settings.RequiresApiTokens, node.Time.GetTimestamp(), term,
            lastTokenId);
    }

    private void ReportUnreadableTokens(TokenIndex index, bool isAuthRequired)
    {
        node.Status.AreTokensUnreadable =
            isAuthRequired && index is { UnreadableTokens.Count: > 0, Principals.Count: 0 };
        node.Status.Alerts.RaiseOrResolve(NodeAlerts.TokenUnreadable, index.UnreadableTokens is [var first, ..]
            ? $"This node cannot read {NumberText.Count(index.UnreadableTokens.Count, "API token")}, starting with ID "
                + $"{first.Number}, and rejects their requests."
            : null);
    }

    private sealed record Page(
        TokenIndex Index, bool IsAuthRequired, long LoadedTimestamp, long Term, long LastTokenId = 0);
}

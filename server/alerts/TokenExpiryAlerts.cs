using System.Globalization;
using Sched.Engine;
using Sched.Server.Auth;
using Sched.Server.Health;
using Sched.Server.Membership;

namespace Sched.Server.Alerts;

/// <summary>
/// Warns 30 days, 7 days and one day before an API token expires. Skips login tokens, which expire routinely, and
/// tokens that have a longer-lasting replacement with the same name.
/// </summary>
internal sealed class TokenExpiryAlerts(Replica node)
{
    private static readonly int[] WarningDaysBeforeExpiry = [1, 7, 30];

    // Tokens with a shorter lifetime raise no alert, because clients such as build servers request a new one for each
    // use.
    private static readonly TimeSpan MinLifetimeToAlert = TimeSpan.FromDays(1);
    private static readonly TimeSpan OneDay = TimeSpan.FromDays(1);

    private readonly TokenLookup _tokenLookup = new(node);

    public IEnumerable<DetectedAlert> DetectAlerts()
    {
        var now = GetClusterTime();
        return GetLastToExpirePerName().Where(token => ShouldAlert(token, now)).Select(token => new DetectedAlert(
            new AlertKey("", NodeAlerts.TokenExpiring, token.Name), 0)
        {
            LookUpCause = () => Task.FromResult(new AlertCause(FormatAlertMessage(token, now))),
        });
    }

    /// <summary>
    /// Describes the expired token that probably disconnected a queue's workers; empty if there is none.
    /// </summary>
    public string DescribeExpiredWorkerToken(string ns, string queue)
    {
        var now = GetClusterTime();
        return GetLastToExpirePerName()
            .Where(token => GetExpiry(token) <= now && now - GetExpiry(token) < OneDay
                && token.Grants.Any(
                    grant => grant.Namespace == ns && grant.Role is (V1.Role.Work or V1.Role.App)
                        && (grant.Queues.Count == 0 || grant.Queues.Contains(queue))))
            .MaxBy(GetExpiry) is { } ended ? $" {FormatExpiredMessage(ended)}" : "";
    }

    // For each name, returns the token that expires last. Skips logins, and names with a token that never expires.
    private IEnumerable<V1.Token> GetLastToExpirePerName() => _tokenLookup.AllTokens
        .Where(static token => !token.IsLogin)
        .GroupBy(static token => token.Name).Select(static tokens => tokens.MaxBy(GetExpiry)!)
        .Where(static token => token.ExpiresAt is not null);

    private static bool ShouldAlert(V1.Token token, DateTimeOffset now)
    {
        var (left, lifetime) = (GetExpiry(token) - now, GetExpiry(token) - token.CreatedAt.ToDateTimeOffset());

        // Clients renew certificates shortly before expiry, so alert on a certificate only in the last quarter of its
        // lifetime.
        return lifetime >= MinLifetimeToAlert && (!token.IsCertificate || left < lifetime / 4)
            && Array.Exists(WarningDaysBeforeExpiry, days =>
                left < days * OneDay && left > (days - (days == 1 ? 2 : 1)) * OneDay
                && (days == 1 || lifetime > 2 * days * OneDay));
    }

    private static string FormatAlertMessage(V1.Token token, DateTimeOffset now)
    {
        var days = (int)Math.Ceiling((GetExpiry(token) - now) / OneDay);
        var when = days == 1 ? "within a day" : $"in {days} days";
        return days <= 0 ? $"{FormatExpiredMessage(token)} Clients that use it can no longer authenticate."
            : $"API token '{token.Name}' expires {when}, at {FormatExpiryTime(token)}. Clients that use it "
                + "will stop working. A name can have two tokens: create the second one now and deploy it.";
    }

    private static string FormatExpiredMessage(V1.Token token) =>
        $"API token '{token.Name}' expired at {FormatExpiryTime(token)}.";

    private static string FormatExpiryTime(V1.Token token) =>
        GetExpiry(token).ToString("yyyy-MM-dd HH:mm'Z'", CultureInfo.InvariantCulture);

    private static DateTimeOffset GetExpiry(V1.Token token) =>
        token.ExpiresAt?.ToDateTimeOffset() ?? DateTimeOffset.MaxValue;

    private DateTimeOffset GetClusterTime() => Times.ToTimestamp(
        node.Host.Read(static engine => engine.EpochUnixMs), node.Runtime.NowMs).ToDateTimeOffset();
}

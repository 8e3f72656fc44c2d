namespace Sched.Tests.Integration.Server;

/// <summary>Cron expressions for a node on the real clock, where an occurrence would change a test's result.</summary>
internal static class DistantCron
{
    /// <summary>Once a day, and in UTC or a European time zone at least nine hours after the tests started.</summary>
    public static string Daily { get; } = $"30 {TimeProvider.System.GetUtcNow().AddHours(12).Hour} * * *";
}

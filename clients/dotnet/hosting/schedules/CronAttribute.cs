namespace Sched.Hosting;

/// <summary>
/// Runs an <see cref="IJob"/> on a schedule named after the job. The arguments are validated at compile time. Multiple
/// attributes on one job form a single schedule.
/// </summary>
/// <param name="pattern">
/// A cron pattern of five fields, six (seconds first) or seven (year last), or a nickname such as <c>@daily</c>. See
/// docs/reference/schedule-syntax.md.
/// </param>
/// <param name="timeZone">The IANA or Windows time zone, such as <c>Europe/Berlin</c>. Default: <c>UTC</c>.</param>
/// <example>
/// <code>
/// [Cron("30 2 * * *", "Europe/Berlin", LateAfter = "2h")]
/// public sealed class NightlyReport : IJob
/// {
///     public Task RunAsync(JobContext job, CancellationToken cancellationToken) =&gt;
///         Console.Out.WriteLineAsync($"Report for {job.ScheduledFireTime:yyyy-MM-dd}");
/// }
/// </code>
/// </example>
[AttributeUsage(AttributeTargets.Class, Inherited = false, AllowMultiple = true)]
public sealed class CronAttribute(string pattern, string timeZone = "UTC") : Attribute
{
    /// <summary>The cron pattern.</summary>
    public string Pattern => pattern;

    /// <summary>The time zone.</summary>
    public string TimeZone => timeZone;

    /// <summary>
    /// An alert fires if a run has not succeeded this long after its scheduled time, 1 s to 1 year, such as <c>2h</c>.
    /// Default: as for <see cref="Sdk.SchedulePolicy.LateAfter"/>.
    /// </summary>
    public string? LateAfter { get; init; }

    /// <summary>The name of a calendar of non-business days, which must exist. Default: none.</summary>
    public string? Calendar { get; init; }

    /// <summary>What happens on the non-business days of <see cref="Calendar"/>. Default: the run is skipped.</summary>
    public Sdk.NonBusinessDayPolicy NonBusinessDay { get; init; }

    /// <inheritdoc cref="Sdk.ScheduleTimes.BusinessDay"/>
    public int BusinessDay { get; init; }
}

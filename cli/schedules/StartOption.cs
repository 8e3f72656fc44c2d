using System.CommandLine;
using Sched.Calendar;

namespace Sched.Cli.Schedules;

/// <summary><c>--start</c>: when a schedule starts, and from when its intervals are counted.</summary>
internal sealed class StartOption
{
    public Option<string?> Option { get; } = new("--start")
    {
        Description = "Do not run before this date or time, such as 2031-01-06T09:00 (schedule's zone). --every counts "
            + "from it, instead of from 1970-01-01T00:00Z.",
        HelpName = "TIME",
    };

    /// <summary>Returns Unix milliseconds; null if the option was not given.</summary>
    /// <exception cref="UsageException">The time or the zone is invalid.</exception>
    public long? ReadUnixMs(ParseResult parsed, string zone) => parsed.GetValue(Option) switch
    {
        null => null,
        var text when DateTimeParser.TryParseInstantMs(text, out var instantMs) => instantMs,
        var text when DateTimeParser.TryParseLocalMs(text, out var localMs) => ToUnixMs(localMs, zone),
        var text => throw new UsageException(
            $"--start: '{text}' is not a valid time. Use 2031-01-06 or 2031-01-06T09:00 (Z or offset optional)."),
    };

    private static long ToUnixMs(long localMs, string zone) => ZoneData.Embedded.HasZone(zone)
        ? new CompiledSchedule(new ScheduleDefinition { Zone = zone, Specs = [new ManualSpec()] }, ZoneData.Embedded)
            .LocalToUnixMs(localMs)
        : throw new UsageException($"--timezone: {ZoneData.Embedded.DescribeUnknownZone(zone)}");
}

namespace Sched.Calendar;

/// <summary>Limits on schedule definitions and on the work spent computing their fire times.</summary>
internal static class Limits
{
    // The range of supported years. Time zone rules cannot be predicted usefully beyond it.
    public const int YearMin = 1970;
    public const int YearMax = 2199;

    // The end of the allowed years, in Unix seconds: 2200-01-01T00:00:00Z.
    public const long SecondsEnd = 7_258_118_400;

    // The largest UTC offset that NodaTime supports. No real time zone has exceeded it.
    public const long OffsetSecondsMax = 18 * 3_600;

    /// <summary>The maximum length of a cron pattern or RRULE.</summary>
    /// <remarks>Ample in practice: listing all 60 minutes takes only 170 characters.</remarks>
    public const int PatternCharactersMax = 1_000;

    // Maximum product of the lengths of an RRULE's BY lists.
    public const int RRuleProductMax = 1_000;

    // The maximum number of candidate times (days × times of day) in one FREQ period of an RRULE. Limited because
    // Ical.Net allocates them all together.
    public const int RRuleCandidatesMax = 10_000;

    /// <summary>The maximum COUNT of an RRULE.</summary>
    /// <remarks>A rule with COUNT is fully expanded in memory, which takes up to 80 KB.</remarks>
    public const int RRuleCountMax = 10_000;

    // The maximum number of candidate times that an RRULE search checks without finding a match. Checking this many
    // takes about a second.
    public const int RRuleStepsMax = 1_000_000;

    // Number of RRULE fire times expanded and cached per page.
    public const int RRulePageTimes = 256;

    // The maximum number of excluded date ranges to skip when searching for a fire time. Beyond this, all of the
    // schedule's fire times are probably excluded.
    public const int ExclusionStepsMax = 100_000;

    // The number of fire times sampled, within two days, to find a schedule's shortest interval between runs. A small
    // sample suffices because a cron pattern repeats after at most 60 values per field.
    public const int GapSamplesMax = 100;
    public const long GapsWithinMs = 2 * 86_400_000;

    /// <summary>The maximum number of rules per schedule.</summary>
    /// <remarks>Kept low because every rule is evaluated for every fire time.</remarks>
    public const int SpecsMax = 100;

    /// <summary>The maximum number of exclusions per schedule.</summary>
    public const int ExclusionsMax = 10_000;

    public const long DurationMsMax = 100L * 366 * 86_400_000;
    public const int DayIntervalMax = 36_600;
}

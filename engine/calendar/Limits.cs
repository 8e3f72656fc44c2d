namespace Sched.Calendar;

/// <summary>Limits on schedule definitions and on the work spent computing their fire times.</summary>
internal static class Limits
{
    // The range of supported years. Time zone rules cannot be predicted usefully beyond it.
    public const int MinYear = 1970;
    public const int MaxYear = 2199;

    // The end of the allowed years, in Unix seconds: 2200-01-01T00:00:00Z.
    public const long EndUnixSeconds = 7_258_118_400;

    // The largest UTC offset that NodaTime supports. No real time zone has exceeded it.
    public const long MaxUtcOffsetSeconds = 18 * 3_600;

    /// <summary>The maximum length of a cron pattern or RRULE.</summary>
    /// <remarks>Ample in practice: listing all 60 minutes takes only 170 characters.</remarks>
    public const int MaxPatternLength = 1_000;

    // Maximum product of the lengths of an RRULE's BY lists.
    public const int MaxRRuleCombinations = 1_000;

    // The maximum number of candidate times (days × times of day) in one FREQ period of an RRULE. A leader of an
    // earlier release cannot plan a rule with more.
    public const int MaxRRuleCandidatesPerPeriod = 10_000;

    /// <summary>The maximum COUNT of an RRULE.</summary>
    /// <remarks>Compiling a rule counts its times, to find the last.</remarks>
    public const int MaxRRuleCount = 10_000;

    // The maximum number of excluded date ranges to skip when searching for a fire time. Beyond this, all of the
    // schedule's fire times are probably excluded.
    public const int MaxSkippedExclusions = 100_000;

    // The number of fire times sampled, within two days, to find a schedule's shortest interval between runs. A small
    // sample suffices because a cron pattern repeats after at most 60 values per field.
    public const int MaxIntervalSamples = 100;
    public const long IntervalSampleWindowMs = 2 * 86_400_000;

    /// <summary>The maximum number of rules per schedule.</summary>
    /// <remarks>Kept low because every rule is evaluated for every fire time.</remarks>
    public const int MaxRulesPerSchedule = 100;

    /// <summary>The maximum number of exclusions per schedule.</summary>
    public const int MaxExclusions = 10_000;

    public const long MaxDurationMs = 100L * 366 * 86_400_000;
    public const int MaxIntervalDays = 36_600;
}

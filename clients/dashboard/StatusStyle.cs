using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>How a run's outcome is drawn and labeled.</summary>
/// <param name="Word">The label.</param>
/// <param name="Class">The CSS class that colors the bar.</param>
/// <param name="Height">The bar height. Worse outcomes are taller.</param>
internal sealed record StatusStyle(string Word, string Class, int Height)
{
    private static readonly StatusStyle Succeeded = new("succeeded", "f-ok", 7);
    private static readonly StatusStyle Running = new("running", "f-run", 11);
    private static readonly StatusStyle Late = new("late", "f-late", 13);
    private static readonly StatusStyle Failed = new("failed", "f-bad", 20);
    private static readonly StatusStyle Cancelled = new("cancelled", "f-idle", 7);
    private static readonly StatusStyle Expired = new("expired", "f-late", 16);
    private static readonly StatusStyle Skipped = new("skipped", "f-skip", 2);
    private static readonly StatusStyle Paused = new("skipped while paused", "f-skip", 2);
    private static readonly StatusStyle Merged = new("merged into another run", "f-skip", 2);
    private static readonly StatusStyle Missed = new("missed", "f-late", 16);
    private static readonly StatusStyle OverQuota = new("skipped over quota", "f-late", 16);

    public static StatusStyle Of(OccurrenceRecord end) => end.Outcome switch
    {
        OccurrenceOutcome.SkippedPaused => Paused,
        OccurrenceOutcome.Merged => Merged,
        OccurrenceOutcome.SkippedMisfire => Missed,
        OccurrenceOutcome.SkippedQuota => OverQuota,
        OccurrenceOutcome.SkippedOverlap or OccurrenceOutcome.DroppedBuffer => Skipped,
        _ => end.State switch
        {
            null => Running,
            JobState.Dead or JobState.Unknown => Failed,
            JobState.Cancelled => Cancelled,
            JobState.Expired => Expired,
            _ => end.Outcome == OccurrenceOutcome.FiredLate ? Late : Succeeded,
        },
    };

    public static StatusStyle Of(DayOutcome day) => day switch
    {
        DayOutcome.Succeeded => Succeeded,
        DayOutcome.Late => Late,
        DayOutcome.Paused => Paused,
        DayOutcome.Skipped => Skipped,
        DayOutcome.Cancelled => Cancelled,
        DayOutcome.Missed => Missed,
        DayOutcome.Expired => Expired,
        _ => Failed,
    };
}

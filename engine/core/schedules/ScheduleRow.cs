using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>The state of a schedule. Its definition and its job are a record in the store.</summary>
internal struct ScheduleRow : IRow
{
    /// <summary>The schedule ID, which is the sequence number of its first revision. 0 marks a free slot.</summary>
    public long Seq;

    /// <summary>The current revision's sequence number, which is also its record's key.</summary>
    public long Revision;

    /// <summary>A hash of the namespace and name.</summary>
    public long Name;

    public ulong ContentHash;

    /// <summary>
    /// Occurrences have been planned up to this time. Each of them is already processed, waiting to start, or scheduled
    /// in the timing wheel. With <see cref="MovesOccurrences"/>, it excludes the armed occurrence: it is the last
    /// occurrence that was processed, so that a replan neither repeats nor loses one.
    /// </summary>
    public long PlannedUntilMs;

    /// <summary>Occurrences up to this time are skipped, because the schedule was paused.</summary>
    public long PausedUntilMs;

    /// <summary>See <see cref="SchedulePolicy.FixedDelayMs"/>.</summary>
    public long FixedDelayMs;

    /// <summary>The next armed occurrences, in order. <c>Seq</c> 0 means none.</summary>
    public ArmedOccurrence First;

    public ArmedOccurrence Second;

    /// <summary>The oldest live run; 0 for none. Newer runs are in <see cref="ScheduleRuns"/>.</summary>
    public long OldestRun;

    /// <summary>
    /// Sequence number of the newest outcome. Older outcomes are linked through
    /// <see cref="OutcomeRef.PreviousDistance"/>.
    /// </summary>
    public long NewestOutcome;

    public RunOptions Terms;
    public uint Namespace;
    public byte Priority;
    public bool HasCalendar;
    public bool MovesOccurrences;

    /// <summary>True if the schedule is paused only by <see cref="ScheduleChange.PauseUndeclared"/>.</summary>
    public bool IsPausedBySet;

    /// <summary>The slot of the occurrence history; -1 before the first occurrence.</summary>
    public int History;

    /// <summary>How many more runs the schedule may start; 0 for no limit.</summary>
    public int RunsLeft;

    /// <summary>
    /// The version of the time zone data used to compute the armed occurrences. If the two occurrences used different
    /// versions, this is the older version.
    /// </summary>
    public int Zones;

    /// <summary>The current definition's <see cref="ScheduleSpec.Bytes"/>.</summary>
    public int Bytes;

    public int MisfireThresholdMs;

    /// <summary>
    /// The schedule is late if no run has succeeded this long after an occurrence; 0 uses the default in
    /// <see cref="ScheduleQueries.LateAfterMs"/>.
    /// </summary>
    public int LateAfterSeconds;

    /// <summary>The number of live runs. Requeuing dead runs can push it above the concurrency limit.</summary>
    public int Running;

    public short ConcurrentMax;
    public short Waiting;
    public short PauseAfterFailures;
    public short Failures;
    public ScheduleOverlap Overlap;
    public bool IsPaused;
    public bool CatchesUp;
    public bool IsBackfill;

    /// <summary>
    /// True if the schedule is paused only because a delete that spans several log entries is in progress.
    /// </summary>
    public bool IsDeleting;

    /// <summary>
    /// The schedule is paused, and a put waits for the leader to skip the occurrences up to
    /// <see cref="CalendarLink.SplitMs"/>.
    /// </summary>
    public bool IsSettling;

    /// <summary>The definition has no further occurrences, or the schedule has reached its run limit.</summary>
    public bool IsExhausted;

    /// <summary>The schedule has reached its run limit.</summary>
    public bool HasReachedRunLimit;

    /// <summary>
    /// The index of the needs-planning list that this schedule is on; -1 for none. The lists are indexed by the number
    /// of armed occurrences.
    /// </summary>
    public sbyte UnplannedList;

    public readonly int Armed => First.Seq == 0 ? 0 : Second.Seq == 0 ? 1 : 2;

    public readonly bool HasFixedDelay => FixedDelayMs > 0;

    public readonly bool HasCapacity => Overlap == ScheduleOverlap.AllowAll
        ? Running < Limits.RunsPerSchedule
        : Running < ConcurrentMax;

    /// <summary>Whether the schedule can take another occurrence.</summary>
    public readonly bool CanArm =>
        HasFixedDelay ? Armed + Running + Waiting == 0 : (MovesOccurrences ? First : Second).Seq == 0;

    /// <summary>The time after which the armed occurrences would be planned again.</summary>
    /// <param name="nowMs">See <see cref="ScheduleHistory.OpenAfterMs"/>.</param>
    public readonly long ArmedAfterMs(long nowMs) =>
        First.Seq == 0 || MovesOccurrences ? PlannedUntilMs : Math.Min(First.FireTimeMs - 1, nowMs);

    public readonly bool NeedsOccurrences =>
        (!IsPaused || IsSettling) && !IsExhausted && CanArm && (!IsBackfill || Waiting == 0);

    public void SetRules(in SchedulePolicy rules)
    {
        Overlap = rules.Overlap;
        ConcurrentMax = (short)Math.Max(1, rules.ConcurrentMax);
        MisfireThresholdMs = rules.MisfireThresholdMs == 0
            ? Limits.MisfireThresholdMsDefault
            : (int)rules.MisfireThresholdMs;
        LateAfterSeconds = (int)((rules.LateAfterMs + 999) / 1_000);
        RunsLeft = rules.RunsMax;
        PauseAfterFailures = (short)rules.PauseAfterFailures;
        CatchesUp = rules.CatchesUp;
        FixedDelayMs = rules.FixedDelayMs;
        HasCalendar = rules.Calendar is not null;
        MovesOccurrences = rules.MovesOccurrences;
    }

    /// <summary>Omits <see cref="OldestRun"/> and <see cref="Running"/>, which are recomputed on restore.</summary>
    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref Seq);
        fields.Serialize(ref Revision);
        fields.Serialize(ref Name);
        fields.Serialize(ref ContentHash);
        fields.Serialize(ref PlannedUntilMs);
        fields.Serialize(ref PausedUntilMs);
        First.SerializeFields(ref fields);
        Second.SerializeFields(ref fields);
        fields.Serialize(ref NewestOutcome);
        Terms.SerializeFields(ref fields);
        fields.Serialize(ref Namespace);
        fields.Serialize(ref Priority);
        fields.Serialize(ref History);
        fields.Serialize(ref RunsLeft);
        fields.Serialize(ref MisfireThresholdMs);
        fields.Serialize(ref LateAfterSeconds);
        fields.Serialize(ref ConcurrentMax);
        fields.Serialize(ref Waiting);
        fields.Serialize(ref PauseAfterFailures);
        fields.Serialize(ref Failures);
        fields.Serialize(ref Overlap);
        fields.Serialize(ref IsPaused);
        fields.Serialize(ref IsPausedBySet);
        fields.Serialize(ref CatchesUp);
        fields.Serialize(ref IsBackfill);
        fields.Serialize(ref FixedDelayMs);
        fields.Serialize(ref HasCalendar);
        fields.Serialize(ref MovesOccurrences);
        fields.Serialize(ref IsDeleting);
        fields.Serialize(ref IsSettling);
        fields.Serialize(ref IsExhausted);
        fields.Serialize(ref HasReachedRunLimit);
        fields.Serialize(ref UnplannedList);
        fields.Serialize(ref Zones);
        fields.Serialize(ref Bytes);
    }
}

/// <summary>An occurrence planned in advance, whose run record is already written.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)] // Without gaps: each schedule has two.
internal struct ArmedOccurrence : IRow
{
    public long FireTimeMs;
    public long DueMs;
    public long Seq;

    /// <summary>See <see cref="PlannedOccurrence.Day"/>.</summary>
    public int Day;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref FireTimeMs);
        fields.Serialize(ref DueMs);
        fields.Serialize(ref Seq);
        fields.Serialize(ref Day);
    }
}

/// <summary>
/// The outcomes of a schedule's recent occurrences, and a total for each outcome. Created at the first occurrence.
/// </summary>
internal struct OccurrenceHistory : IRow
{
    /// <summary>The number of recent occurrences whose outcomes a schedule retains.</summary>
    public const int RecentMax = 20;

    /// <summary>When a run last succeeded, and when a run last failed permanently; 0 for never.</summary>
    public long SucceededMs;

    public long FailedMs;

    /// <summary>When a run last finished, whatever its outcome; 0 for never. A fixed delay counts from here.</summary>
    public long FinishedMs;

    /// <summary>
    /// Fire time of the first occurrence since the last successful run; 0 if there is none or the schedule is paused.
    /// </summary>
    public long ExpectedSinceMs;

    /// <summary>The occurrence after <see cref="ExpectedSinceMs"/>; 0 while it is not known.</summary>
    public long NextExpectedMs;

    /// <summary>Due time of the most recent catch-up run.</summary>
    public long MissedDueMs;

    /// <summary>
    /// The latest fire time of any occurrence that has fired or has an outcome. It is in the future if a calendar or an
    /// external job made the occurrence due early.
    /// </summary>
    public long ProcessedMs;

    /// <summary>
    /// The number of history rows written, less a multiple of <see cref="RecentMax"/> once the rows are all in use. The
    /// rows form a ring buffer, in which a new row overwrites the oldest.
    /// </summary>
    public int Written;

    /// <summary>
    /// The last clock era (<see cref="ApplyContext.Era"/>) in which an occurrence fired. The fields below hold the
    /// range of fire times in that era and in the era before it. After a clock rewind, the schedule skips these ranges
    /// so that no occurrence fires twice.
    /// </summary>
    public int FiredInEra;

    public long FiredFromMs;
    public long FiredToMs;
    public long PreviousFromMs;
    public long PreviousToMs;

    public OccurrenceRows Recent;
    public ScheduleDays Days;

    /// <summary>Totals since the schedule was created, by <see cref="ScheduleOutcome"/> minus 1.</summary>
    public OutcomeTotals Totals;

    /// <summary>The median duration of recent successful runs; 0 if there are none.</summary>
    public readonly int TypicalRunMs
    {
        get
        {
            var count = 0;
            Span<int> times = stackalloc int[RecentMax];
            foreach (ref readonly var occurrence in (ReadOnlySpan<OccurrenceRow>)Recent)
            {
                if (occurrence.State == RunState.Succeeded && occurrence.RunMs > 0)
                {
                    times[count++] = occurrence.RunMs;
                }
            }

            times[..count].Sort();
            return count == 0 ? 0 : times[(count - 1) / 2];
        }
    }

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref SucceededMs);
        fields.Serialize(ref FailedMs);
        fields.Serialize(ref FinishedMs);
        fields.Serialize(ref ExpectedSinceMs);
        fields.Serialize(ref NextExpectedMs);
        fields.Serialize(ref MissedDueMs);
        fields.Serialize(ref ProcessedMs);
        fields.Serialize(ref FiredInEra);
        fields.Serialize(ref FiredFromMs);
        fields.Serialize(ref FiredToMs);
        fields.Serialize(ref PreviousFromMs);
        fields.Serialize(ref PreviousToMs);
        fields.Serialize(ref Written);
        Days.SerializeFields(ref fields);
        foreach (ref var occurrence in (Span<OccurrenceRow>)Recent)
        {
            fields.Serialize(ref occurrence);
        }

        foreach (ref var total in (Span<long>)Totals)
        {
            fields.Serialize(ref total);
        }
    }

    [InlineArray(RecentMax)]
    internal struct OccurrenceRows
    {
        private OccurrenceRow _first;
    }

    [InlineArray((int)ScheduleOutcome.SkippedQuota)]
    internal struct OutcomeTotals
    {
        private long _first;
    }
}

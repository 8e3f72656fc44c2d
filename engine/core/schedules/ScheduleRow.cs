using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>The state of a schedule. Its definition and its job are a record in the store.</summary>
internal struct ScheduleRow : IRow, IKeyedRow
{
    /// <summary>The schedule ID, which is the sequence number of its first revision. 0 marks a free slot.</summary>
    public long ScheduleId;

    /// <summary>The current revision's sequence number, which is also its record's key.</summary>
    public long Revision;

    /// <summary>A hash of the namespace and name.</summary>
    public long NameHash;

    public ulong ContentHash;

    /// <summary>
    /// Occurrences have been planned up to this time. Each of them is already processed, waiting to start, or scheduled
    /// in the timing wheel. With <see cref="CalendarMovesRuns"/>, it excludes the armed occurrence: it is the last
    /// occurrence that was processed, so that a replan neither repeats nor loses one.
    /// </summary>
    public long PlannedUntilMs;

    /// <summary>Occurrences up to this time are skipped, because the schedule was paused.</summary>
    public long PausedUntilMs;

    /// <summary>See <see cref="SchedulePolicy.FixedDelayMs"/>.</summary>
    public long FixedDelayMs;

    /// <summary>The next armed occurrences, in order. <c>Seq</c> 0 means none.</summary>
    public ArmedOccurrence FirstArmed;

    public ArmedOccurrence SecondArmed;

    /// <summary>The oldest live run; 0 for none. Newer runs are in <see cref="ScheduleRuns"/>.</summary>
    public long OldestLiveRunSeq;

    /// <summary>
    /// Sequence number of the newest outcome. Older outcomes are linked through
    /// <see cref="OutcomeRef.PreviousOutcomeDistance"/>.
    /// </summary>
    public long NewestOutcomeSeq;

    public RunOptions Terms;
    public uint NamespaceId;
    public byte Priority;
    public bool HasCalendar;
    public bool CalendarMovesRuns;

    /// <summary>True if the schedule is paused only by <see cref="ScheduleChange.PauseUndeclared"/>.</summary>
    public bool IsPausedBySet;

    /// <summary>The slot of the occurrence history; -1 before the first occurrence.</summary>
    public int HistorySlot;

    /// <summary>How many more runs the schedule may start; 0 for no limit.</summary>
    public int RemainingRunCount;

    /// <summary>
    /// The version of the time zone data used to compute the armed occurrences. If the two occurrences used different
    /// versions, this is the older version.
    /// </summary>
    public int TimeZoneVersion;

    /// <summary>The current definition's <see cref="ScheduleSpec.QuotaBytes"/>.</summary>
    public int DefinitionBytes;

    public int MisfireThresholdMs;

    /// <summary>
    /// The schedule is late if no run has succeeded this long after an occurrence; 0 uses the default in
    /// <see cref="ScheduleLateness.GetDefaultLateAfterMs"/>.
    /// </summary>
    public int LateAfterSeconds;

    /// <summary>The number of live runs. Requeuing dead runs can push it above the concurrency limit.</summary>
    public int LiveRunCount;

    public short MaxConcurrency;
    public short WaitingOccurrenceCount;
    public short PauseAfterFailures;
    public short ConsecutiveFailures;
    public ScheduleOverlap OverlapPolicy;
    public bool IsPaused;
    public bool CatchesUpOnResume;
    public bool IsBackfill;

    /// <summary>
    /// True if the schedule is paused only because a delete that spans several log entries is in progress.
    /// </summary>
    public bool IsDeleting;

    /// <summary>
    /// The schedule is paused, and a put waits for the leader to skip the occurrences up to
    /// <see cref="CalendarLink.MergeBoundaryMs"/>.
    /// </summary>
    public bool IsPutAwaitingSkips;

    /// <summary>The definition has no further occurrences, or the schedule has reached its run limit.</summary>
    public bool IsExhausted;

    /// <summary>The schedule has reached its run limit.</summary>
    public bool HasReachedRunLimit;

    /// <summary>
    /// The index of the needs-planning list that this schedule is on; -1 for none. The lists are indexed by the number
    /// of armed occurrences.
    /// </summary>
    public sbyte UnplannedListIndex;

    readonly long IKeyedRow.Key => ScheduleId;

    public readonly int ArmedCount => FirstArmed.RunSeq == 0 ? 0 : SecondArmed.RunSeq == 0 ? 1 : 2;

    public readonly bool HasFixedDelay => FixedDelayMs > 0;

    public readonly bool CanStartRun => OverlapPolicy == ScheduleOverlap.AllowAll
        ? LiveRunCount < Limits.MaxLiveRunsPerSchedule
        : LiveRunCount < MaxConcurrency;

    /// <summary>Whether the schedule can take another occurrence.</summary>
    public readonly bool CanArmOccurrence =>
        HasFixedDelay
            ? ArmedCount + LiveRunCount + WaitingOccurrenceCount == 0
            : (CalendarMovesRuns ? FirstArmed : SecondArmed).RunSeq == 0;

    /// <summary>The time after which the armed occurrences would be planned again.</summary>
    /// <param name="nowMs">See <see cref="ScheduleHistory.GetReplanAfterMs"/>.</param>
    public readonly long GetReplanFromMs(long nowMs) =>
        FirstArmed.RunSeq == 0 || CalendarMovesRuns ? PlannedUntilMs : Math.Min(FirstArmed.FireTimeMs - 1, nowMs);

    public readonly bool NeedsOccurrences =>
        (!IsPaused || IsPutAwaitingSkips) && !IsExhausted && CanArmOccurrence
        && (!IsBackfill || WaitingOccurrenceCount == 0);

    public void SetPolicy(in SchedulePolicy policy)
    {
        OverlapPolicy = policy.Overlap;
        MaxConcurrency = (short)Math.Max(1, policy.MaxConcurrent);
        MisfireThresholdMs = policy.MisfireThresholdMs == 0
            ? Limits.DefaultMisfireThresholdMs
            : (int)policy.MisfireThresholdMs;
        LateAfterSeconds = (int)((policy.LateAfterMs + 999) / 1_000);
        RemainingRunCount = policy.MaxRuns;
        PauseAfterFailures = (short)policy.PauseAfterFailures;
        CatchesUpOnResume = policy.CatchesUpOnResume;
        FixedDelayMs = policy.FixedDelayMs;
        HasCalendar = policy.CalendarName is not null;
        CalendarMovesRuns = policy.MovesOccurrences;
    }

    /// <summary>
    /// Omits <see cref="OldestLiveRunSeq"/> and <see cref="LiveRunCount"/>, which are recomputed on restore.
    /// </summary>
    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref ScheduleId);
        fields.Serialize(ref Revision);
        fields.Serialize(ref NameHash);
        fields.Serialize(ref ContentHash);
        fields.Serialize(ref PlannedUntilMs);
        fields.Serialize(ref PausedUntilMs);
        FirstArmed.SerializeFields(ref fields);
        SecondArmed.SerializeFields(ref fields);
        fields.Serialize(ref NewestOutcomeSeq);
        Terms.SerializeFields(ref fields);
        fields.Serialize(ref NamespaceId);
        fields.Serialize(ref Priority);
        fields.Serialize(ref HistorySlot);
        fields.Serialize(ref RemainingRunCount);
        fields.Serialize(ref MisfireThresholdMs);
        fields.Serialize(ref LateAfterSeconds);
        fields.Serialize(ref MaxConcurrency);
        fields.Serialize(ref WaitingOccurrenceCount);
        fields.Serialize(ref PauseAfterFailures);
        fields.Serialize(ref ConsecutiveFailures);
        fields.Serialize(ref OverlapPolicy);
        fields.Serialize(ref IsPaused);
        fields.Serialize(ref IsPausedBySet);
        fields.Serialize(ref CatchesUpOnResume);
        fields.Serialize(ref IsBackfill);
        fields.Serialize(ref FixedDelayMs);
        fields.Serialize(ref HasCalendar);
        fields.Serialize(ref CalendarMovesRuns);
        fields.Serialize(ref IsDeleting);
        fields.Serialize(ref IsPutAwaitingSkips);
        fields.Serialize(ref IsExhausted);
        fields.Serialize(ref HasReachedRunLimit);
        fields.Serialize(ref UnplannedListIndex);
        fields.Serialize(ref TimeZoneVersion);
        fields.Serialize(ref DefinitionBytes);
    }
}

/// <summary>An occurrence planned in advance, whose run record is already written.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)] // Without gaps: each schedule has two.
internal struct ArmedOccurrence : IRow
{
    public long FireTimeMs;
    public long DueMs;
    public long RunSeq;

    /// <summary>See <see cref="PlannedOccurrence.LocalEpochDay"/>.</summary>
    public int EpochDay;

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref FireTimeMs);
        fields.Serialize(ref DueMs);
        fields.Serialize(ref RunSeq);
        fields.Serialize(ref EpochDay);
    }
}

/// <summary>
/// The outcomes of a schedule's recent occurrences, and a total for each outcome. Created at the first occurrence.
/// </summary>
internal struct OccurrenceHistory : IRow
{
    /// <summary>The number of recent occurrences whose outcomes a schedule retains.</summary>
    public const int MaxRecentOccurrences = 20;

    /// <summary>When a run last succeeded, and when a run last failed permanently; 0 for never.</summary>
    public long LastSucceededMs;

    public long LastFailedMs;

    /// <summary>When a run last finished, whatever its outcome; 0 for never. A fixed delay counts from here.</summary>
    public long LastFinishedMs;

    /// <summary>
    /// Fire time of the first occurrence since the last successful run; 0 if there is none or the schedule is paused.
    /// </summary>
    public long AwaitingSuccessSinceMs;

    /// <summary>The occurrence after <see cref="AwaitingSuccessSinceMs"/>; 0 while it is not known.</summary>
    public long NextAwaitedFireTimeMs;

    /// <summary>Due time of the most recent catch-up run.</summary>
    public long LastCatchUpDueMs;

    /// <summary>
    /// The latest fire time of any occurrence that has fired or has an outcome. It is in the future if a calendar or an
    /// external job made the occurrence due early.
    /// </summary>
    public long LastProcessedFireMs;

    /// <summary>
    /// The number of history rows written, less a multiple of <see cref="MaxRecentOccurrences"/> once the rows are all
    /// in use. The rows form a ring buffer, in which a new row overwrites the oldest.
    /// </summary>
    public int WrittenRowCount;

    /// <summary>
    /// The last clock era (<see cref="ApplyContext.ClockEra"/>) in which an occurrence fired. The fields below hold the
    /// range of fire times in that era and in the era before it. After a clock rewind, the schedule skips these ranges
    /// so that no occurrence fires twice.
    /// </summary>
    public int LastFiredClockEra;

    public long FiredRangeStartMs;
    public long FiredRangeEndMs;
    public long PreviousFiredRangeStartMs;
    public long PreviousFiredRangeEndMs;

    public OccurrenceRows RecentOccurrences;
    public ScheduleDays DailyStats;

    /// <summary>Totals since the schedule was created, by <see cref="ScheduleOutcome"/> minus 1.</summary>
    public OutcomeTotals CountsByOutcome;

    /// <summary>The median duration of recent successful runs; 0 if there are none.</summary>
    public readonly int MedianRunMs
    {
        get
        {
            var count = 0;
            Span<int> times = stackalloc int[MaxRecentOccurrences];
            foreach (ref readonly var occurrence in (ReadOnlySpan<OccurrenceRow>)RecentOccurrences)
            {
                if (occurrence.FinalRunState == RunState.Succeeded && occurrence.RunDurationMs > 0)
                {
                    times[count++] = occurrence.RunDurationMs;
                }
            }

            times[..count].Sort();
            return count == 0 ? 0 : times[(count - 1) / 2];
        }
    }

    public void SerializeFields<TFields>(ref TFields fields)
        where TFields : IRowFields, allows ref struct
    {
        fields.Serialize(ref LastSucceededMs);
        fields.Serialize(ref LastFailedMs);
        fields.Serialize(ref LastFinishedMs);
        fields.Serialize(ref AwaitingSuccessSinceMs);
        fields.Serialize(ref NextAwaitedFireTimeMs);
        fields.Serialize(ref LastCatchUpDueMs);
        fields.Serialize(ref LastProcessedFireMs);
        fields.Serialize(ref LastFiredClockEra);
        fields.Serialize(ref FiredRangeStartMs);
        fields.Serialize(ref FiredRangeEndMs);
        fields.Serialize(ref PreviousFiredRangeStartMs);
        fields.Serialize(ref PreviousFiredRangeEndMs);
        fields.Serialize(ref WrittenRowCount);
        DailyStats.SerializeFields(ref fields);
        fields.Serialize(ref RecentOccurrences);
        fields.Serialize(ref CountsByOutcome);
    }

    [InlineArray(MaxRecentOccurrences)]
    internal struct OccurrenceRows
    {
        private OccurrenceRow _element0;
    }

    [InlineArray((int)ScheduleOutcome.SkippedQuota)]
    internal struct OutcomeTotals
    {
        private long _element0;
    }
}

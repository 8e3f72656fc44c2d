namespace Sched.Engine;

/// <summary>The current state of a bulk operation.</summary>
/// <param name="Number">The operation's number.</param>
/// <param name="StartCommand">The command that started it.</param>
public sealed record BulkView(long Number, StartBulkOperation StartCommand)
{
    public BulkState State { get; init; }

    /// <summary>The number of steps applied so far.</summary>
    public long AppliedStepCount { get; init; }

    /// <summary>Whether the search is complete, and the jobs that it has marked are being changed.</summary>
    public bool IsSweeping { get; init; }

    /// <summary>The search cursor; empty at the start.</summary>
    public ReadOnlyMemory<byte> SearchCursor { get; init; }

    /// <summary>
    /// The runs of the last step that its log entry could not read. The next step must consist of them and of
    /// <see cref="SearchCursor"/>, which has already passed them.
    /// </summary>
    public long[] DeferredRuns { get; init; } = [];

    /// <summary>The number of jobs changed so far.</summary>
    public long ChangedJobCount { get; init; }

    /// <summary>The number of jobs that were found but could not be changed, for each reason.</summary>
    public IReadOnlyList<BulkRejection> Rejections { get; init; } = [];

    /// <summary>For an undo: the jobs of its cancellation that stay cancelled, for each reason.</summary>
    public IReadOnlyList<UndoSkip> Skips { get; init; } = [];

    /// <summary>For an erasure: what it has removed apart from jobs.</summary>
    public ErasureCounts Erased { get; init; }

    public long StartedAtMs { get; init; }

    /// <summary>The caller that started the operation.</summary>
    public string StartedBy { get; init; } = "";

    /// <summary>When the operation finished; 0 while it is running.</summary>
    public long FinishedAtMs { get; init; }

    /// <summary>
    /// Runs with a higher sequence number were submitted after the operation started and are skipped.
    /// </summary>
    public long LastRunSeqAtStart { get; init; }

    /// <summary>The sequence number of the newest outcome when the operation started.</summary>
    public long LastOutcomeAtStart { get; init; }

    /// <summary>Leases with this token or higher were granted after the operation started.</summary>
    public FencingToken NextFencingTokenAtStart { get; init; }
}

/// <summary>How many jobs were rejected for the same reason.</summary>
public readonly record struct BulkRejection(ResultCode Code, long Count);

/// <summary>What an erasure has removed apart from jobs.</summary>
/// <param name="Schedules">The schedules that it has deleted, including backfills.</param>
/// <param name="OldDefinitions">The replaced and deleted schedule definitions that had its key.</param>
/// <param name="Batches">The batches whose follow-ups it has dropped.</param>
public readonly record struct ErasureCounts(long Schedules, long OldDefinitions, long Batches);

public enum BulkState : byte
{
    Running = 1,
    Done = 2,
    Stopped = 3,
}

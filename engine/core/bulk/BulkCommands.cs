using System.Buffers.Binary;

namespace Sched.Engine;

/// <summary>
/// Starts a bulk operation on all jobs that match a filter. The leader searches for the jobs and proposes them in
/// chunks, each a <see cref="BulkStep"/>.
/// </summary>
/// <param name="Namespace">The namespace of the jobs.</param>
/// <param name="Id">A client-supplied ID that makes the request idempotent.</param>
/// <param name="Change">The action to apply to each job.</param>
/// <param name="Scope">The part of the filter that the engine evaluates.</param>
/// <param name="Filter">The complete job filter, opaque to the engine.</param>
public sealed record StartBulkOperation(
    string Namespace, string Id, BulkAction Change, BulkScope Scope, ReadOnlyMemory<byte> Filter) : Command
{
    /// <summary>The ID prefix reserved for batch cancellations. Clients cannot use it.</summary>
    public const string BatchCancellationPrefix = "cancel-batch-";

    /// <summary>
    /// The number of matching jobs that the leader counted at the start, for display only; 0 if there were too many to
    /// count.
    /// </summary>
    public long Total { get; init; }

    /// <summary>Cancels the jobs of a batch.</summary>
    public static StartBulkOperation ForBatchCancellation(string ns, BatchView batch, bool isForced = false) => new(
        ns, $"{BatchCancellationPrefix}{batch.Number}", new BulkAction(BulkKind.Cancel, IsForced: isForced),
        new BulkScope("", 0, IsFailedOnly: false, batch.Number), default)
    {
        Total = batch.LiveJobCount,
    };

    public override int MinFeatureLevel => Change.Kind switch
    {
        BulkKind.Erase => FeatureLevels.Version1Rc3,
        BulkKind.StartOver or BulkKind.UndoableCancel or BulkKind.Undo or BulkKind.Discard => FeatureLevels.Version1,
        _ => FeatureLevels.Initial,
    };

    internal override Result Apply(JobEngine engine) => engine.BulkOperationHandler.Start(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) =>
        settings.CaptureBulkOperation(Namespace, Id);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.StartBulkOperation, Namespace, [Id]);
}

/// <summary>Marks or changes the next chunk of runs that the leader has found for a bulk operation.</summary>
/// <param name="Change">The bulk operation's number.</param>
/// <param name="Step">The step number, starting at 1. Makes the step idempotent.</param>
/// <param name="Runs">The runs to change; at most <see cref="Limits.MaxRunsPerBulkStep"/>.</param>
/// <param name="Cursor">
/// The search cursor, which is opaque to the engine; empty when the search is complete. See also <see cref="Sweep"/>.
/// </param>
public sealed record BulkStep(long Change, long Step, long[] Runs, ReadOnlyMemory<byte> Cursor) : Command
{
    /// <summary>
    /// How many of the last runs become the operation's <see cref="BulkView.DeferredRuns"/>. The result lists them as
    /// <see cref="ResultCode.Partial"/>.
    /// </summary>
    internal int DeferredRunCount { get; init; }

    /// <summary>
    /// A step of an undo that leaves its next job cancelled. The job is in the cursor, so that no node reads its
    /// records.
    /// </summary>
    public static BulkStep SkipCorruptJob(long change, long step, long seq) => Sweep(change, step, [], seq);

    /// <summary>A step that changes marked jobs, and rejects all other marked jobs up to a sequence number.</summary>
    public static BulkStep Sweep(long change, long step, long[] runs, long lastSeq) =>
        new(change, step, runs, ToCursor(lastSeq));

    /// <summary>
    /// A step of an erasure that rejects all marked records up to a sequence number, because they belong to another
    /// key. Its cursor is the complement of that number.
    /// </summary>
    public static BulkStep LeaveToOtherKey(long change, long step, long lastSeq) => Sweep(change, step, [], ~lastSeq);

    /// <summary>A cursor that is a sequence number. No other cursor has its length.</summary>
    public static byte[] ToCursor(long seq)
    {
        var cursor = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(cursor, seq);
        return cursor;
    }

    /// <summary>The sequence number of <see cref="ToCursor"/>; null for any other cursor.</summary>
    public static long? FindSeq(ReadOnlyMemory<byte> cursor) =>
        cursor.Length == sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(cursor.Span) : null;

    internal override Result Apply(JobEngine engine) => engine.BulkOperationHandler.ApplyStep(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => leases.CreateAllRunRows();

    internal override void PrefetchJobs(RecordPrefetcher prefetcher) => prefetcher.RequestJobs(this);

    internal override Command TakeItems(int count) => this with { DeferredRunCount = Runs.Length - count };
}

/// <summary>Stops a bulk operation. Changes already made are not rolled back.</summary>
public sealed record StopBulkOperation(string Namespace, string Id) : Command
{
    internal override Result Apply(JobEngine engine) => engine.BulkOperationHandler.Stop(this);

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) =>
        settings.CaptureBulkOperation(Namespace, Id);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.StopBulkOperation, Namespace, [Id]);
}

/// <summary>What a bulk operation does to each job.</summary>
/// <param name="Kind">The kind of action.</param>
/// <param name="Queue">For <see cref="BulkKind.Move"/>: the new queue.</param>
/// <param name="SpreadMs">
/// For <see cref="BulkKind.Requeue"/>: the period over which the jobs' new due times are spread, in ms.
/// </param>
/// <param name="IsForced">
/// For <see cref="BulkKind.Cancel"/>: revokes leases immediately. For <see cref="BulkKind.Requeue"/>: also requeues
/// jobs that may have run. For <see cref="BulkKind.Move"/>: see <see cref="MoveJobs.IsForced"/>.
/// </param>
public sealed record BulkAction(BulkKind Kind, string Queue = "", long SpreadMs = 0, bool IsForced = false)
{
    /// <summary>For <see cref="BulkKind.Undo"/> and <see cref="BulkKind.Discard"/>: the cancellation's ID.</summary>
    public string CancellationId { get; init; } = "";

    /// <summary>For <see cref="BulkKind.Erase"/>: the fairness key.</summary>
    public string Key { get; init; } = "";

    /// <summary>Whether this is a cancel, a delete or an erasure.</summary>
    public bool IsRemoval => IsCancel || Kind is BulkKind.Delete or BulkKind.Erase;

    internal bool MarksJobs => IsRemoval || Kind == BulkKind.Move;

    internal bool IsCancel => Kind is BulkKind.Cancel or BulkKind.UndoableCancel;

    internal bool HasCancellationId => Kind is BulkKind.Undo or BulkKind.Discard;
}

public enum BulkKind : byte
{
    Requeue = 1,
    Cancel = 2,
    Delete = 3,
    Move = 4,

    /// <summary>Like <see cref="Requeue"/> in every respect, with <see cref="RequeueJobs.StartsOver"/>.</summary>
    StartOver = 5,

    /// <summary>Like <see cref="Cancel"/> in every respect, but retains the jobs for an <see cref="Undo"/>.</summary>
    UndoableCancel = 6,

    /// <summary>
    /// Restores the jobs of an <see cref="UndoableCancel"/>. Each step has the next of
    /// <see cref="BulkOperationQueries.ListUndoCandidates"/>, and no cursor. A step without runs ends the undo, and
    /// means that its caller may not restore the next job, unless it is from <see cref="BulkStep.SkipCorruptJob"/>.
    /// </summary>
    Undo = 7,

    /// <summary>Ends the time in which an <see cref="UndoableCancel"/> can be undone. It has no steps.</summary>
    Discard = 8,

    /// <summary>
    /// Erases a fairness key. Its steps also name batches, schedule revisions and occurrences that have not started.
    /// Each sweep is followed by another search, for what the erased jobs have created meanwhile. Only a search that
    /// leaves no marks ends the operation.
    /// </summary>
    Erase = 9,
}

/// <summary>
/// Conditions that the engine rechecks before it changes a job, because the job may no longer match by then.
/// </summary>
/// <param name="QueueName">The name of a queue; empty for all.</param>
/// <param name="StateMask">A bit for each <see cref="RunState"/>; 0 for all.</param>
/// <param name="IsFailedOnly">Only jobs whose last attempt failed.</param>
/// <param name="BatchNumber">A batch number, to select that batch's jobs instead of using a filter; 0 for none.</param>
public sealed record BulkScope(string QueueName, ushort StateMask, bool IsFailedOnly, long BatchNumber = 0);

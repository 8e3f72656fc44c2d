namespace Sched.Sdk;

/// <summary>An operation on all jobs that match a filter, and its progress.</summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
public sealed class BulkOperation(V1.BulkOperation message)
{
    /// <summary>The raw protobuf message, including fields unknown to this version.</summary>
    public V1.BulkOperation Proto { get; } = message;

    /// <summary>The operation's ID.</summary>
    public string Id => Proto.Id;

    /// <summary>The kind of operation.</summary>
    public BulkOperationKind Kind => Messages.ToKind(Proto);

    /// <summary>The filter that selects the jobs.</summary>
    public JobFilter Filter { get; } = Messages.ToFilter(message.Filter ?? new());

    /// <summary>
    /// For <see cref="BulkOperationKind.Requeue"/>: the period over which the requeued jobs' due times are spread.
    /// </summary>
    public TimeSpan? SpreadOver => Proto.Requeue?.SpreadOver?.ToTimeSpan();

    /// <summary>For <see cref="BulkOperationKind.Move"/>: the new queue. Otherwise empty.</summary>
    public string Queue => Proto.Move?.Queue ?? "";

    /// <summary>The operation's state.</summary>
    public BulkOperationState State => (BulkOperationState)Proto.State;

    /// <summary>The number of jobs that were changed so far.</summary>
    public long Changed => Proto.Changed;

    /// <summary>The number of matching jobs that could not be changed so far.</summary>
    public long Rejected => Proto.Rejected;

    /// <summary>Why jobs could not be changed, the most frequent reason first.</summary>
    public IReadOnlyList<BulkRejection> Rejections { get; } = [.. message.Rejections.Select(ToRejection)];

    /// <summary>For an erasure: the number of schedules that were deleted so far, including backfills.</summary>
    public long ErasedSchedules => Proto.Erased?.Schedules ?? 0;

    /// <summary>For an erasure: the number of replaced or deleted schedule definitions removed so far.</summary>
    public long ErasedOldDefinitions => Proto.Erased?.OldDefinitions ?? 0;

    /// <summary>For an erasure: the number of batches whose follow-ups were dropped so far.</summary>
    public long ErasedBatches => Proto.Erased?.Batches ?? 0;

    /// <summary>
    /// For an erasure: jobs that finished until this time may have been missed, because the cluster no longer lists
    /// them. They can be read by ID until their retention ends. Null if there can be no such jobs.
    /// </summary>
    public DateTimeOffset? UnlistedUntil => Messages.ToTime(Proto.UnlistedUntil);

    /// <summary>For an undo or a discard: the ID of the cancel. Otherwise empty.</summary>
    public string UndoneId => Proto.Undo?.Operation ?? Proto.Discard?.Operation ?? "";

    /// <summary>
    /// Until when <see cref="BulkOperationClient.UndoAsync"/> can undo this cancel; null if it cannot be undone.
    /// </summary>
    public DateTimeOffset? UndoUntil => Messages.ToTime(Proto.UndoUntil);

    /// <summary>With <see cref="UndoUntil"/>: the highest number of jobs that an undo would still restore.</summary>
    public long Undoable => Proto.Undoable;

    /// <summary>With <see cref="UndoUntil"/>: the cancelled jobs that an undo is already known to skip.</summary>
    public IReadOnlyList<BulkRejection> UndoSkips { get; } = [.. message.UndoSkips.Select(ToRejection)];

    /// <summary>
    /// The number of jobs that matched the filter at the start; null if they could not be counted within a second.
    /// </summary>
    public long? Total => Proto.Total == 0 ? null : Proto.Total;

    /// <summary>Who started the operation: the token name, client name and address.</summary>
    public string StartedBy => Proto.StartedBy;

    /// <summary>When the operation started.</summary>
    public DateTimeOffset? StartedAt => Messages.ToTime(Proto.StartedAt);

    /// <summary>When the operation finished; null while it is running.</summary>
    public DateTimeOffset? FinishedAt => Messages.ToTime(Proto.FinishedAt);

    private static BulkRejection ToRejection(V1.BulkRejection rejection) =>
        new(rejection.Reason, rejection.Count, rejection.Message);
}

/// <summary>What a <see cref="BulkOperation"/> does.</summary>
public enum BulkOperationKind
{
    /// <summary>Runs failed jobs again.</summary>
    Requeue = 1,

    /// <summary>Cancels jobs.</summary>
    Cancel = 2,

    /// <summary>Deletes jobs.</summary>
    Delete = 3,

    /// <summary>Moves waiting jobs to another queue.</summary>
    Move = 4,

    /// <summary>Restores the jobs of a <see cref="Cancel"/>.</summary>
    Undo = 5,

    /// <summary>Gives up the undo of a <see cref="Cancel"/>, to free the byte quota.</summary>
    Discard = 6,

    /// <summary>Erases a fairness key, which is the <see cref="JobFilter.Key"/> of the operation's filter.</summary>
    Erase = 7,
}

/// <summary>The state of a <see cref="BulkOperation"/>.</summary>
public enum BulkOperationState
{
    /// <summary>The cluster is changing jobs.</summary>
    Running = 1,

    /// <summary>The cluster has processed every matching job.</summary>
    Done = 2,

    /// <summary>The operation was stopped. Changes already made are not rolled back.</summary>
    Stopped = 3,
}

/// <summary>The jobs that a <see cref="BulkOperation"/> failed to change, grouped by reason.</summary>
/// <param name="Reason">
/// One of <see cref="ErrorReasons"/>, or the reason why an undo skips jobs for good, such as <c>WAS_LEASED</c>.
/// </param>
/// <param name="Count">The number of jobs.</param>
/// <param name="Message">The human-readable reason.</param>
public sealed record BulkRejection(string Reason, long Count, string Message);

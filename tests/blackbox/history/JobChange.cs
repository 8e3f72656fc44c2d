using Sched.V1;

namespace Sched.Tests.BlackBox;

internal enum ChangeKind
{
    Cancel,
    Delete,
    Requeue,
    Reschedule,
    Move,
}

/// <summary>
/// A request that may have changed a job: by its ID, in a bulk operation, or with the deletion of its queue. Clients
/// repeat most of them after a lost response, so even a rejected request may have had an effect.
/// </summary>
internal sealed record JobChange(ChangeKind Kind, Call Call)
{
    public DateTimeOffset Start => Call.Start;

    /// <summary>When the cluster had confirmed the change; the maximum value if it did not.</summary>
    public DateTimeOffset Confirmed { get; init; } = DateTimeOffset.MaxValue;

    /// <summary>The job's state according to the confirmation, if that has one.</summary>
    public JobState State { get; init; }

    /// <summary>The target of a move.</summary>
    public string Queue { get; init; } = "";

    /// <summary>Whether a move takes the job out of its key's line, or a cancel revokes its lease.</summary>
    public bool IsForced { get; init; }

    /// <summary>Whether a move is forced, or may have run before an upgrade from feature level 1 ended.</summary>
    public bool MayBeForced { get; init; }

    public bool StartsOver { get; init; }

    /// <summary>The delay of a reschedule.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>A bulk operation skips jobs that are leased, or that fail or finish while it runs.</summary>
    public bool IsBulk => Call.Request is StartBulkOperationRequest;

    /// <summary>The change that a call requests for one job ID; null for other calls.</summary>
    public static (string Id, JobChange Change)? Of(Call call)
    {
        var result = (call.Response as ChangeJobsResponse)?.Results.Single();
        var cancelled = (call.Response as CancelJobsResponse)?.Results.Single().Cancelled;
        var change = new JobChange(ChangeKind.Cancel, call)
        {
            Confirmed = result?.Changed is null && cancelled is null ? DateTimeOffset.MaxValue : call.End,
            State = result?.Changed?.State ?? cancelled?.State ?? default,
        };

        // No client repeats a requeue or a reschedule, so a rejected one had no effect.
        return call.Request switch
        {
            CancelJobsRequest cancel => (cancel.Ids.Single(), change with { IsForced = cancel.Force }),
            DeleteJobsRequest delete => (delete.Ids.Single(), change with { Kind = ChangeKind.Delete }),
            MoveJobsRequest move =>
                (move.Ids.Single(), change with { Kind = ChangeKind.Move, Queue = move.Queue, IsForced = move.Force }),
            RequeueJobsRequest requeue when result?.Error is null =>
                (requeue.Ids.Single(), change with { Kind = ChangeKind.Requeue, StartsOver = requeue.StartOver }),
            RescheduleJobsRequest later when result?.Error is null =>
                (later.Ids.Single(), change with { Kind = ChangeKind.Reschedule, Delay = later.Delay.ToTimeSpan() }),
            _ => null,
        };
    }

    /// <summary>The change that a bulk operation requests for each job that it selects.</summary>
    public static JobChange Of(StartBulkOperationRequest bulk, Call call) => bulk switch
    {
        { Cancel: { } cancel } => new(ChangeKind.Cancel, call) { IsForced = cancel.Force },
        { Delete: not null } => new(ChangeKind.Delete, call),
        { Move: { } move } => new(ChangeKind.Move, call) { Queue = move.Queue, IsForced = move.Force },
        _ => new(ChangeKind.Requeue, call) { StartsOver = bulk.Requeue.StartOver },
    };
}

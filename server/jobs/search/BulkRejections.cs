using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>Explains why a bulk operation has not changed jobs. The most frequent reason comes first.</summary>
internal static class BulkRejections
{
    private const string RepeatUndo = "The undo has stopped before these jobs. Repeat it when that is solved.";

    public static V1.BulkRejection[] Describe(BulkView operation) => Order(
    [
        .. operation.Rejections.Select(rejection => operation.StartCommand.Change.Kind switch
        {
            BulkKind.Undo => DescribeStop(rejection),
            BulkKind.Erase => DescribeUnerased(rejection),
            _ => Describe(rejection),
        }),
        .. operation.Skips.Select(Describe),
    ]);

    public static V1.BulkRejection[] Describe(UndoView undo) => Order(undo.Skips.Select(Describe));

    private static V1.BulkRejection[] Order(IEnumerable<V1.BulkRejection> rejections) =>
        [.. rejections.OrderByDescending(static rejection => rejection.Count)];

    private static V1.BulkRejection Describe(UndoSkip skip)
    {
        var (reason, why) = skip.Reason switch
        {
            UndoSkipReason.WasLeased => ("WAS_LEASED", "A worker has had these jobs, so they may have run."),
            UndoSkipReason.Deleted => ("DELETED", "These jobs have since been deleted."),
            UndoSkipReason.CancelledAgain => ("CANCELLED_AGAIN", "Another request has cancelled these jobs too."),
            UndoSkipReason.HasDependencies => ("HAS_DEPENDENCIES", "These jobs depend on other jobs or batches."),
            UndoSkipReason.HasDependents => ("HAS_DEPENDENTS", "Other jobs have waited for these jobs."),
            UndoSkipReason.HadSignals => ("HAD_SIGNALS", "The cancel has discarded the signals of these jobs."),
            UndoSkipReason.InBatch => ("IN_BATCH", "These jobs belong to batches."),
            UndoSkipReason.InFamily => ("IN_FAMILY", "These jobs are parents or children."),
            UndoSkipReason.ScheduleRun => ("SCHEDULE_RUN", "These jobs are runs of schedules."),
            UndoSkipReason.UniqueKeyUsed => (
                "UNIQUE_KEY_USED", "The unique keys of these jobs have since been taken by other jobs, or cancelled."),
            UndoSkipReason.UniqueKeyShared => (
                "UNIQUE_KEY_SHARED", "The cancel has returned the unique keys of these jobs to running jobs."),
            UndoSkipReason.Corrupt => (
                "RECORD_CORRUPT", "The records of these jobs are corrupt. Recover the jobs from a backup."),
            _ => throw new ArgumentOutOfRangeException(nameof(skip), skip.Reason, "Unknown reason."),
        };
        return new V1.BulkRejection { Reason = reason, Count = skip.Count, Message = why };
    }

    private static V1.BulkRejection DescribeUnerased(Engine.BulkRejection rejection)
    {
        var message = Describe(rejection);
        message.Reason = rejection.Code == ResultCode.NotYourKey ? "FOLLOW_UP_OF_OTHER_KEY" : message.Reason;
        message.Message = rejection.Code switch
        {
            ResultCode.NotYourKey => "These jobs or schedules have another key, but contain a follow-up with this key. "
                + "Change the schedules, and delete the jobs or let their retention end. Then repeat the erasure.",
            ResultCode.InvalidState => "These jobs are children whose results a parent that was not erased still "
                + "needs. Repeat the erasure once that parent has succeeded, or was cancelled or deleted.",
            ResultCode.CommandRoleRequired => "These jobs, schedules or batches run a command or lead to one. Repeat "
                + "the erasure with the role 'command'.",
            _ => message.Message,
        };
        return message;
    }

    private static V1.BulkRejection DescribeStop(Engine.BulkRejection rejection)
    {
        var message = Describe(rejection);
        var why = rejection.Code switch
        {
            ResultCode.CommandRoleRequired => "The next job runs a command, which requires the role 'command'.",
            ResultCode.QueueNotFound => "The next job's queue was deleted, and the namespace does not create queues.",
            ResultCode.JobQuota => "The namespace has reached its quota of jobs.",
            ResultCode.QueueQuota => "The next job's queue was deleted, and the namespace is at its quota of queues.",
            _ => message.Message,
        };
        message.Message = $"{why} {RepeatUndo}";
        return message;
    }

    private static V1.BulkRejection Describe(Engine.BulkRejection rejection)
    {
        var (reason, why) = rejection.Code switch
        {
            ResultCode.InvalidState => (ErrorReason.InvalidState,
                "These jobs are leased, are suspended, no longer match, are UNKNOWN and may have run already, or are "
                    + "children whose outcome their parent still needs."),
            ResultCode.JobNotFound => (ErrorReason.JobNotFound,
                "These jobs are no longer retained, or their records are corrupt."),
            ResultCode.ScheduleBusy => (ErrorReason.InvalidState,
                "These jobs belong to schedules with a fixed delay that have another active run."),
            ResultCode.MoveBreaksOrder => (ErrorReason.InvalidState,
                "These jobs have keys in an ordered queue, and a move would break their order. Force the move to "
                    + "accept that."),
            ResultCode.AlreadyFinished => (ErrorReason.AlreadyFinished, "These jobs have already finished."),
            ResultCode.UniqueConflict => (ErrorReason.UniqueConflict, "Other unfinished jobs hold their unique keys."),
            ResultCode.CommandRoleRequired => (ErrorReason.PermissionDenied,
                "These jobs belong to batches with a command follow-up, which requires the role 'command'."),
            ResultCode.QueueNotFound => (ErrorReason.QueueNotFound, "The new queue does not exist."),
            ResultCode.QueueQuota or ResultCode.JobQuota or ResultCode.PayloadQuota => (ErrorReason.QuotaExceeded,
                "The namespace has reached one of its limits. To see them, run: schedctl namespace list."),
            _ => (ErrorReason.LimitReached, $"The cluster has reached a limit ({rejection.Code})."),
        };
        var name = ApiErrors.GetReasonName(reason);
        return new V1.BulkRejection { Reason = name, Count = rejection.Count, Message = why };
    }
}

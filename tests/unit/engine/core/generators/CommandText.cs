using System.Text;
using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>Formats commands for test failure messages.</summary>
internal static class CommandText
{
    public static string Of(Command command) => command switch
    {
        SubmitJobs submit => $"submit to {submit.Namespace}: {Join(submit.Jobs.Select(job => Of(job, submit.Queues)))}",
        SubmitBlock submit => $"together, {Of(submit.Split())}",
        CancelJobs cancel =>
            $"cancel{(cancel.Force ? " by force" : "")}: {Join(cancel.Jobs.Select(job => Text(job.Id)))}",
        CancelByKey cancel => $"cancel key '{Text(cancel.Key)}', version {cancel.Version} of {cancel.Owner}",
        OpenSession open => $"open session on {open.Namespace}: {Join(open.Queues)}",
        ExpireSession expire => $"expire session {expire.Session}{(expire.IsStartUnknown ? ", unheard" : "")}, "
            + $"started: {Join(expire.Started)}",
        AckRuns ack => $"ack of session {ack.Session}: block {ack.FirstToken} of {ack.Count}, "
            + $"bits {Convert.ToHexString(ack.Bitmap.Span)}, items {Join(ack.Items.Select(Of))}",
        ReleaseRuns release => $"release of session {release.Session}: {Join(release.Runs)}",
        SaveState save => $"save {save.Number} of {save.Lease}"
            + (save.Suspension is { } wait ? $", suspend for {Join(wait.Targets)} up to {wait.TimeoutMs} ms" : ""),
        ChildStep step => $"step {step.Step} of group {step.Group}, {step.Stage}: {Join(step.Runs)}",
        RequeueJobs { StartsOver: true } again => $"start over: {Join(again.Jobs.Select(job => Text(job.Id)))}",
        RequeueJobs requeue => $"requeue: {Join(requeue.Jobs.Select(job => Text(job.Id)))}",
        RescheduleJobs change => $"due at {change.DueMs}: {Join(change.Jobs.Select(job => Text(job.Id)))}",
        PutSchedules put => $"put schedules: {Join(put.Schedules.Select(Of))}",
        ChangeSchedules change => $"{change.Change} of schedules {Join(change.Names.Select(Text))}",
        PlanOccurrences next => $"next occurrences: {Join(next.Steps.Select(Of))}",
        DeleteJobs delete => $"delete: {Join(delete.Jobs.Select(job => Text(job.Id)))}",
        BulkStep step => $"step {step.Step} of change {step.Change}: {Join(step.Runs)}, {step.Cursor.Length} bytes",
        MoveJobs move => $"move to {move.Queue}: {Join(move.Jobs.Select(job => Text(job.Id)))}",
        _ => command.ToString(),
    };

    private static string Of(NewJob job, string[] queues) =>
        $"'{Text(job.Id)}' to {queues[job.QueueIndex]}, {(job.DueIsDelay ? "in" : "due")} {job.DueMs}, "
        + $"band {job.Spec.Priority}, "
        + $"{job.Spec.Body.Length} bytes, {job.Spec.Policy?.ToString() ?? "plain"}, key '{Text(job.Spec.Key)}'"
        + (job.Spec.StartDeadlineMs > 0 ? $", to start within {job.Spec.StartDeadlineMs}" : "")
        + (job.Spec.Unique is { } unique ? $", unique '{Text(unique.Key)}' {unique.Scope} {unique.OnConflict}" : "")
        + (job.Spec.Unique is { } rule ? $", version {rule.Version} of {rule.Owner}" : "")
        + (job.Spec.OnSuccess.IsEmpty ? "" : ", on success") + (job.Spec.OnDead.IsEmpty ? "" : ", on dead")
        + (job.Dependencies is { } dependencies ? $", after {Join(dependencies.Targets)} {dependencies.Kind}" : "")
        + (job.Child is { } child ? $", {child}" : "")
        + (job.SourceFollowUp is { } followed ? $", {followed}" : "")
        + (job.TriggeredScheduleName.IsEmpty ? "" : $", of schedule '{Text(job.TriggeredScheduleName)}'");

    private static string Of(ScheduleSpec schedule) =>
        $"'{Text(schedule.Name)}' over {schedule.Revision}, {schedule.Rules}, paused {schedule.IsPaused}, "
        + $"backfill {schedule.BackfillAfterMs}, {schedule.Job.ContentHash:x}";

    private static string Of(ScheduleStep step) =>
        $"{step.Schedule} of {step.Revision} after {step.AfterMs}, {step.Skipped}, {Join(step.Occurrences)}, "
        + $"last {step.IsLast}, for {step.ReplacedFireTimeMs}";

    private static string Of(AckItem item) => $"run {item.Seq} token {item.Token} {item.AckType} {item.DelayMs}";

    private static string Join<T>(IEnumerable<T> items) => $"[{string.Join(" | ", items)}]";

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}

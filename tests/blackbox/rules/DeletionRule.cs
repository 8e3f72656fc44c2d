using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A queue or namespace with unfinished jobs is deleted only by force, which leaves none of them.</summary>
internal static class DeletionRule
{
    public static IEnumerable<Finding> LeavesNoJob(Observations seen) => CheckQueues(seen).Concat(
        from call in seen.History.Calls
        group call by DeletionActor.ScratchNamespaceOf(call.Request) into calls
        where calls.Key is not null
        from message in CheckNamespace([.. calls])
        select new Finding(
            $"The namespace {calls.Key} {message}", calls.Select(static call => (call.Start, call.Describe()))));

    public static IEnumerable<Finding> InheritsNothing(Observations seen) =>
        from list in seen.CallsOf<ListAuditRequest>()
        from audited in (list.Call.Response as ListAuditResponse)?.Events ?? []
        where audited.Action == AuditAction.DeleteNamespace
        select new Finding(
            $"The namespace {list.Request.Namespace} shows the audit events of a deleted one.",
            [(list.Call.Start, list.Call.Describe())]);

    private static IEnumerable<Finding> CheckQueues(Observations seen) =>
        from delete in seen.CallsOf<DeleteQueueRequest>()
        where delete.Call.Response is Deletion { IsDone: true }
        from job in seen.Jobs
        where job.Spec.Queue == delete.Request.Name && job.Accepted < delete.Call.Start && job.Final is not null
        where !delete.Request.Force || job.Final!.State != JobState.Cancelled
        select new Finding(
            $"The queue {delete.Request.Name} was deleted, although {job.Id} was unfinished.",
            job.Describe().Append((delete.Call.Start, delete.Call.Describe())));

    // The calls follow each other. A late copy of the submission can create a new job in a recreated namespace.
    private static IEnumerable<string> CheckNamespace(Call[] calls)
    {
        var deletion = Array.FindIndex(
            calls, static call => call is { Request: DeleteNamespaceRequest, Response: Deletion { IsDone: true } });
        if (deletion < 0 || FindJobs(calls[..deletion]).LastOrDefault() is not { } job)
        {
            yield break;
        }

        if (calls[deletion].Request is DeleteNamespaceRequest { Force: false })
        {
            yield return "was deleted without force, although it had an unfinished job.";
        }

        if (FindJobs(calls[deletion..]).Any(
            found => (found.ExecutionId, found.SubmittedAt) == (job.ExecutionId, job.SubmittedAt)))
        {
            yield return "still has its job after its deletion.";
        }

        static IEnumerable<Job> FindJobs(Call[] calls) => calls.Select(static call => call.Response).OfType<Job>();
    }
}

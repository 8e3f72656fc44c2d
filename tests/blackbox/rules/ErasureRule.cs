using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A complete erasure leaves no job or schedule definition of its key, and deletes no other job.</summary>
internal static class ErasureRule
{
    public static IEnumerable<Finding> LeavesNothing(Observations seen) =>
        from call in seen.History.Calls
        group call by DeletionActor.ScratchNamespaceOf(call.Request) into calls
        where calls.Key is not null
        from message in Check([.. calls])
        select new Finding(
            $"After the erasure in {calls.Key}, {message}", calls.Select(static call => (call.Start, call.Describe())));

    // A late copy of a request can create a job or a schedule again, so only those that were seen before count.
    private static IEnumerable<string> Check(Call[] calls)
    {
        var start = Array.FindIndex(calls, static call => call.Request is StartBulkOperationRequest);
        var end = Array.FindIndex(
            calls, static call => call.Response is BulkOperation { State: BulkState.BulkDone, Rejected: 0 });
        return end < 0
            ? []
            : CheckJobs(calls[..start], calls[end..]).Concat(CheckChanges(calls[..start], calls[end..]));
    }

    private static IEnumerable<string> CheckJobs(Call[] before, Call[] after) =>
        from old in Responses<Job>(before)
        join job in Responses<Job>(after) on (old.Spec.Id, old.SubmittedAt) equals (job.Spec.Id, job.SubmittedAt)
        let isErased = old.Spec.Key == ErasureActor.ErasedKey
        where isErased ? !job.Deleted || !job.Spec.Payload.IsEmpty : job.Deleted
        select $"{job.Spec.Id} of key '{old.Spec.Key}' {(isErased ? "can still be read" : "is deleted")}.";

    private static IEnumerable<string> CheckChanges(Call[] before, Call[] after) =>
        from old in Responses<ListScheduleChangesResponse>(before).SelectMany(static page => page.Changes)
        where old.Name == ErasureActor.ErasedKey
        from change in Responses<ListScheduleChangesResponse>(after).SelectMany(static page => page.Changes)
        where change.Change == old.Change || (change.RevisionBefore == old.Change && change.Before is not null)
        select $"the definition {old.Change} of the erased schedule can still be read.";

    private static IEnumerable<T> Responses<T>(Call[] calls) => calls.Select(static call => call.Response).OfType<T>();
}

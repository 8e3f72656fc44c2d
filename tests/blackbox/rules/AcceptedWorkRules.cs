using Sched.V1;
using static Sched.Sdk.ErrorReasons;

namespace Sched.Tests.BlackBox;

/// <summary>What no quota rejects and no newer job replaces.</summary>
internal static class AcceptedWorkRules
{
    /// <summary><see cref="LifecycleRules.Accounted"/> checks that a dead job lasts for its retention.</summary>
    public static IEnumerable<Finding> DeadJobsStay(Observations seen) =>
        from requeue in seen.CallsOf<RequeueJobsRequest>()
        where requeue.Call.Response is ChangeJobsResponse { Results: [{ Error.Reason: QuotaExceeded }] }
        select Describe("A quota rejected a requeue.", requeue.Call);

    public static IEnumerable<Finding> BegunJobsFinish(Observations seen) =>
        from job in seen.Jobs
        where job.Final is { ReplacedBy.Length: > 0 } && !job.StartOvers.Any()
        where job.Children.Count > 0 || job.Runs.Exists(static run => run.AcceptedSaveSent is not null)
        select new Finding($"The job {job.Id} had begun, but {job.Final!.ReplacedBy} replaced it.", job);

    // The namespaces of DeletionActor have no quotas.
    public static IEnumerable<Finding> Isolated(Observations seen) =>
        from submit in seen.CallsOf<SubmitJobsRequest>()
        where DeletionActor.ScratchNamespaceOf(submit.Request) is not null
        where submit.Call.Response is SubmitJobsResponse { Results: [{ Error.Reason: QuotaExceeded }] }
        select Describe($"Another namespace's jobs made {submit.Request.Namespace} reject a job.", submit.Call);

    private static Finding Describe(string message, Call call) => new(message, [(call.Start, call.Describe())]);
}

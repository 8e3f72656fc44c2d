using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;

namespace Sched.Server.Jobs;

/// <summary>Submits dependents and children, whose references must be resolved first.</summary>
internal sealed partial class JobEndpoint
{
    // The context is null for a single job, whose lookups are never expensive.
    private async Task<(V1.SubmitJobResponse? Response, ApiError? Error)[]> SubmitInPartsAsync(
        SubmitJobs submit, V1.JobSpec[] jobs, IEnumerable<V1.JobSpec> requested, Caller caller,
        ServerCallContext? context, CancellationToken token)
    {
        // Check the level first, because the first part may not need it.
        await node.Runtime.ReadBarrierAsync(token);
        if (node.Host.Read(static engine => engine.FeatureLevel) is < FeatureLevels.Version1 and var level)
        {
            throw new FeatureNotEnabledException(FeatureLevels.Version1, level);
        }

        using var reservation =
            node.ResumeLimiter.Reserve(submit.Namespace, jobs.Sum(CountReferences), CountNewSavedStates(jobs));
        var resolver = new TargetResolver(node, submit.Namespace, caller);
        var parts = new SubmitParts(submit, jobs, requested, node.CreateNamespaceErrors(submit.Namespace));
        var expensiveCall = TargetResolver.IsExpensive(jobs) ? context : null;
        foreach (var part in parts.List())
        {
            try
            {
                Task<int[]> ResolveAsync() =>
                    ResolvePartAsync(submit, jobs, part, parts, resolver, reservation.Rejection, token);

                var accepted = await (expensiveCall is null
                    ? ResolveAsync()
                    : _expensiveCallLimiter.RunLimitedAsync(expensiveCall, ResolveAsync));
                await ProposePartAsync(submit, jobs, accepted, parts, resolver, caller);
            }
            catch (Exception error) when (
                part[0] > 0 && error is NotLeaderException or OverloadedException or RpcException)
            {
                // These errors would imply that no job was submitted.
                throw new CommitUnknownException();
            }
        }

        return parts.Results;
    }

    private static long CountReferences(V1.JobSpec job) =>
        (TargetNames.FromJob(job)?.ReferenceCount ?? 0) + (job.ParentLease.Length > 0 ? 1 : 0);

    // A job's first child gives it a saved state.
    private int CountNewSavedStates(V1.JobSpec[] jobs) => jobs
        .Select(static job => LeaseHandle.TryParse(job.ParentLease, out var lease) ? lease.JobSeq : 0).Distinct()
        .Count(seq => seq > 0 && node.Host.Read(engine => engine.SavedStates.Find(seq)) is null);

    // Resolves the part's jobs in place. Returns the positions of the jobs to propose, and rejects the others.
    private async Task<int[]> ResolvePartAsync(
        SubmitJobs submit, V1.JobSpec[] jobs, int[] part, SubmitParts parts, TargetResolver resolver,
        ApiError? limitError, CancellationToken token)
    {
        int[] open = [.. part.Where(i => !parts.TryRejectAfterLimit(i))];
        await resolver.LookUpAsync(open.Select(i => TargetNames.FromJob(jobs[i])).OfType<TargetNames>());
        foreach (var i in open)
        {
            submit.Jobs[i] = resolver.Resolve(jobs[i], submit.Jobs[i], parts.FindRejectedParent(i));
        }

        var rejections = await _jobLookup.GetSubmitRejectionsAsync(
            submit.Namespace, Array.ConvertAll(open, i => submit.Jobs[i]), token, limitError);
        var accepted = new List<int>();
        foreach (var (i, rejection) in open.Zip(rejections))
        {
            // The limit rejects a job without references only if it must not overtake a rejected job.
            var isLimited = rejection is not null && ReferenceEquals(rejection, limitError);
            if (rejection is not null && (!isLimited || CountReferences(jobs[i]) > 0))
            {
                parts.SetResult(i, isLimited ? ResultCode.TooManyWaitReferences : ResultCode.None, null, rejection);
            }
            else if (!isLimited || !parts.TryRejectAfterLimit(i))
            {
                accepted.Add(i);
            }
        }

        return [.. accepted];
    }

    private async Task ProposePartAsync(
        SubmitJobs submit, V1.JobSpec[] jobs, int[] part, SubmitParts parts, TargetResolver resolver, Caller caller)
    {
        if (part.Length == 0)
        {
            return;
        }

        var epoch = await node.GetEpochUnixMsAsync(CancellationToken.None);
        var specs = Array.ConvertAll(part, i => submit.Jobs[i]);
        var applied = await ProposeSubmitAsync(
            submit.Namespace, submit.Queues, specs, caller.DisplayName, submit.Restrictions);
        var (existing, errors) = (await ReadExistingJobsAsync(applied), node.CreateNamespaceErrors(submit.Namespace));
        foreach (var (index, i) in part.Index())
        {
            var (code, lease) = (applied.Result.Items[index].Code, specs[index].ChildOf);
            var job = lease is null
                ? jobs[i]
                : new V1.JobSpec(jobs[i]) { Id = Encoding.UTF8.GetString(specs[index].Id.Span) };
            var response = ToJobResult(job, applied, index, existing, epoch, errors, out var error);
            error = code switch
            {
                ResultCode.LeaseLost when lease is not null => ResumeErrors.LeaseLost(lease.Token),
                ResultCode.TargetNotFound when parts.FindRejectedParent(i) is { } parent =>
                    ResumeErrors.ParentRejected(parent),
                _ => await resolver.ExplainAsync(code, TargetNames.FromJob(job)) ?? error,
            };
            parts.SetResult(i, code, response, error);
        }
    }
}

using Grpc.Core;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Telemetry;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>
/// The submit pipeline: validate, authorize, then admit and propose each part. A single job is a list of one. A block
/// is checked as one job that stands for all, and is expanded into a list unless they all pass.
/// </summary>
internal sealed partial class JobEndpoint
{
    // More list items than a valid job has. Such a block fails as a whole, instead of being expanded to fail each job.
    private const int MaxCopiedItems = 256;

    private static readonly string[] SingleJobField = ["job"];

    private readonly SubmitPrecheck _precheck = new(node);
    private readonly QuotaPrecheck _quotaPrecheck = new(node);

    /// <summary>Submits one job for a caller, whose request may have been forwarded by another node.</summary>
    public Task<SubmitJobResponse> SubmitAsCallerAsync(
        SubmitJobRequest request, Caller caller, CancellationToken token) =>
        node.Scheduler.RunAsync(() => SubmitOneAsync(request, caller, token));

    private async Task<SubmitJobResponse> SubmitOneAsync(
        SubmitJobRequest request, Caller caller, CancellationToken token)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        var job = request.Job ?? throw InvalidField("job", "it is missing.").ToException();
        var epoch = await node.GetEpochUnixMsAsync(token);
        var submission = new Submission(node, ns, caller, epoch, node.FeatureLevel, [job]);
        await CheckAsync(submission, SingleJobField, token);
        await SubmitAsync(submission, token);
        ThrowIf(submission[0].Error);
        return submission[0].Response!;
    }

    private async Task<SubmitJobsResponse> SubmitManyAsync(SubmitJobsRequest request, ServerCallContext context)
    {
        var (ns, token) = (RequestDefaults.NamespaceOrDefault(request.Namespace), context.CancellationToken);
        RequestDefaults.ValidateSubmitSize(request.CalculateSize());
        var (caller, epoch) = (Caller.FromContext(context), await node.GetEpochUnixMsAsync(token));
        var jobs = request.Jobs;
        using var expansion = new MemoryReservation();
        if (request.Block is { } block)
        {
            BlockRequestConverter.ThrowIfInvalid(block);
            ThrowIf(request.Jobs.Count > 0 ? InvalidField("jobs", "set either jobs or block, not both.") : null);
            var common = new Submission(node, ns, caller, epoch, node.FeatureLevel, [block.Common]);
            await CheckAsync(common, SingleJobField, token);
            if (await TrySubmitBlockAsync(common, block) is { } response)
            {
                return response;
            }

            // The request itself stays small, because it is kept until the client has read the response.
            var items = BlockRequestConverter.CountCopiedItems(block);
            ThrowIf(items > MaxCopiedItems ? common[0].Error : null);
            node.ExpansionLimiter.Reserve(expansion, ns, block.Lengths.Count, items, block.Common.CalculateSize());
            jobs = [.. BlockRequestConverter.SplitIntoJobs(block)];
        }

        RequestDefaults.ValidateItemCount("jobs", jobs.Count);
        var submission = new Submission(node, ns, caller, epoch, node.FeatureLevel, jobs);
        await CheckAsync(submission, Submission.ListFields, token);
        await SubmitAsync(submission, token);
        return submission.ToResponse();
    }

    // Rejects the jobs that are invalid, or that the caller may not submit.
    private async ValueTask CheckAsync(Submission submission, string[] fields, CancellationToken token)
    {
        await submission.ValidateAsync(fields);
        await AuthorizeBatchesAsync(submission, token);
    }

    // Gives every open job its result.
    private async Task SubmitAsync(Submission submission, CancellationToken token)
    {
        await _submitReadAhead.ReadAsync(submission, token);
        var dependents = await FindDependentsAsync(submission, token);
        var resolver = dependents.Count == 0 ? null : new TargetResolver(node, submission.Namespace, submission.Caller);
        using var reservation = resolver is null ? null : node.ResumeLimiter.Reserve(
            submission.Namespace, dependents.Sum(static job => (long)TargetNames.FromJob(job)!.ReferenceCount));
        var hasProposed = false;
        for (int start = 0, end; start < submission.Jobs.Count; start = end)
        {
            end = submission.FindEndOfPart(start);
            try
            {
                var part = submission.BeginPart(start, end);
                part = await AdmitAsync(submission, part, resolver, reservation?.Rejection, token);
                part = await _quotaPrecheck.TryRejectAsync(submission, part, token) ? [] : part;
                await ProposePartAsync(submission, part, resolver);
                hasProposed |= part.Count > 0;
            }
            catch (Exception error) when (
                hasProposed && error is NotLeaderException or OverloadedException or RpcException)
            {
                // These errors would imply that no job was submitted.
                throw new CommitUnknownException();
            }
        }
    }

    // Proposes a block without expanding it. Returns null if its jobs may be rejected individually before that.
    private async Task<SubmitJobsResponse?> TrySubmitBlockAsync(Submission common, V1.JobBlock block)
    {
        if (!common.IsOpen(0) || block.Common.After is not null || _precheck.MayRejectSubmits(common.Namespace)
            || _quotaPrecheck.FindFullQuota(common.Namespace, in common.Specs[0]) != ResultCode.Done
            || (block.Keys.Count > 0 && node.Runtime.FeatureLevel < FeatureLevels.Version1)
            || BlockRequestConverter.TryConvertToEngineBlock(block, in common.Specs[0], common.Converter)
                is not { } jobs)
        {
            return null;
        }

        var applied = await ProposeSubmitAsync(common, common.ToCommand(jobs, 0), jobs.Count);

        // Return one result for the whole block only if all jobs were created in the same state and kept their relative
        // due times. These can shift if the block was split across log entries.
        var items = applied.Result.Items;
        if (items.Index().All(each => each.Item.Code == ResultCode.Done && each.Item.State == items[0].State
            && each.Item.DueMs - jobs.GetDueOffsetMs(each.Index) == items[0].DueMs - jobs.GetDueOffsetMs(0)))
        {
            await common.SetResultsAsync([0], applied);
            return new SubmitJobsResponse { BlockResult = common[0].Response };
        }

        // A committed block can no longer be throttled, so its common fields must not be copied.
        var individual = common.WithJobs([.. BlockRequestConverter.ListJobReferences(block)]);
        await individual.SetResultsAsync([.. Enumerable.Range(0, jobs.Count)], applied);
        return individual.ToResponse();
    }

    // Returns the open dependents. Below their feature level, it rejects them instead.
    private async ValueTask<List<V1.JobSpec>> FindDependentsAsync(Submission submission, CancellationToken token)
    {
        var positions = submission.FindOpen(static job => job.After is not null);
        if (positions.Count == 0)
        {
            return [];
        }

        await node.Runtime.ReadBarrierAsync(token);
        if (node.Host.Read(static engine => engine.FeatureLevel) is < FeatureLevels.Version1 and var level)
        {
            var error = ErrorTranslator.ToApiError(new FeatureNotEnabledException(FeatureLevels.Version1, level))!;
            ThrowIf(positions.Count == submission.Jobs.Count ? error : null);
            positions.ForEach(i => submission.Reject(i, error));
            return [];
        }

        submission.LinkDependencies();
        return positions.ConvertAll(i => submission.Jobs[i]);
    }

    // Resolves the references of a part's jobs, and rejects the jobs that the cluster cannot take now. Returns the
    // positions of the others. The limit error is set if the request's references exceed the leader's limit.
    private async Task<List<int>> AdmitAsync(
        Submission submission, List<int> part, TargetResolver? resolver, ApiError? limitError, CancellationToken token)
    {
        var (jobs, specs) = (submission.Jobs, submission.Specs);
        if (resolver is not null)
        {
            await resolver.LookUpAsync(part.Select(i => TargetNames.FromJob(jobs[i])).OfType<TargetNames>());
            part.ForEach(i => specs[i] = resolver.Resolve(jobs[i], specs[i], submission.FindRejectedDependency(i)));
        }

        submission.CapacityError ??= _precheck.GetSubmitRejection(submission.Namespace);
        var capacityError = submission.CapacityError ?? limitError;
        if (part.Count == 0 || (capacityError is null && !_precheck.MayRejectSubmits(submission.Namespace)))
        {
            return part;
        }

        var rejections = await _precheck.GetSubmitRejectionsAsync(
            submission.Namespace, submission.GetSpecs(part), capacityError, token, submission.Call);
        var isWholeRequest = limitError is null && rejections.Count(static each => each is not null) == jobs.Count;
        ThrowIf(isWholeRequest ? rejections[0] : null);
        foreach (var (i, rejection) in part.Zip(rejections).Where(static each => each.Second is not null))
        {
            var isLimit = ReferenceEquals(rejection, limitError);
            if (isLimit && jobs[i].After is null)
            {
                // The job adds no references, so the limit affects it only through an earlier job of its key.
                submission.RejectIfBlocked(i);
            }
            else
            {
                submission.Reject(i, rejection!, isLimit ? ResultCode.TooManyWaitReferences : ResultCode.None);
            }
        }

        return part.FindAll(submission.IsOpen);
    }

    private async Task ProposePartAsync(Submission submission, List<int> part, TargetResolver? resolver)
    {
        if (part.Count == 0)
        {
            return;
        }

        var applied = await ProposeSubmitAsync(submission, submission.ToCommand(part), part.Count);
        _submitReadAhead.RecordResults(submission.Namespace, applied.Result.Items);
        await submission.SetResultsAsync(part, applied);

        // The engine does not report which target of a dependent it has rejected.
        for (var i = 0; resolver is not null && i < part.Count; i++)
        {
            var targets = TargetNames.FromJob(submission.Jobs[part[i]]);
            if (submission.FindRejectedDependency(part[i]) is null
                && await resolver.ExplainAsync(applied.Result.Items[i].Code, targets) is { } error)
            {
                submission.Reject(part[i], error);
            }
        }
    }

    private async Task<AppliedCommand> ProposeSubmitAsync(Submission submission, Command submit, int jobs)
    {
        using var span = NodeTracing.StartChildSpan("commit")?.SetTag("messaging.batch.message_count", jobs);
        var applied = await node.ProposeAsync(submission.Caller, submit);
        span?.SetTag("sched.log.index", applied.LogIndex);
        if (applied.Result.Items.Length != jobs)
        {
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, submission.Namespace));
        }

        return applied;
    }
}

using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Telemetry;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

internal sealed partial class JobEndpoint
{
    // Validating this many follow-ups takes a few milliseconds, during which the leader does nothing else.
    private const int FollowUpsValidatedPerYield = 500;

    private static readonly Dictionary<long, KnownJob?> NoExistingJobs = [];

    /// <summary>Submits one job for a caller, whose request may have been forwarded by another node.</summary>
    public Task<SubmitJobResponse> SubmitAsCallerAsync(
        SubmitJobRequest request, Caller caller, CancellationToken token) =>
        node.Scheduler.RunAsync(() => SubmitOneAsync(request, caller, token));

    private async Task<SubmitJobResponse> SubmitOneAsync(
        SubmitJobRequest request, Caller caller, CancellationToken token)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        var epoch = await node.GetEpochUnixMsAsync(token);
        var requests = new JobRequestConverter(epoch, caller, ns);
        ThrowIf(requests.ValidateAndConvert(request.Job, "job", out var spec));
        var (restrictions, denied) = await AuthorizeBatchesAsync(ns, [request.Job], caller, token);
        ThrowIf(denied.GetValueOrDefault(request.Job));
        if (ResumeRequests.RefersToOtherJobs(request.Job))
        {
            var submit = new SubmitJobs(ns, requests.QueueNames, [spec]) { Restrictions = restrictions };
            V1.JobSpec[] jobs = [request.Job];
            var (response, rejection) = (await SubmitInPartsAsync(submit, jobs, jobs, caller, null, token))[0];
            ThrowIf(rejection);
            return response!;
        }

        ThrowIf((await _jobLookup.GetSubmitRejectionsAsync(ns, [spec], token))[0]);
        var applied = await ProposeSubmitAsync(ns, requests.QueueNames, [spec], caller.DisplayName, restrictions);
        var existing = await ReadExistingJobsAsync(applied);
        var result = ToJobResult(
            request.Job, applied, 0, existing, epoch, node.CreateNamespaceErrors(ns), out var error);
        ThrowIf(error);
        return result!;
    }

    private async Task<SubmitJobsResponse> SubmitManyAsync(SubmitJobsRequest request, ServerCallContext context)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        RequestDefaults.ValidateSubmitSize(request.CalculateSize());
        if (request.Block is { } block)
        {
            BlockRequestConverter.ThrowIfInvalid(block);
            ThrowIf(request.Jobs.Count > 0 ? InvalidField("jobs", "set either jobs or block, not both.") : null);
            if (await TrySubmitBlockAsync(ns, block, context) is { } response)
            {
                return response;
            }

            request.Jobs.Add(BlockRequestConverter.SplitIntoJobs(block));
        }

        RequestDefaults.ValidateItemCount("jobs", request.Jobs.Count);
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        var caller = Caller.FromContext(context);
        var requests = new JobRequestConverter(epoch, caller, ns);
        var results = new SubmitResult[request.Jobs.Count];
        var (restrictions, denied) = await AuthorizeBatchesAsync(ns, request.Jobs, caller, context.CancellationToken);
        var validate = () => ValidateJobsAsync(request, requests, denied, results);
        var (specs, positions) =
            await (request.Jobs.Sum(JobRequestConverter.CountFollowUps) > FollowUpsValidatedPerYield
                ? _expensiveCallLimiter.RunLimitedAsync(context, validate)
                : validate());
        if (positions.Exists(i => ResumeRequests.RefersToOtherJobs(request.Jobs[i])))
        {
            var submit = new SubmitJobs(ns, requests.QueueNames, specs) { Restrictions = restrictions };
            V1.JobSpec[] jobs = [.. positions.Select(i => request.Jobs[i])];
            var ended = await SubmitInPartsAsync(
                submit, jobs, request.Jobs, caller, context, context.CancellationToken);
            foreach (var (position, (submitted, error)) in positions.Zip(ended))
            {
                results[position] = ToSubmitResult(submitted, error);
            }

            return new SubmitJobsResponse { Results = { results } };
        }

        var rejections = await _jobLookup.GetSubmitRejectionsAsync(ns, specs, context.CancellationToken);
        ThrowIf(rejections.Length > 0 && Array.TrueForAll(rejections, static rejection => rejection is not null)
            ? rejections[0]
            : null);
        if (Array.Exists(rejections, static rejection => rejection is not null))
        {
            var kept = Enumerable.Range(0, specs.Length).ToLookup(i => rejections[i] is null);
            foreach (var i in kept[false])
            {
                results[positions[i]] = new SubmitResult { Error = rejections[i]!.ToItemError() };
            }

            specs = [.. kept[true].Select(i => specs[i])];
            positions = [.. kept[true].Select(i => positions[i])];
        }

        if (specs.Length > 0)
        {
            var applied = await ProposeSubmitAsync(ns, requests.QueueNames, specs, caller.DisplayName, restrictions);
            var existing = await ReadExistingJobsAsync(applied);
            var errors = node.CreateNamespaceErrors(ns);
            for (var i = 0; i < specs.Length; i++)
            {
                results[positions[i]] = ToJobResult(request.Jobs[positions[i]], applied, i, existing, epoch, errors);
            }
        }

        return new SubmitJobsResponse { Results = { results } };
    }

    // Returns the valid, authorized jobs and their positions in the request, and sets the results of the others.
    private static async Task<(NewJob[] Specs, List<int> Positions)> ValidateJobsAsync(
        SubmitJobsRequest request, JobRequestConverter requests, Dictionary<V1.JobSpec, ApiError> denied,
        SubmitResult[] results)
    {
        var (specs, positions, followUps) = (new NewJob[results.Length], new List<int>(results.Length), 0);
        for (var i = 0; i < results.Length; i++)
        {
            if ((followUps += JobRequestConverter.CountFollowUps(request.Jobs[i])) > FollowUpsValidatedPerYield)
            {
                followUps = 0;
                await Task.Yield();
            }

            var job = request.Jobs[i];
            if ((requests.ValidateAndConvert(job, $"jobs[{i}]", out var spec) ?? denied.GetValueOrDefault(job))
                is { } error)
            {
                results[i] = new SubmitResult { Error = error.ToItemError() };
                continue;
            }

            specs[positions.Count] = spec;
            positions.Add(i);
        }

        // Trim the array to the valid jobs. If all are valid, Array.Resize avoids copying this large array.
        Array.Resize(ref specs, positions.Count);
        return (specs, positions);
    }

    // Submits a block of jobs as a single command. Returns null if the jobs must instead be validated and submitted
    // individually.
    private async Task<SubmitJobsResponse?> TrySubmitBlockAsync(
        string ns, V1.JobBlock block, ServerCallContext context)
    {
        var (caller, epoch) = (Caller.FromContext(context), await node.GetEpochUnixMsAsync(context.CancellationToken));
        var requests = new JobRequestConverter(epoch, caller, ns);

        // Check for rejections with the job ID cleared. A job whose ID already exists skips those checks, so a
        // duplicate first job would let the whole block through.
        if (requests.ValidateAndConvert(block.Common, "job", out var common) is not null
            || ResumeRequests.RefersToOtherJobs(block.Common)
            || node.Runtime.FailedRequestHashes().Count > 0 || node.IsStoreCorrupt
            || BlockRequestConverter.TryConvertToEngineBlock(block, in common, requests) is not { } jobs
            || (await _jobLookup.GetSubmitRejectionsAsync(
                ns, [common with { Id = default }], context.CancellationToken))[0] is not null)
        {
            return null;
        }

        var (restrictions, denied) = await AuthorizeBatchesAsync(ns, [block.Common], caller, context.CancellationToken);
        if (denied.Count > 0)
        {
            return null;
        }

        var submit = new SubmitBlock(ns, requests.QueueNames[common.QueueIndex], jobs) { Restrictions = restrictions };
        var applied = await ProposeSubmitAsync(submit, ns, jobs.Count, caller.DisplayName);
        var (itemResults, errors) = (applied.Result.Items, node.CreateNamespaceErrors(ns));

        // Return one result for the whole block only if all jobs were created in the same state and kept their relative
        // due times. These can shift if the block was split across log entries.
        if (itemResults.Index().All(each => each.Item.Code == ResultCode.Done && each.Item.State == itemResults[0].State
            && each.Item.DueMs == itemResults[0].DueMs + jobs.GetDueOffsetMs(each.Index)))
        {
            var first = ToJobResult(block.Common, applied, 0, NoExistingJobs, epoch, errors, out _);
            return new SubmitJobsResponse { BlockResult = first };
        }

        var existing = await ReadExistingJobsAsync(applied);
        return new SubmitJobsResponse
        {
            Results =
            {
                BlockRequestConverter.SplitIntoJobs(block)
                    .Select((job, i) => ToJobResult(job, applied, i, existing, epoch, errors)),
            },
        };
    }

    // Proposes the jobs as a block if possible. Once a log entry has failed to apply, uses a plain list instead, so
    // that only the offending job is rejected.
    private Task<AppliedCommand> ProposeSubmitAsync(
        string ns, string[] queues, NewJob[] specs, string caller, Restrictions restrictions) => ProposeSubmitAsync(
        node.Runtime.FailedRequestHashes().Count == 0 && JobBlockBuilder.TryBuild(specs) is { } block
            ? new SubmitBlock(ns, queues[specs[0].QueueIndex], block) { Restrictions = restrictions }
            : TrimQueues(new SubmitJobs(ns, queues, specs) { Restrictions = restrictions }),
        ns, specs.Length, caller);

    // The request's other jobs may be rejected, or be in other parts. Their queue names could outweigh these jobs.
    private static Command TrimQueues(SubmitJobs submit) =>
        submit.Queues.Length > submit.Jobs.Length ? submit.Slice(..) : submit;

    private async Task<AppliedCommand> ProposeSubmitAsync(Command submit, string ns, int jobs, string caller)
    {
        using var span = NodeTracing.StartChildSpan("commit")?.SetTag("messaging.batch.message_count", jobs);
        var applied = await node.Runtime.ProposeAsync(caller, submit);
        span?.SetTag("sched.log.index", applied.LogIndex);
        if (applied.Result.Items.Length != jobs)
        {
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, ns));
        }

        return applied;
    }

    // For each duplicate or conflicting submission, reads the existing job for the response. Keyed by sequence number.
    private async ValueTask<Dictionary<long, KnownJob?>> ReadExistingJobsAsync(AppliedCommand applied)
    {
        var itemResults = applied.Result.Items;
        return !Array.Exists(itemResults, static result => RefersToExistingJob(result.Code))
            ? NoExistingJobs
            : await node.RecordReader.SelectJobsAsync(
                itemResults.Where(static result => RefersToExistingJob(result.Code))
                    .Select(static result => result.RunSeq),
                static job => job.Seq > 0 ? new KnownJob(job.FormatId(), job.DueMs) : null);
    }

    private static bool RefersToExistingJob(ResultCode code) =>
        code is ResultCode.Duplicate or ResultCode.ReturnedExisting or ResultCode.UniqueConflict;

    private static SubmitResult ToJobResult(
        V1.JobSpec job, AppliedCommand applied, int position, Dictionary<long, KnownJob?> existingJobs,
        long epochUnixMs, NamespaceErrors errors)
    {
        var submitted = ToJobResult(job, applied, position, existingJobs, epochUnixMs, errors, out var error);
        return ToSubmitResult(submitted, error);
    }

    private static SubmitResult ToSubmitResult(SubmitJobResponse? submitted, ApiError? error) => error is null
        ? new SubmitResult { Submitted = submitted }
        : new SubmitResult { Error = error.ToItemError() };

    private static SubmitJobResponse? ToJobResult(
        V1.JobSpec job, AppliedCommand applied, int position, Dictionary<long, KnownJob?> existingJobs,
        long epochUnixMs, NamespaceErrors errors, out ApiError? error)
    {
        var result = applied.Result.Items[position];
        var existing = RefersToExistingJob(result.Code) ? existingJobs[result.RunSeq] : null;
        var id = existing?.Id ?? JobRequestConverter.GetFullJobId(job);
        error = result.Code switch
        {
            ResultCode.BatchNotFound or ResultCode.BatchDone or ResultCode.BatchFull =>
                ApiErrors.FromResultCode(result.Code, job.Batch),
            ResultCode.JobIdReused when job.Batch.Length > 0 => BatchJobIdReused(id),
            ResultCode.NotYourKey or ResultCode.CommandRoleRequired =>
                ApiErrors.FromResultCode(result.Code, job.Unique.Key),
            _ => errors.FromResultCode(result.Code, id, RequestDefaults.QueueOrDefault(job.Queue)),
        };
        if (error is not null)
        {
            return null;
        }

        if (result.Code == ResultCode.Superseded)
        {
            return new SubmitJobResponse { Id = id, Superseded = true, RetrySafe = true, Revision = applied.LogIndex };
        }

        return new SubmitJobResponse
        {
            Id = id.Length > 0 ? id : JobIds.FromSeq(result.RunSeq).ToString(),
            Duplicate = result.Code == ResultCode.Duplicate,
            Existing = result.Code == ResultCode.ReturnedExisting,
            State = (JobState)result.State,
            RetrySafe = job.Id.Length > 0,
            DueAt = Times.FromUnixMs(epochUnixMs + (existing?.DueMs ?? result.DueMs)),
            Revision = applied.LogIndex,
        };
    }

    private sealed record KnownJob(string Id, long DueMs);
}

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
    private const int FollowUpsPerTurn = 500;

    private static readonly Dictionary<long, KnownJob?> NoJobs = [];

    /// <summary>Submits one job for a caller, whose request may have been forwarded by another node.</summary>
    public Task<SubmitJobResponse> SubmitAsync(SubmitJobRequest request, Caller caller, CancellationToken token) =>
        node.Scheduler.RunAsync(() => SubmitOneAsync(request, caller, token));

    private async Task<SubmitJobResponse> SubmitOneAsync(
        SubmitJobRequest request, Caller caller, CancellationToken token)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        var epoch = await node.EpochUnixMsAsync(token);
        var requests = new JobRequests(epoch, caller, space);
        ThrowIf(requests.Read(request.Job, "job", out var spec));
        ThrowIf((await _lookup.RejectionsAsync(space, [spec], token))[0]);
        var restrictions = await AuthorizeBatchesAsync(space, [request.Job.Batch], caller, token);
        var applied = await ProposeAsync(space, requests.Queues, [spec], caller.Text, restrictions);
        var known = await KnownJobsAsync(applied);
        var result = ResultOf(request.Job, applied, 0, known, epoch, node.ErrorsOf(space), out var error);
        ThrowIf(error);
        return result!;
    }

    private async Task<SubmitJobsResponse> SubmitManyAsync(SubmitJobsRequest request, ServerCallContext context)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        RequestDefaults.CheckBytes(request.CalculateSize());
        if (request.Block is { } block)
        {
            BlockRequest.Check(block);
            ThrowIf(request.Jobs.Count > 0 ? InvalidField("jobs", "set either jobs or block, not both.") : null);
            if (await TrySubmitTogetherAsync(space, block, context) is { } response)
            {
                return response;
            }

            request.Jobs.Add(BlockRequest.Split(block));
        }

        RequestDefaults.CheckBlock("jobs", request.Jobs.Count);
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        var requests = new JobRequests(epoch, Caller.Of(context), space);
        var results = new SubmitResult[request.Jobs.Count];
        var (specs, positions) = await (request.Jobs.Sum(JobRequests.FollowUpsOf) > FollowUpsPerTurn
            ? _expensive.TakeAsync(context, () => ValidateAsync(request, requests, results))
            : ValidateAsync(request, requests, results));
        var restrictions = await AuthorizeBatchesAsync(
            space, request.Jobs.Select(static job => job.Batch), Caller.Of(context), context.CancellationToken);
        var rejections = await _lookup.RejectionsAsync(space, specs, context.CancellationToken);
        ThrowIf(rejections.Length > 0 && Array.TrueForAll(rejections, static rejection => rejection is not null)
            ? rejections[0]
            : null);
        if (Array.Exists(rejections, static rejection => rejection is not null))
        {
            var kept = Enumerable.Range(0, specs.Length).ToLookup(i => rejections[i] is null);
            foreach (var i in kept[false])
            {
                results[positions[i]] = new SubmitResult { Error = rejections[i]!.ToItem() };
            }

            specs = [.. kept[true].Select(i => specs[i])];
            positions = [.. kept[true].Select(i => positions[i])];
        }

        if (specs.Length > 0)
        {
            var applied = await ProposeAsync(space, requests.Queues, specs, Caller.Of(context).Text, restrictions);
            var known = await KnownJobsAsync(applied);
            var faults = node.ErrorsOf(space);
            for (var i = 0; i < specs.Length; i++)
            {
                results[positions[i]] = ResultOf(request.Jobs[positions[i]], applied, i, known, epoch, faults);
            }
        }

        return new SubmitJobsResponse { Results = { results } };
    }

    // Returns the valid jobs and their positions in the request, and sets the results of the others.
    private static async Task<(NewJob[] Specs, List<int> Positions)> ValidateAsync(
        SubmitJobsRequest request, JobRequests requests, SubmitResult[] results)
    {
        var (specs, positions, followUps) = (new NewJob[results.Length], new List<int>(results.Length), 0);
        for (var i = 0; i < results.Length; i++)
        {
            if ((followUps += JobRequests.FollowUpsOf(request.Jobs[i])) > FollowUpsPerTurn)
            {
                followUps = 0;
                await Task.Yield();
            }

            if (requests.Read(request.Jobs[i], $"jobs[{i}]", out var spec) is { } error)
            {
                results[i] = new SubmitResult { Error = error.ToItem() };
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
    private async Task<SubmitJobsResponse?> TrySubmitTogetherAsync(
        string space, V1.JobBlock block, ServerCallContext context)
    {
        var (caller, epoch) = (Caller.Of(context), await node.EpochUnixMsAsync(context.CancellationToken));
        var requests = new JobRequests(epoch, caller, space);

        // Check for rejections with the job ID cleared. A job whose ID already exists skips those checks, so a
        // duplicate first job would let the whole block through.
        if (requests.Read(block.Common, "job", out var common) is not null
            || node.Runtime.FailedRequests().Count > 0 || node.IsStoreCorrupt
            || BlockRequest.Read(block, in common, requests) is not { } jobs
            || (await _lookup.RejectionsAsync(space, [common with { Id = default }], context.CancellationToken))[0]
                is not null)
        {
            return null;
        }

        var submit = new SubmitBlock(space, requests.Queues[common.Queue], jobs)
        {
            Restrictions = await AuthorizeBatchesAsync(space, [block.Common.Batch], caller, context.CancellationToken),
        };
        var applied = await ProposeAsync(submit, space, jobs.Count, caller.Text);
        var (answers, faults) = (applied.Result.Items, node.ErrorsOf(space));

        // Return one result for the whole block only if all jobs were created in the same state and kept their relative
        // due times. These can shift if the block was split across log entries.
        if (answers.Index().All(each => each.Item.Code == ResultCode.Done && each.Item.State == answers[0].State
            && each.Item.DueMs == answers[0].DueMs + jobs.DueOffsetAt(each.Index)))
        {
            var first = ResultOf(block.Common, applied, 0, NoJobs, epoch, faults, out _);
            return new SubmitJobsResponse { BlockResult = first };
        }

        var known = await KnownJobsAsync(applied);
        return new SubmitJobsResponse
        {
            Results =
            {
                BlockRequest.Split(block).Select((job, i) => ResultOf(job, applied, i, known, epoch, faults)),
            },
        };
    }

    // Proposes the jobs as a block if possible. Once a log entry has failed to apply, uses a plain list instead, so
    // that only the offending job is rejected.
    private Task<AppliedCommand> ProposeAsync(
        string space, string[] queues, NewJob[] specs, string caller, Restrictions restrictions) => ProposeAsync(
        node.Runtime.FailedRequests().Count == 0 && JobBlockBuilder.TryJoin(specs) is { } block
            ? new SubmitBlock(space, queues[specs[0].Queue], block) { Restrictions = restrictions }
            : new SubmitJobs(space, queues, specs) { Restrictions = restrictions },
        space, specs.Length, caller);

    private async Task<AppliedCommand> ProposeAsync(Command submit, string space, int jobs, string caller)
    {
        using var span = NodeTracing.StartStep("commit")?.SetTag("messaging.batch.message_count", jobs);
        var applied = await node.Runtime.ProposeAsync(caller, submit);
        span?.SetTag("sched.log.index", applied.Index);
        if (applied.Result.Items.Length != jobs)
        {
            ThrowIf(ApiErrors.Of(applied.Result.Code, space));
        }

        return applied;
    }

    // For each duplicate or conflicting submission, reads the existing job for the response. Keyed by sequence number.
    private async ValueTask<Dictionary<long, KnownJob?>> KnownJobsAsync(AppliedCommand applied)
    {
        var answers = applied.Result.Items;
        return !Array.Exists(answers, static result => IsKnown(result.Code))
            ? NoJobs
            : await node.Readers.SelectJobsAsync(
                answers.Where(static result => IsKnown(result.Code)).Select(static result => result.Seq),
                static job => job.Seq > 0 ? new KnownJob(job.FormatId(), job.DueMs) : null);
    }

    private static bool IsKnown(ResultCode code) =>
        code is ResultCode.Duplicate or ResultCode.ReturnedExisting or ResultCode.UniqueConflict;

    private static SubmitResult ResultOf(
        V1.JobSpec job, AppliedCommand applied, int position, Dictionary<long, KnownJob?> knownJobs, long epochUnixMs,
        NamespaceErrors faults)
    {
        var submitted = ResultOf(job, applied, position, knownJobs, epochUnixMs, faults, out var error);
        return error is null
            ? new SubmitResult { Submitted = submitted }
            : new SubmitResult { Error = error.ToItem() };
    }

    private static SubmitJobResponse? ResultOf(
        V1.JobSpec job, AppliedCommand applied, int position, Dictionary<long, KnownJob?> knownJobs, long epochUnixMs,
        NamespaceErrors faults, out ApiError? error)
    {
        var result = applied.Result.Items[position];
        var known = IsKnown(result.Code) ? knownJobs[result.Seq] : null;
        var id = known?.Id ?? JobRequests.IdOf(job);
        error = result.Code switch
        {
            ResultCode.BatchNotFound or ResultCode.BatchDone or ResultCode.BatchFull =>
                ApiErrors.Of(result.Code, job.Batch),
            ResultCode.JobIdReused when job.Batch.Length > 0 => BatchJobIdReused(id),
            ResultCode.NotYourKey or ResultCode.CommandRoleRequired => ApiErrors.Of(result.Code, job.Unique.Key),
            _ => faults.Of(result.Code, id, RequestDefaults.Queue(job.Queue)),
        };
        if (error is not null)
        {
            return null;
        }

        if (result.Code == ResultCode.Superseded)
        {
            return new SubmitJobResponse { Id = id, Superseded = true, RetrySafe = true, Revision = applied.Index };
        }

        return new SubmitJobResponse
        {
            Id = id.Length > 0 ? id : JobIds.FromSeq(result.Seq).ToString(),
            Duplicate = result.Code == ResultCode.Duplicate,
            Existing = result.Code == ResultCode.ReturnedExisting,
            State = (JobState)result.State,
            RetrySafe = job.Id.Length > 0,
            DueAt = Times.FromUnixMs(epochUnixMs + (known?.DueMs ?? result.DueMs)),
            Revision = applied.Index,
        };
    }

    private sealed record KnownJob(string Id, long DueMs);
}

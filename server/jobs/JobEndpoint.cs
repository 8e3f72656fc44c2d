using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Membership;
using Sched.Server.Output;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>Implements the job RPCs. They run on the leader's scheduler.</summary>
internal sealed partial class JobEndpoint(Replica node, OutputReplicator outputs) : JobService.JobServiceBase
{
    private readonly JobLookup _lookup = new(node);
    private readonly JobPages _pages = new(node);
    private readonly JobAuthorizer _guard = new(node);

    // Runs the steps that can take far more time or memory than the size of their request suggests.
    private readonly FairLimiter _expensive = new(callsMax: 2);

    public override Task<SubmitJobResponse> SubmitJob(SubmitJobRequest request, ServerCallContext context) =>
        SubmitAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<SubmitJobsResponse> SubmitJobs(SubmitJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => SubmitManyAsync(request, context));

    public override Task<Job> GetJob(GetJobRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var job = await (request.Wait is null ? GetAsync(request, context) : WaitForJobAsync(request, context));
            if (request.WithChain)
            {
                var messages = new JobMapper(await node.EpochUnixMsAsync(context.CancellationToken), job.Namespace);
                job.Chain = await _expensive.TakeAsync(
                    context, () => new ChainReader(node, _lookup, messages).ReadAsync(request.Id));
            }

            return job;
        });

    public override Task<ListJobsResponse> ListJobs(ListJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ListAsync(request, context));

    public override Task<CountJobsResponse> CountJobs(CountJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => CountAsync(request, context));

    public override Task<CancelJobsResponse> CancelJobs(CancelJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => CancelAsync(request, context));

    private async Task<Job> GetAsync(GetJobRequest request, ServerCallContext context)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        ThrowIf(FieldValidator.Id("id", request.Id));
        var index = await node.Runtime.BarrierAsync(context.CancellationToken);
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        var job = await _lookup.FindAsync(space, request.Id, epoch, context)
            ?? throw ApiErrors.Of(ResultCode.JobNotFound, request.Id)!.ToException();
        job.Revision = index;
        return job;
    }

    public override Task<ListAttemptsResponse> ListAttempts(ListAttemptsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (space, place) =
                (RequestDefaults.Namespace(request.Namespace), RequestDefaults.Place(request.PageToken));
            ThrowIf(FieldValidator.Id("id", request.Id));
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            return await _lookup.ListAttemptsAsync(
                space, request.Id, new FencingToken(place.First), epoch, Caller.Of(context))
                ?? throw ApiErrors.Of(ResultCode.JobNotFound, request.Id)!.ToException();
        });

    private async Task<ListJobsResponse> ListAsync(ListJobsRequest request, ServerCallContext context)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        var (pageSize, place) = (RequestDefaults.PageSize(request.PageSize), RequestDefaults.Place(request.PageToken));
        var index = await node.Runtime.BarrierAsync(context.CancellationToken);
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        var condition = ConditionOf(request.Filter, space, Caller.Of(context));
        await IdPrefixSearch.NarrowAsync(node, condition, epoch);
        var messages = new JobMapper(epoch, space);
        var page = await _pages.ListAsync(condition, place, pageSize, messages, context);
        page.Revision = index;
        return page;
    }

    private async Task<CountJobsResponse> CountAsync(CountJobsRequest request, ServerCallContext context)
    {
        var (space, place) = (RequestDefaults.Namespace(request.Namespace), RequestDefaults.Place(request.PageToken));
        await node.Runtime.BarrierAsync(context.CancellationToken);
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        var condition = ConditionOf(request.Filter, space, Caller.Of(context));
        await IdPrefixSearch.NarrowAsync(node, condition, epoch);
        return await _pages.CountAsync(condition, place, request.WithErrors, epoch, context);
    }

    // Only callers who may read payloads may search them, because a substring search leaks their contents.
    private JobCondition ConditionOf(JobFilter? filter, string space, Caller caller)
    {
        var seesContents = caller.MayOperate(space) && !StaleRead.IsAllowed;
        ThrowIf(seesContents || filter is null or { Payload.Length: 0 }
            ? null
            : AuthErrors.PermissionDenied(caller.Principal, Role.Operate, space));
        return node.Host.Read(engine => JobCondition.Of(filter, space, engine, seesContents));
    }

    private async Task<CancelJobsResponse> CancelAsync(CancelJobsRequest request, ServerCallContext context)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        RequestDefaults.CheckBlock("ids", request.Ids.Count);
        var results = new CancelResult[request.Ids.Count];
        var positions = new List<int>();
        var jobs = new List<JobRef>();
        var caller = Caller.Of(context);
        var (rejections, restrictions) = await _guard.AuthorizeAsync(
            caller, space, request.Ids, runs: false, context.CancellationToken);
        for (var i = 0; i < results.Length; i++)
        {
            if ((FieldValidator.Id($"ids[{i}]", request.Ids[i]) ?? rejections[i]) is { } error)
            {
                results[i] = new CancelResult { Error = error.ToItem() };
                continue;
            }

            positions.Add(i);
            jobs.Add(new JobRef(System.Text.Encoding.UTF8.GetBytes(request.Ids[i])));
        }

        if (jobs.Count > 0)
        {
            var applied = await node.Runtime.ProposeAsync(caller.Text, new CancelJobs(space, [.. jobs], request.Force)
            {
                IsByOwner = caller.IsOwnOnly,
                Restrictions = restrictions,
            });
            ThrowIf(ApiErrors.Of(applied.Result.Code, space));
            for (var i = 0; i < jobs.Count; i++)
            {
                results[positions[i]] = ResultOf(request.Ids[positions[i]], applied.Result.Items[i]);
            }
        }

        return new CancelJobsResponse { Results = { results } };
    }

    private static CancelResult ResultOf(string id, in ItemResult result) =>
        ApiErrors.Of(result.Code, id) is { } error
            ? new CancelResult { Error = error.ToItem() }
            : new CancelResult
            {
                Cancelled = new CancelledJob
                {
                    Id = id,
                    State = (JobState)result.State,
                    Cancelling = result.IsCancelling,
                },
            };
}

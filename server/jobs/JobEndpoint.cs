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
    private readonly JobLookup _jobLookup = new(node);
    private readonly JobSearchRunner _searchRunner = new(node);
    private readonly JobAuthorizer _authorizer = new(node);
    private readonly SubmitReadAhead _submitReadAhead = new(node);

    public override Task<SubmitJobResponse> SubmitJob(SubmitJobRequest request, ServerCallContext context) =>
        SubmitAsCallerAsync(request, Caller.FromContext(context), context.CancellationToken);

    public override Task<SubmitJobsResponse> SubmitJobs(SubmitJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => SubmitManyAsync(request, context));

    public override Task<Job> GetJob(GetJobRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var job = await (request.Wait is null
                ? GetJobWithoutWaitAsync(request, context)
                : WaitForJobAsync(request, context));
            if (request.WithChain)
            {
                var mapper = new JobMapper(await node.GetEpochUnixMsAsync(context.CancellationToken), job.Namespace);
                await Caller.FromContext(context).Seat.EnterScanClassAsync(context.CancellationToken);
                job.Chain = await new ChainReader(node, _jobLookup, mapper).ReadChainAsync(request.Id);
            }

            return job;
        });

    public override Task<ListJobsResponse> ListJobs(ListJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => ListMatchingJobsAsync(request, context));

    public override Task<CountJobsResponse> CountJobs(CountJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => CountMatchingJobsAsync(request, context));

    public override Task<CancelJobsResponse> CancelJobs(CancelJobsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => CancelJobsByIdAsync(request, context));

    private async Task<Job> GetJobWithoutWaitAsync(GetJobRequest request, ServerCallContext context)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        ThrowIf(FieldValidator.ValidateId("id", request.Id));
        var index = await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        var job = await _jobLookup.FindJobAsync(ns, request.Id, epoch, context)
            ?? throw ApiErrors.FromResultCode(ResultCode.JobNotFound, request.Id)!.ToException();
        job.Revision = index;
        await WaitForFollowUpAsync(job, context);
        return job;
    }

    public override Task<ListAttemptsResponse> ListAttempts(ListAttemptsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (ns, cursor) = (
                RequestDefaults.NamespaceOrDefault(request.Namespace),
                RequestDefaults.ParsePageToken(request.PageToken));
            ThrowIf(FieldValidator.ValidateId("id", request.Id));
            await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            return await _jobLookup.ListAttemptsAsync(
                ns, request.Id, new FencingToken(cursor.PrimaryPosition), epoch, Caller.FromContext(context))
                ?? throw ApiErrors.FromResultCode(ResultCode.JobNotFound, request.Id)!.ToException();
        });

    private async Task<ListJobsResponse> ListMatchingJobsAsync(ListJobsRequest request, ServerCallContext context)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        var (pageSize, cursor) = (
            RequestDefaults.PageSizeOrDefault(request.PageSize), RequestDefaults.ParsePageToken(request.PageToken));
        var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        var condition = CreateCondition(request.Filter, ns, Caller.FromContext(context));
        await FamilySearch.NarrowConditionAsync(node, condition, ns);
        var mapper = new JobMapper(epoch, ns);
        var page = await _searchRunner.ListJobsAsync(condition, cursor, pageSize, mapper);
        page.Revision = index;
        return page;
    }

    private async Task<CountJobsResponse> CountMatchingJobsAsync(CountJobsRequest request, ServerCallContext context)
    {
        var (ns, cursor) = (
            RequestDefaults.NamespaceOrDefault(request.Namespace), RequestDefaults.ParsePageToken(request.PageToken));
        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        var condition = CreateCondition(request.Filter, ns, Caller.FromContext(context));
        await FamilySearch.NarrowConditionAsync(node, condition, ns);
        return await _searchRunner.CountJobsAsync(condition, cursor, request.WithErrors, epoch);
    }

    // Only callers who may read payloads may search them, because a substring search leaks their contents.
    private JobCondition CreateCondition(JobFilter? filter, string ns, Caller caller)
    {
        var seesContents = caller.HasOperateRole(ns) && !StaleRead.IsAllowed;
        ThrowIf(seesContents || filter is null or { Payload.Length: 0 }
            ? null
            : AuthErrors.PermissionDenied(caller.Principal, Role.Operate, ns));
        return node.Host.Read(engine => JobCondition.FromFilter(filter, ns, engine, seesContents));
    }

    private async Task<CancelJobsResponse> CancelJobsByIdAsync(CancelJobsRequest request, ServerCallContext context)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        RequestDefaults.ValidateItemCount("ids", request.Ids.Count);
        var results = new CancelResult[request.Ids.Count];
        var positions = new List<int>();
        var jobs = new List<JobRef>();
        var caller = Caller.FromContext(context);
        var (rejections, restrictions) = await _authorizer.AuthorizeJobChangesAsync(
            caller, ns, request.Ids, canRunJobs: false, context.CancellationToken);
        for (var i = 0; i < results.Length; i++)
        {
            if ((FieldValidator.ValidateId($"ids[{i}]", request.Ids[i]) ?? rejections[i]) is { } error)
            {
                results[i] = new CancelResult { Error = error.ToItemError() };
                continue;
            }

            positions.Add(i);
            jobs.Add(new JobRef(System.Text.Encoding.UTF8.GetBytes(request.Ids[i])));
        }

        if (jobs.Count > 0)
        {
            var applied = await node.ProposeAsync(
                caller,
                new CancelJobs(ns, [.. jobs], request.Force)
                {
                    IsByOwner = caller.IsLimitedToOwnJobs,
                    Restrictions = restrictions,
                });
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, ns));
            for (var i = 0; i < jobs.Count; i++)
            {
                results[positions[i]] = ToJobResult(request.Ids[positions[i]], applied.Result.Items[i]);
            }
        }

        return new CancelJobsResponse { Results = { results } };
    }

    private static CancelResult ToJobResult(string id, in ItemResult result) =>
        ApiErrors.FromResultCode(result.Code, id) is { } error
            ? new CancelResult { Error = error.ToItemError() }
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

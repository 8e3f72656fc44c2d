using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Shorthand RPC wrappers for tests.</summary>
internal sealed class Api(CallInvoker invoker)
{
    private readonly JobService.JobServiceClient _jobs = new(invoker);
    private readonly WorkerService.WorkerServiceClient _workers = new(invoker);
    private readonly QueueService.QueueServiceClient _queues = new(invoker);
    private readonly AlertService.AlertServiceClient _alerts = new(invoker);
    private readonly ClusterService.ClusterServiceClient _cluster = new(invoker);
    private readonly ScheduleService.ScheduleServiceClient _schedules = new(invoker);

    private static CallOptions Options => new(cancellationToken: TestContext.Current.CancellationToken);

    public async Task<SubmitJobResponse> SubmitAsync(SubmitJobRequest request) =>
        await _jobs.SubmitJobAsync(request, Options);

    public Task<SubmitJobResponse> SubmitAsync(JobSpec job) => SubmitAsync(new SubmitJobRequest { Job = job });

    public Task<SubmitJobsResponse> SubmitManyAsync(params IEnumerable<JobSpec> jobs) => SubmitManyAsync("", jobs);

    public async Task<SubmitJobsResponse> SubmitManyAsync(string space, params IEnumerable<JobSpec> jobs) =>
        await _jobs.SubmitJobsAsync(new SubmitJobsRequest { Namespace = space, Jobs = { jobs } }, Options);

    public async Task<SubmitJobsResponse> SubmitManyAsync(SubmitJobsRequest request) =>
        await _jobs.SubmitJobsAsync(request, Options);

    public async Task<SubmitJobsResponse> SubmitBlockAsync(JobBlock block, params IEnumerable<JobSpec> jobs) =>
        await _jobs.SubmitJobsAsync(new SubmitJobsRequest { Block = block, Jobs = { jobs } }, Options);

    public async Task<Job> GetAsync(string id) => await _jobs.GetJobAsync(new GetJobRequest { Id = id }, Options);

    public async Task<string> GetOutputAsync(string id, long offset = 0) => (await _jobs.GetOutputAsync(
        new GetOutputRequest { Id = id, Offset = offset }, Options)).Data.ToStringUtf8();

    /// <summary>Sends the first chunk of a handler's output. Returns the length stored by the cluster.</summary>
    public async Task<long> SendOutputAsync(string session, long run, long token, string text)
    {
        var piece = new OutputPiece { JobSeq = run, FencingToken = token, Data = ByteString.CopyFromUtf8(text) };
        var request = new SendOutputRequest { Session = session, Pieces = { piece } };
        return Assert.Single((await _workers.SendOutputAsync(request, Options)).Lengths);
    }

    public async Task<ListJobsResponse> ListAsync(ListJobsRequest request) =>
        await _jobs.ListJobsAsync(request, Options);

    /// <summary>Counts jobs across all pages.</summary>
    public async Task<List<CountJobsResponse>> CountAsync(JobFilter filter, bool withErrors = true)
    {
        var pages = new List<CountJobsResponse>();
        do
        {
            pages.Add(await _jobs.CountJobsAsync(
                new CountJobsRequest
                {
                    Filter = filter,
                    WithErrors = withErrors,
                    PageToken = pages.LastOrDefault()?.NextPageToken ?? "",
                },
                Options));
        }
        while (pages[^1].NextPageToken.Length > 0);

        return pages;
    }

    public async Task<ChangeJobsResponse> DeleteJobsAsync(params string[] ids) =>
        await _jobs.DeleteJobsAsync(new DeleteJobsRequest { Ids = { ids } }, Options);

    public async Task<BulkOperation> ChangeAsync(StartBulkOperationRequest request) =>
        await _jobs.StartBulkOperationAsync(request, Options);

    public async Task<BulkOperation> GetChangeAsync(string id) =>
        await _jobs.GetBulkOperationAsync(new GetBulkOperationRequest { Id = id }, Options);

    public async Task<ListQueuesResponse> ListQueuesAsync() =>
        await _queues.ListQueuesAsync(new ListQueuesRequest(), Options);

    public async Task<ListWorkersResponse> ListWorkersAsync(ListWorkersRequest request) =>
        await _workers.ListWorkersAsync(request, Options);

    public async Task<ListAlertsResponse> ListAlertsAsync() =>
        await _alerts.ListAlertsAsync(new ListAlertsRequest(), Options);

    public async Task<ListAuditResponse> ListAuditAsync(ListAuditRequest request) =>
        await _cluster.ListAuditAsync(request, Options);

    public async Task<DrainWorkerResponse> DrainAsync(string worker) =>
        await _workers.DrainWorkerAsync(new DrainWorkerRequest { Name = worker }, Options);

    public async Task PauseQueueAsync(string queue, string note = "") =>
        await _queues.PauseQueueAsync(new PauseQueueRequest { Name = queue, Note = note }, Options);

    public async Task<CancelJobsResponse> CancelAsync(params string[] ids) =>
        await _jobs.CancelJobsAsync(new CancelJobsRequest { Ids = { ids } }, Options);

    public async Task<ChangeJobsResponse> MoveAsync(string space, string id, string queue) =>
        await _jobs.MoveJobsAsync(new MoveJobsRequest { Namespace = space, Ids = { id }, Queue = queue }, Options);

    /// <summary>
    /// The leader's address as reported by a node that forwarded a read; null if the node is the leader.
    /// </summary>
    public async Task<string?> LearnLeaderAsync()
    {
        using var call = _queues.ListQueuesAsync(new ListQueuesRequest(), Options);
        await call.ResponseAsync;
        return (await call.ResponseHeadersAsync).GetValue("sched-leader");
    }

    public async Task<Cluster> GetClusterAsync() => await _cluster.GetClusterAsync(new GetClusterRequest(), Options);

    public async Task TransferAsync(string member) =>
        await _cluster.TransferLeadershipAsync(new TransferLeadershipRequest { Name = member }, Options);

    /// <summary>
    /// Calls AcceptTime. With a null clock it only reads the cluster's current time; otherwise it confirms the given
    /// time as correct.
    /// </summary>
    public async Task<AcceptTimeResponse> AcceptTimeAsync(Timestamp? clock) =>
        await _cluster.AcceptTimeAsync(new AcceptTimeRequest { Clock = clock }, Options);

    public async Task<string> SkipEntryAsync(long index, bool acceptLoss) => (await _cluster.SkipEntryAsync(
        new SkipEntryRequest { Index = index, AcceptLoss = acceptLoss }, Options)).Loss;

    public async Task RemoveAsync(string member) =>
        await _cluster.RemoveMemberAsync(new RemoveMemberRequest { Name = member }, Options);

    public async Task PutAsync(PutNamespaceRequest request) => await _queues.PutNamespaceAsync(request, Options);

    public async Task<ListNamespacesResponse> ListNamespacesAsync() =>
        await _queues.ListNamespacesAsync(new ListNamespacesRequest(), Options);

    public async Task<GetStatsResponse> GetStatsAsync(GetStatsRequest request) =>
        await _queues.GetStatsAsync(request, Options);

    public async Task<Deletion> DeleteAsync(DeleteQueueRequest request) =>
        await _queues.DeleteQueueAsync(request, Options);

    public async Task<Batch> OpenBatchAsync(OpenBatchRequest request) => await _jobs.OpenBatchAsync(request, Options);

    public async Task<Deletion> DeleteAsync(DeleteNamespaceRequest request) =>
        await _queues.DeleteNamespaceAsync(request, Options);

    public async Task PutAsync(PutQueueRequest request) => await _queues.PutQueueAsync(request, Options);

    public Task<IList<ScheduleResult>> PutManyAsync(params IEnumerable<PutSchedule> schedules) =>
        PutManyAsync("", schedules);

    public async Task<IList<ScheduleResult>> PutManyAsync(string space, IEnumerable<PutSchedule> schedules) =>
        (await _schedules.PutSchedulesAsync(
            new PutSchedulesRequest { Namespace = space, Schedules = { schedules } }, Options)).Results;

    public async Task<ScheduleResult> PutOneAsync(PutSchedule schedule) => Assert.Single(await PutManyAsync(schedule));

    /// <summary>Validates a schedule without saving it.</summary>
    public async Task<ScheduleResult> ValidateAsync(PutSchedule schedule, string space = "") =>
        Assert.Single(await ValidateManyAsync(space, schedule));

    public async Task<IList<ScheduleResult>> ValidateManyAsync(string space, params PutSchedule[] schedules) =>
        (await _schedules.PutSchedulesAsync(
            new PutSchedulesRequest { Namespace = space, Schedules = { schedules }, ValidateOnly = true },
            Options)).Results;

    public async Task<ScheduleResult> PutOneAsync(PutSchedule schedule, string space) =>
        Assert.Single((await _schedules.PutSchedulesAsync(
            new PutSchedulesRequest { Namespace = space, Schedules = { schedule } }, Options)).Results);

    public async Task<SubmitJobResponse> TriggerAsync(string name, string operation) =>
        await _schedules.TriggerScheduleAsync(
            new TriggerScheduleRequest { Name = name, OperationId = operation }, Options);

    public async Task<string> BackfillAsync(
        string name, string operation, DateTime from, DateTime to, int maxConcurrency = 0) =>
        (await _schedules.BackfillScheduleAsync(
            new BackfillScheduleRequest
            {
                Name = name,
                OperationId = operation,
                From = Timestamp.FromDateTime(from),
                To = Timestamp.FromDateTime(to),
                MaxConcurrency = maxConcurrency,
            },
            Options)).Name;

    public async Task<ChangeSchedulesResponse> PauseAsync(string space, string name, string note = "") =>
        await _schedules.PauseSchedulesAsync(
            new ChangeSchedulesRequest { Namespace = space, Names = { name }, Note = note }, Options);

    public async Task<ChangeSchedulesResponse> DeleteAsync(params string[] names) =>
        await _schedules.DeleteSchedulesAsync(new ChangeSchedulesRequest { Names = { names } }, Options);

    public async Task<IList<ScheduleChange>> ListChangesAsync(string name) =>
        (await _schedules.ListScheduleChangesAsync(new ListScheduleChangesRequest { Name = name }, Options)).Changes;

    public async Task<ScheduleResult> RevertAsync(string name, string revision)
    {
        var revert = new RevertSchedule { Name = name, Revision = revision };
        return Assert.Single((await _schedules.RevertSchedulesAsync(
            new RevertSchedulesRequest { Schedules = { revert } }, Options)).Results);
    }

    public async Task<IList<ScheduleResult>> UndoAsync(params string[] changes) =>
        (await _schedules.UndoScheduleChangesAsync(
            new UndoScheduleChangesRequest { Changes = { changes } }, Options)).Results;

    public async Task<TimeZoneData> InstallTimeZoneDataAsync(byte[] data) =>
        await _cluster.InstallTimeZoneDataAsync(
            new InstallTimeZoneDataRequest { Data = ByteString.CopyFrom(data) }, Options);

    public async Task<ListSchedulesResponse> ListSchedulesAsync(string space, string pageToken) =>
        await _schedules.ListSchedulesAsync(
            new ListSchedulesRequest { Namespace = space, PageSize = 1_000, PageToken = pageToken }, Options);

    public async Task<Schedule> GetScheduleAsync(string name) =>
        await _schedules.GetScheduleAsync(new GetScheduleRequest { Name = name }, Options);

    public async Task<ScheduleCheck> CheckAsync(string name, string zone = "") =>
        await _schedules.CheckScheduleAsync(new GetScheduleRequest { Name = name, TimeZone = zone }, Options);

    public AsyncDuplexStreamingCall<WorkerMessage, ServerMessage> Work() => _workers.Work(Options);

    /// <summary>Invokes any method, even one that does not exist.</summary>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class =>
        await invoker.AsyncUnaryCall(method, null, Options, request);
}

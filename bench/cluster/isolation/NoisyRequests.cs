using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using static Sched.ClusterBench.Isolation.NoisyState;

namespace Sched.ClusterBench.Isolation;

/// <summary>
/// The most expensive legal requests for each RPC that a namespace's token may call. Repeating them adds few objects,
/// so a longer run needs no more memory.
/// </summary>
internal sealed class NoisyRequests(NoisyState state)
{
    public const string Namespace = "noisy";

    private const int MaxAcksPerMessage = 4_096;
    private const int AckMessagesPerStream = 8;

    private static readonly ByteString LargestValue = ByteString.CopyFrom(new byte[FieldRanges.Step.ValueLength.Max]);
    private static readonly Duration Hour = Duration.FromTimeSpan(TimeSpan.FromHours(1));
    private static readonly Duration Minute = Duration.FromTimeSpan(TimeSpan.FromMinutes(1));

    /// <summary>The RPCs. Reads come first, and RPCs that remove the objects that the others need come last.</summary>
    public static IReadOnlyList<MethodDescriptor> Methods { get; } =
    [
        .. from method in PublicCalls.All
        let options = RpcOptions.Find(RpcOptions.PathOf(method))!
        where !options.Access.RequiredRole.IsOfCluster()
        orderby options.IsReadOnly descending,
            method.Name.StartsWith("Delete", StringComparison.Ordinal) || method.Name == "UndoScheduleChanges",
            method.Name.StartsWith("Cancel", StringComparison.Ordinal) || method.Name == "DrainWorker"
        select method,
    ];

    public static string[] ListMethodsWithoutRequest()
    {
        var requests = new NoisyRequests(new NoisyState("", "session.1.1", "", []));
        return
        [
            .. Methods.Where(method => requests.Create(method.Name) is not [_, ..] messages
                    || Array.Exists(messages, message => message.Descriptor != method.InputType))
                .Select(static method => method.Name),
        ];
    }

    /// <summary>Returns alternative requests, or the messages of a stream; none for an unknown RPC.</summary>
    public IMessage[] Create(string rpc) => ForJobReads(rpc) ?? ForJobChanges(rpc) ?? ForSchedules(rpc)
        ?? ForQueues(rpc) ?? ForWorkers(rpc) ?? ForCluster(rpc) ?? ForMulticall(rpc) ?? [];

    private static IMessage[]? ForMulticall(string rpc) => rpc != "Multicall" ? null :
    [
        Repeat("GetJob", new GetJobRequest { Id = Dependent }),
        Repeat("GetJob", new GetJobRequest { Id = "job0" }),
        Repeat("GetJob", new GetJobRequest { Id = "absent" }),
        Repeat("CancelJobs", new CancelJobsRequest { Ids = { "absent" } }),
        Repeat("ListJobs", new ListJobsRequest { PageSize = Count }),
        Repeat("PreviewSchedule", new PreviewScheduleRequest { Times = CreateRulePut("rule").Schedule.Times }),
    ];

    private static MulticallRequest Repeat(string rpc, IMessage request)
    {
        var method = RpcOptions.PathOf(Methods.Single(each => each.Name == rpc));
        var call = new MulticallItem { Method = method, Request = request.ToByteString() };
        return new() { Calls = { Enumerable.Repeat(call, (int)FieldRanges.MulticallRequest.CallsLength.Max) } };
    }

    private static IMessage[]? ForJobReads(string rpc) => rpc switch
    {
        "GetJobByUniqueKey" => [new GetJobByUniqueKeyRequest { UniqueKey = "unique" }],
        "GetJob" => [new GetJobRequest { Id = Dependent }, new GetJobRequest { Id = "dependency0", WithChain = true }],
        "WatchJob" => [new WatchJobRequest { Id = Dependent }, new WatchJobRequest { Id = "dependency0" }],
        "ListAttempts" => [new ListAttemptsRequest { Id = "dependency0" }],
        "GetOutput" => [new GetOutputRequest { Id = Dependent }],
        "ListJobs" =>
        [
            new ListJobsRequest { PageSize = Count },
            new ListJobsRequest { Filter = SearchAllPayloads() },
            new ListJobsRequest { PageSize = Count, Filter = new() { Parent = Dependent } },
        ],
        "CountJobs" => [new CountJobsRequest { Filter = SearchAllPayloads(), WithErrors = true }],
        "GetJobTypeStats" => [new GetJobTypeStatsRequest { Window = Duration.FromTimeSpan(TimeSpan.FromDays(7)) }],
        "GetBulkOperation" => [new GetBulkOperationRequest { Id = "bulk" }],
        "ListBulkOperations" => [new ListBulkOperationsRequest()],
        "GetBatch" => [new GetBatchRequest { Name = "batch0" }, new GetBatchRequest { Name = "batch0", Wait = Minute }],
        "WatchBatch" => [new WatchBatchRequest { Name = "batch0" }],
        "ListBatches" => [new ListBatchesRequest { PageSize = Count }],
        _ => null,
    };

    private static IMessage[]? ForJobChanges(string rpc) => rpc switch
    {
        "SubmitJob" => [new SubmitJobRequest { Job = CreateDependent(0) }, new SubmitJobRequest { Job = LargeJob() }],
        "SubmitJobs" =>
        [
            new SubmitJobsRequest { Jobs = { Enumerable.Range(0, Count).Select(CreateDependent) } },
            new SubmitJobsRequest { Jobs = { JobIds.Take(40).Select(static id => CreateLargeJob(id)) } },
            new SubmitJobsRequest { Jobs = { Names("s").Select(static id => new JobSpec { Id = id, Type = "t" }) } },
        ],
        "SetJobByUniqueKey" =>
            [new SetJobByUniqueKeyRequest { UniqueKey = "unique", Job = CreateLargeJob(), Version = 1 }],
        "CancelByUniqueKey" => [new CancelByUniqueKeyRequest { UniqueKey = "unique" }],
        "CancelByUniqueKeys" =>
        [
            new CancelByUniqueKeysRequest
            {
                Cancellations = { Names("u").Select(static key => new UniqueKeyCancellation { UniqueKey = key }) },
            },
        ],
        "CancelJobs" =>
        [
            new CancelJobsRequest { Ids = { JobIds } },
            new CancelJobsRequest { Ids = { Enumerable.Repeat("job0", Count) } },
        ],
        "RequeueJobs" => [new RequeueJobsRequest { Ids = { JobIds } }],
        "RescheduleJobs" =>
        [
            new RescheduleJobsRequest { Ids = { JobIds }, Delay = Hour },
            new RescheduleJobsRequest
            {
                Ids = { JobIds },
                Delay = Hour,
                DueOffsetsMs = { JobIds.Select(static (_, i) => (long)i) },
            },
        ],
        "MoveJobs" => [new MoveJobsRequest { Ids = { JobIds }, Queue = "moved" }],
        "DeleteJobs" => [new DeleteJobsRequest { Ids = { JobIds } }],
        "StartBulkOperation" =>
            [new StartBulkOperationRequest { Id = "bulk", Filter = SearchAllPayloads(), Cancel = new() }],
        "StopBulkOperation" => [new StopBulkOperationRequest { Id = "bulk" }],
        "OpenBatch" =>
            [new OpenBatchRequest { Name = "large", OnSuccess = new() { Type = "t", Payload = LargeJob().Payload } }],
        "CloseBatch" => [new CloseBatchRequest { Name = "batch1" }],
        "CancelBatch" => [new CancelBatchRequest { Name = "batch2" }],
        "AcceptBatch" => [new AcceptBatchRequest { Name = "batch1" }],
        _ => null,
    };

    private IMessage[]? ForSchedules(string rpc) => rpc switch
    {
        "PutSchedules" =>
        [
            new PutSchedulesRequest { Schedules = { Names("rule").Select(CreateRulePut) }, ValidateOnly = true },
            new PutSchedulesRequest { Schedules = { ScheduleNames.Select(CreateMaskedPut) } },
        ],
        "GetSchedule" or "CheckSchedule" => [new GetScheduleRequest { Name = "schedule0" }],
        "PreviewSchedule" => [new PreviewScheduleRequest { Times = CreateRulePut("rule").Schedule.Times }],
        "ListSchedules" => [new ListSchedulesRequest { PageSize = Count, Contains = "absent" }],
        "ListScheduleGroups" => [new ListScheduleGroupsRequest()],
        "GetScheduleHealth" => [new GetScheduleHealthRequest()],
        "GetScheduleTimeline" => [new GetScheduleTimelineRequest()],
        "PauseSchedules" or "ResumeSchedules" or "DeleteSchedules" =>
            [new ChangeSchedulesRequest { Names = { ScheduleNames } }],
        "ListScheduleChanges" => [new ListScheduleChangesRequest { Name = "schedule0", PageSize = Count }],
        "RevertSchedules" => [new RevertSchedulesRequest { Schedules = { ScheduleNames.Zip(state.Changes, Revert) } }],
        "UndoScheduleChanges" => [new UndoScheduleChangesRequest { Changes = { state.Changes } }],
        "TriggerSchedule" => [new TriggerScheduleRequest { Name = "schedule0", OperationId = "trigger" }],
        "BackfillSchedule" =>
        [
            new BackfillScheduleRequest
            {
                Name = "schedule0",
                From = Timestamp.FromDateTimeOffset(TimeProvider.System.GetUtcNow().AddDays(-300)),
                To = Timestamp.FromDateTimeOffset(TimeProvider.System.GetUtcNow().AddDays(-1)),
                OperationId = "backfill",
            },
        ],
        "PutCalendar" =>
            [new PutCalendarRequest { Calendar = new() { Name = Holidays, Weekend = { "SAT" } }, ValidateOnly = true }],
        "GetCalendar" or "DeleteCalendar" => [new CalendarRequest { Name = Holidays }],
        "ListCalendars" => [new ListCalendarsRequest()],
        "ApplyScheduleSet" =>
        [
            new ApplyScheduleSetRequest { Set = "set", ValidateOnly = true },
            new ApplyScheduleSetRequest
            {
                Set = "queues",
                Queues = { Names("declared").Select(static name => new DeclaredQueue { Name = name, Limits = new() }) },
            },
        ],
        _ => null,
    };

    private static IMessage[]? ForQueues(string rpc) => rpc switch
    {
        "ListNamespaces" => [new ListNamespacesRequest()],
        "ListQueues" => [new ListQueuesRequest { PageSize = Count }],
        "GetQueueOrdering" => [new GetQueueOrderingRequest { Name = LargeQueue }],
        "DeclareQueueOrdering" => [new DeclareQueueOrderingRequest { Queues = { Names("ordered").Select(Ordered) } }],
        "PutQueue" => [new PutQueueRequest { Name = LargeQueue, Limits = new() { MaxConcurrencyPerKey = 1 } }],
        "PauseQueue" or "ResumeQueue" => [new PauseQueueRequest { Name = LargeQueue }],
        "PutKeyOverride" =>
            [new PutKeyOverrideRequest { Queue = LargeQueue, Key = "job0", Limits = new() { Weight = 2 } }],
        "DeleteKeyOverride" => [new DeleteKeyOverrideRequest { Queue = LargeQueue, Key = "job0" }],
        "PauseKey" => [new PauseKeyRequest { Queue = LargeQueue, Key = "job0" }],
        "ResumeKey" => [new ResumeKeyRequest { Queue = LargeQueue, Key = "job0" }],
        "GetKey" => [new GetKeyRequest { Queue = LargeQueue, Key = "job0" }],
        "ListKeys" => [new ListKeysRequest { Queue = LargeQueue, PageSize = Count }],
        "DeleteQueue" => [new DeleteQueueRequest { Name = LargeQueue, Force = true, ValidateOnly = true }],
        "GetStats" => [new GetStatsRequest { Period = Hour, PeriodCount = 7 * 24 }],
        "GetKeyBacklog" => [new GetKeyBacklogRequest { Queue = LargeQueue, MaxKeys = 100 }],
        "GetForecast" => [new GetForecastRequest { Minutes = 1_440 }],
        _ => null,
    };

    private IMessage[]? ForWorkers(string rpc) => rpc switch
    {
        "Work" =>
        [
            new WorkerMessage { Hello = new() { Queues = { "idle" }, TtlMs = 3_000 } },
            .. Enumerable.Repeat(CreateStaleAcks(), AckMessagesPerStream),
        ],
        "PollJobs" => [new PollJobsRequest { Queue = PolledQueue, Session = $"{Guid.NewGuid()}", Max = 100 }],
        "AckLease" =>
        [
            new AckLeaseRequest { Lease = state.Lease, Heartbeat = true },
            new AckLeaseRequest { Lease = state.EndedLease, Fail = new string('x', 4_096) },
        ],
        "AckLeases" =>
        [
            Acks(new() { Lease = state.Lease, Heartbeat = true }),
            Acks(new() { Lease = state.EndedLease, Release = true }),
            Acks(new() { Lease = state.EndedLease, RateLimited = new() }),
            Acks(new() { Lease = state.EndedLease, Fail = new string('x', 4_000) }),
        ],
        "SaveState" =>
        [
            new SaveStateRequest
            {
                Lease = state.EndedLease,
                Number = 1,
                State = ByteString.CopyFrom(new byte[4_096]),
                Wait = new() { Jobs = { JobIds.Take(MaxDependencies) } },
            },
        ],
        "SaveStep" =>
        [
            new SaveStepRequest
            {
                Lease = state.EndedLease,
                Number = 1,
                Step = new() { Name = "a", State = StepState.StepFinished, Value = LargestValue },
            },
        ],
        "ListSteps" => [new ListStepsRequest { Lease = state.Lease }],
        "SignalJob" => [new SignalJobRequest { Id = JobIds.First(), Name = "a", Value = LargestValue }],
        "ListAwaited" => [new ListAwaitedRequest { Lease = state.Lease }],
        "RunChildren" =>
        [
            CreateChildrenCheck(
                Enumerable.Range(0, Count).Select(static i => new JobSpec(CreateDependent(i)) { Id = "" })),
            CreateChildrenCheck(Enumerable.Repeat(CreateLargeJob(), 40)),
        ],
        "ListChildOutcomes" => [new ListChildOutcomesRequest { Lease = state.Lease, Name = Group }],
        "ReportCaughtInterruption" => [new ReportCaughtInterruptionRequest { Lease = $"{state.Session}.1.1" }],
        "RenewSession" => [new RenewSessionRequest { Session = state.Session }],
        "SendOutput" => [CreateOutput()],
        "ListWorkers" => [new ListWorkersRequest { PageSize = Count, JobsPerWorker = 100 }],
        "DrainWorker" => [new DrainWorkerRequest { Name = "absent" }],
        _ => null,
    };

    private static IMessage[]? ForCluster(string rpc) => rpc switch
    {
        "ListAlerts" => [new ListAlertsRequest()],
        "SilenceAlert" => [new SilenceAlertRequest { Kind = "QUEUE_WITHOUT_WORKERS", Object = LargeQueue }],
        "PutNotificationChannel" =>
        [
            new PutNotificationChannelRequest
            {
                Channel = new() { Name = "channel", Queue = "alerts", Namespaces = { Namespace } },
            },
        ],
        "ListNotificationChannels" => [new ListNotificationChannelsRequest()],
        "DeleteNotificationChannel" => [new DeleteNotificationChannelRequest { Name = "channel" }],
        "TestNotificationChannel" => [new TestNotificationChannelRequest { Name = "channel" }],
        "GetCluster" => [new GetClusterRequest()],
        "GetTimeZoneData" => [new GetTimeZoneDataRequest()],
        "ListAudit" => [new ListAuditRequest { Namespace = Namespace, PageSize = Count }],
        "GetCurrentToken" => [new GetCurrentTokenRequest()],
        "CreateLogin" => [new CreateLoginRequest { Hash = ByteString.CopyFrom(new byte[32]) }],
        "Logout" => [new LogoutRequest()],
        _ => null,
    };

    private static JobFilter SearchAllPayloads() => new() { Payload = "absent" };

    private static JobSpec LargeJob() => CreateLargeJob("job0");

    private static JobSpec CreateDependent(int number) => new()
    {
        Id = $"waiting{number}",
        Type = "t",
        After = new() { Jobs = { JobIds.Skip(number % 10 * MaxDependencies).Take(MaxDependencies) } },
    };

    // The schedule has 40,000 fire times.
    private static PutSchedule CreateRulePut(string name) => new()
    {
        Schedule = new()
        {
            Name = name,
            Job = new() { Type = "t" },
            Times = new()
            {
                Rrule = { Names("DTSTART:20270101T0", 4).Select(static at => $"{at}0000;FREQ=DAILY;COUNT=10000") },
            },
        },
    };

    private static PutSchedule CreateMaskedPut(string name) => new()
    {
        Schedule = new() { Name = name, Runbook = "https://example.org" },
        UpdateMask = new() { Paths = { "runbook" } },
    };

    private static RevertSchedule Revert(string name, string change) => new() { Name = name, Revision = change };

    private static AckLeasesRequest Acks(AckLeaseRequest ack) =>
        new() { Acks = { Enumerable.Repeat(ack, (int)FieldRanges.AckLeasesRequest.AcksLength.Max) } };

    private static OrderedQueue Ordered(string name) => new() { Name = name, Ordering = Ordering.Block };

    // The sequence numbers are those of the large jobs, or close to them.
    private static WorkerMessage CreateStaleAcks() => new()
    {
        Ack = new()
        {
            Items =
            {
                Enumerable.Range(0, MaxAcksPerMessage).Select(static i =>
                    new AckItem { JobSeq = 1 + (i % Count), FencingToken = 1L << 40, Kind = AckKind.AckSuccess }),
            },
        },
    };

    // Creating the children would end the lease, and a repeated request would then cost nothing.
    private RunChildrenRequest CreateChildrenCheck(IEnumerable<JobSpec> children) =>
        new() { Lease = state.Lease, Name = "new", Count = Count, Jobs = { children }, ValidateOnly = true };

    private SendOutputRequest CreateOutput()
    {
        const int PieceBytes = 16 * 1_024;
        var lease = state.Lease.Split('.');
        var pieces = Enumerable.Range(0, 200).Select(i => new OutputPiece
        {
            FencingToken = long.Parse(lease[1], CultureInfo.InvariantCulture),
            JobSeq = long.Parse(lease[2], CultureInfo.InvariantCulture),
            Offset = i * PieceBytes,
            Data = ByteString.CopyFrom(new byte[PieceBytes]),
        });
        return new SendOutputRequest { Session = state.Session, Pieces = { pieces } };
    }
}

using Google.Protobuf;
using Grpc.Core;
using Sched.Server.Health;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Output;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Requests;
using Sched.Testing;
using Sched.Tests.Simulation.Leader;
using Sched.Tests.Simulator.Network;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Simulation.Alerts;

/// <summary>Tests what the leader of three nodes accepts as the members run out of memory.</summary>
public sealed class MemoryMonitorTests : IDisposable
{
    private const string Full = "MEMORY_FULL";
    private const string OldBlock = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f1800";
    private const string NewBlock = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f2800";
    private const int Down = -1;

    private readonly FaultFreeLeader _leader;
    private readonly NodeStatus _status;
    private readonly PeerTable _peers;
    private readonly MemoryMonitor _monitor;
    private readonly JobEndpoint _jobs;
    private readonly List<string> _transferees = [];
    private int _percent;

    public MemoryMonitorTests()
    {
        var store = new MemoryStore();
        _leader = new FaultFreeLeader(ownStore: store);
        (_, _status, var node, _peers) = AlertingCluster.NewNode(_leader, store, ["n1", "n2", "n3"]);
        _jobs = new JobEndpoint(node, new OutputReplicator(localStore: null, _peers, _leader.Time));
        var pressure = new MemoryPressure(() => new MemoryUsage(_percent, 100), static () => { }, _leader.Time);
        _monitor = new MemoryMonitor(node, _status, _peers, pressure, (name, _) =>
        {
            _transferees.Add(name);
            return Task.CompletedTask;
        });
    }

    public void Dispose()
    {
        _peers.Dispose();
        _leader.Dispose();
    }

    [Theory]
    [InlineData(84, 84, 84, null, "")]
    [InlineData(50, 90, 50, null, "")]
    [InlineData(50, Down, 50, null, "")]
    [InlineData(50, 90, 90, Full, "")]
    [InlineData(50, 90, Down, Full, "")]
    [InlineData(90, 90, 50, Full, "")]
    [InlineData(90, 80, 80, Full, "")]
    [InlineData(90, 70, 80, Full, "n2")]
    [InlineData(90, 75, 50, Full, "n3")]
    public void Submissions_need_free_memory_on_the_leader_and_a_majority(
        int own, int second, int third, string? reason, string transferees)
    {
        Use(own, second, third);
        Use(own, second, third);
        Assert.Equal(reason, ReasonOf(() => Submit("new")));
        Assert.Equal(own >= 80, _status.Alerts.IsFiring(NodeAlerts.MemoryLow));
        Assert.Equal(transferees, string.Join(' ', _transferees));

        Use(50, 50, 50);
        Assert.Null(ReasonOf(() => Submit("new")));
        Assert.Empty(_status.Alerts.FiringAlerts);
    }

    [Fact]
    public void New_jobs_blocks_and_batches_are_rejected_but_repeated_requests_are_not()
    {
        Submit("old");
        Call(_jobs.OpenBatch, new OpenBatchRequest { Name = "old" });
        Call(_jobs.SubmitJobs, Block(OldBlock));
        Use(90, 90, 90);

        Assert.True(Submit("old").Duplicate);
        var results = Call(_jobs.SubmitJobs, new SubmitJobsRequest { Jobs = { Job("old"), Job("new") } }).Results;
        Assert.Equal((true, Full), (results[0].Submitted.Duplicate, results[1].Error.Reason));
        Assert.Equal(Full, ReasonOf(() => Call(_jobs.SubmitJobs, Block(NewBlock))));
        Assert.Equal(
            [true, true], Call(_jobs.SubmitJobs, Block(OldBlock)).Results.Select(static it => it.Submitted?.Duplicate));

        Assert.Null(ReasonOf(() => Call(_jobs.OpenBatch, new OpenBatchRequest { Name = "old" })));
        Assert.Equal(Full, ReasonOf(() => Call(_jobs.OpenBatch, new OpenBatchRequest { Name = "new" })));
        Assert.Equal(Full, ReasonOf(() => Submit(new JobSpec { Id = "1", Type = "t", Batch = "old" })));
    }

    [Fact]
    public void Acks_cancellations_and_follow_ups_continue_while_memory_is_full()
    {
        Submit("unwanted");
        Submit(new JobSpec { Id = "first", Type = "t", Queue = "q", OnSuccess = Job("") });
        Use(90, 90, 90);

        Call(_jobs.CancelJobs, new CancelJobsRequest { Ids = { "unwanted" } });
        FixedDurationWorker worker = null!;
        _leader.Run(async () => worker = await _leader.OpenAsync("default", "q", 1, 0, TimeSpan.FromMilliseconds(1)));
        _leader.Rest(TimeSpan.FromSeconds(1));

        Assert.Equal(JobState.Cancelled, Call(_jobs.GetJob, new GetJobRequest { Id = "unwanted" }).State);
        Assert.Equal(JobState.Succeeded, Call(_jobs.GetJob, new GetJobRequest { Id = "first" }).State);
        Assert.Equal(2, worker.Started.Count);
        Assert.Equal(Full, ReasonOf(() => Submit("new")));
    }

    [Fact]
    public void While_memory_is_full_only_a_cancel_that_would_just_add_a_version_is_rejected()
    {
        Call(_jobs.SetJobByUniqueKey, new SetJobByUniqueKeyRequest { UniqueKey = "held", Job = Job("a") });
        Cancel("known", 1);
        Use(90, 90, 90);

        Assert.Equal("a", Assert.Single(Cancel("held", 1).Jobs).Id);
        Assert.False(Cancel("known", 2).Superseded);
        Assert.Empty(Cancel("new", 0).Jobs);
        Assert.Equal(Full, ReasonOf(() => Cancel("new", 1)));

        CancelByUniqueKeyResponse Cancel(string key, long version) =>
            Call(_jobs.CancelByUniqueKey, new CancelByUniqueKeyRequest { UniqueKey = key, Version = version });
    }

    private static JobSpec Job(string id) => new() { Id = id, Type = "t", Queue = "q" };

    private static SubmitJobsRequest Block(string id) => new()
    {
        Block = new JobBlock { Common = Job(id), Lengths = { 1, 1 }, Payloads = ByteString.CopyFrom(1, 2) },
    };

    private static string? ReasonOf(Action call) =>
        Record.Exception(call) is { } error ? ErrorTrailer.Read(Assert.IsType<RpcException>(error))!.Reason : null;

    // Sets the usage of each member, in percent.
    private void Use(int own, params int[] others)
    {
        _percent = own;
        _leader.Rest(TimeSpan.FromSeconds(10));
        foreach (var (link, percent) in _peers.PeerLinks.Zip(others).Where(static pair => pair.Second != Down))
        {
            link.RecordReport(
                new NodeReport { MemoryBytes = percent, MemoryLimitBytes = 100, IsMemoryFull = percent >= 85 });
        }

        _leader.Run(() =>
        {
            _monitor.CheckMemory(CancellationToken.None);
            return Task.CompletedTask;
        });
    }

    private SubmitJobResponse Submit(string id) => Submit(Job(id));

    private SubmitJobResponse Submit(JobSpec job) => Call(_jobs.SubmitJob, new SubmitJobRequest { Job = job });

    private TResponse Call<TRequest, TResponse>(
        Func<TRequest, ServerCallContext, Task<TResponse>> method, TRequest request)
    {
        var context = new VirtualCallContext("", "test", isPeer: false, [], CancellationToken.None);
        context.GetHttpContext().Features.Set(new Caller(Principal.Administrator, "test"));
        TResponse response = default!;
        _leader.Run(async () => response = await method(request, context));
        return response;
    }
}

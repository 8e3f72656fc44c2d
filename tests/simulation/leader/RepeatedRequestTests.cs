using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Health;
using Sched.Server.Jobs;
using Sched.Server.Output;
using Sched.Server.Peers;
using Sched.Server.Requests;
using Sched.Testing;
using Sched.Tests.Simulation.Alerts;
using Sched.Tests.Simulator.Network;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>The leader rejects a repeated request that the nodes would fail to apply.</summary>
public sealed class RepeatedRequestTests : IDisposable
{
    private const string Namespace = JobEngine.DefaultNamespace;
    private const string FirstId = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f1800";

    private readonly MemoryStore _store = new();
    private readonly FaultFreeLeader _leader;
    private readonly NodeAlerts _alerts;
    private readonly PeerTable _peers;
    private readonly JobEndpoint _jobs;

    public RepeatedRequestTests()
    {
        _leader = new FaultFreeLeader(ownStore: _store);
        (_, var status, var node, _peers) = AlertingCluster.NewNode(_leader, _store, ["n1"]);
        _alerts = status.Alerts;
        _jobs = new JobEndpoint(node, new OutputReplicator(localStore: null, _peers, _leader.Time));
    }

    public void Dispose()
    {
        _peers.Dispose();
        _leader.Dispose();
    }

    [Fact]
    public async Task A_finished_job_whose_block_record_is_lost_is_rejected_once_the_alert_fires()
    {
        var id = new JobRef(Encoding.UTF8.GetBytes(FirstId));
        SubmitBlockOf(64);
        _leader.Run(() => _leader.Runtime.ProposeAsync("test", new CancelJobs(Namespace, [id], Force: false)));
        var key = _leader.Read(engine =>
            JobIds.ComputeIdKey(engine.HashKey, RequestDefaults.GetNamespaceId(engine, Namespace), id.Id.Span));
        var name = await _store.ReadNameAsync(key);
        _store.Put(name with { ContentHash = 0, IsContentHashMissing = true });
        _alerts.ReportCorruption(new CorruptRecordException());

        var reasons = SubmitBlockOf(64);

        Assert.Equal("RECORD_CORRUPT", reasons[0]);
        Assert.All(reasons[1..], static reason => Assert.Null(reason));
    }

    [Theory]
    [InlineData(0, 64)]
    [InlineData(256, 256)]
    public void Exactly_the_jobs_of_a_skipped_block_are_rejected(int start, int count)
    {
        var blocks = new List<SubmitBlock>();
        _leader.Applied += applied => blocks.AddRange(applied.Entry.Commands.OfType<SubmitBlock>());
        SubmitBlockOf(600);
        var block = Assert.Single(blocks);
        var skipped = block with { Jobs = block.Jobs.Slice(start, count) };
        _leader.Runtime.FailedRequestHashes = () => [RequestFingerprint.Compute(skipped)];

        var reasons = SubmitBlockOf(600);

        Assert.Equal(
            Enumerable.Range(start, count), Enumerable.Range(0, 600).Where(i => reasons[i] == "REQUEST_SKIPPED"));
    }

    [Fact]
    public void A_skipped_change_is_rejected_although_it_was_authorized_again_later()
    {
        var skipped = new CancelJobs(Namespace, [new JobRef("order-17"u8.ToArray())], Force: false)
        {
            Restrictions = new Restrictions { MaxAuthorizedSeq = 1 },
        };
        var retry = skipped with { Restrictions = new Restrictions { MaxAuthorizedSeq = 2 } };
        _leader.Runtime.FailedRequestHashes = () => [RequestFingerprint.Compute(skipped)];

        Assert.Throws<RequestSkippedException>(
            () => _leader.Run(async () => await _leader.Runtime.ProposeAsync("test", retry)));
    }

    // Returns the reason of each job's error. The result is empty if the block was accepted as a whole.
    private string?[] SubmitBlockOf(int jobs)
    {
        var block = new V1.JobBlock
        {
            Common = new V1.JobSpec { Id = FirstId, Type = "t" },
            Lengths = { new int[jobs] },
        };
        var context = new VirtualCallContext("", "test", isPeer: false, [], CancellationToken.None);
        context.GetHttpContext().Features.Set(new Caller(Principal.Administrator, "test"));
        V1.SubmitJobsResponse response = null!;
        _leader.Run(async () => response = await _jobs.SubmitJobs(new V1.SubmitJobsRequest { Block = block }, context));
        return [.. response.Results.Select(static result => result.Error?.Reason)];
    }
}

using Google.Protobuf;
using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Output;
using Sched.Server.Requests;
using Sched.Testing;
using Sched.Tests.Simulation.Alerts;
using Sched.Tests.Simulator.Network;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>A job over a quota either writes nothing, or its namespace's account is charged for the write.</summary>
public sealed class RejectedWriteTests
{
    private const string Namespace = "full";
    private const int PayloadBytes = 50_000;

    [Theory]
    [InlineData("{}", 0)]
    [InlineData("{ 'batch': 'b' }", PayloadBytes)]
    [InlineData("{ 'after': { 'jobs': [ 'first' ] } }", PayloadBytes)]
    [InlineData("{ 'unique': { 'key': 'k', 'version': 1, 'onConflict': 'LATEST' } }", PayloadBytes)]
    public void A_job_over_the_quota_is_charged_if_only_the_engine_can_reject_it(string fields, int bytes)
    {
        var store = new MemoryStore();
        using var leader = new FaultFreeLeader(ownStore: store);
        var (_, _, node, peers) = AlertingCluster.NewNode(leader, store, ["n1"]);
        using var peersToDispose = peers;
        var jobs = new JobEndpoint(node, new OutputReplicator(localStore: null, peers, leader.Time));
        var context = new VirtualCallContext("", "test", isPeer: false, [], CancellationToken.None);
        context.GetHttpContext().Features.Set(new Caller(Principal.Administrator, "test"));
        var quota = new PutNamespace(Namespace, CreateQueues: true) { Limits = new NamespaceLimits { Jobs = 1 } };
        leader.Run(() => leader.Runtime.ProposeAsync("test", quota));
        leader.Run(() => jobs.OpenBatch(new() { Namespace = Namespace, Name = "b" }, context));
        Assert.Null(Submit(new V1.JobSpec { Id = "first", Type = "t" }));
        var job = V1.JobSpec.Parser.ParseJson(fields.Replace('\'', '"'));
        (job.Id, job.Type, job.Payload) = ("second", "t", ByteString.CopyFrom(new byte[PayloadBytes]));
        var before = leader.Runtime.CountRecentBytes(Namespace);

        Assert.Equal("QUOTA_EXCEEDED", Submit(job));

        Assert.InRange(leader.Runtime.CountRecentBytes(Namespace) - before, bytes, bytes * 1.01);
        Assert.Equal(0, leader.Runtime.CountRecentBytes(JobEngine.DefaultNamespace));

        string? Submit(V1.JobSpec spec)
        {
            var (request, response) = (new V1.SubmitJobsRequest { Namespace = Namespace }, new V1.SubmitJobsResponse());
            request.Jobs.Add(spec);
            leader.Run(async () => response = await jobs.SubmitJobs(request, context));
            return response.Results[0].Error?.Reason;
        }
    }
}

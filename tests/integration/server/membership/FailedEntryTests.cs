using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Tests how a real cluster and its clients behave when a log entry cannot be applied.</summary>
public sealed class FailedEntryTests
{
    private const string Poison = "poison";

    [Theory]
    [Trait("Category", "Heavy")]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_request_that_fails_on_all_nodes_is_rejected_and_the_cluster_continues(int size)
    {
        await using var cluster = await PoisonedCluster.StartAsync(size, static _ => true);
        await cluster.TakeAsync("before");

        var rejection = await cluster.SubmitAsync("bad", Poison);

        Assert.Equal((StatusCode.FailedPrecondition, "REQUEST_SKIPPED"), (rejection?.Code, rejection?.Reason));
        await cluster.TakeAsync("after");
        await cluster.AgreeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Scheduled")]
    public async Task A_node_that_alone_fails_an_entry_installs_a_peers_checkpoint(bool isLeader)
    {
        await using var cluster = await PoisonedCluster.StartAsync(3, static node => node.Name == "n1");
        await cluster.TakeAsync("before");
        await cluster.LeadAsync(isLeader ? "n1" : "n2");

        await cluster.TakeAsync("bad", Poison);

        await cluster.TakeAsync("after");
        await cluster.AgreeAsync();
        await cluster.Nodes[0].Process.LogsAsync(LogEvent.CheckpointInstalled);
    }

    // The leader itself proposes bulk operation steps, so it must stop retrying a step that fails to apply.
    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_bulk_operation_that_fails_on_all_nodes_is_stopped_and_the_cluster_continues()
    {
        await using var cluster = await PoisonedCluster.StartAsync(3, static _ => true);
        await cluster.TakeAsync("good");
        await cluster.TakeAsync("bad", "poisoned-end");

        await cluster.CancelAllAsync("all");

        await Eventually.HoldsAsync(() => cluster.HasStoppedAsync("all"), "the change is stopped");
        await cluster.TakeAsync("later");
        await cluster.AgreeAsync();
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task If_the_leaders_own_command_fails_only_reads_work_until_another_build_runs()
    {
        await using var cluster = await PoisonedCluster.StartAsync(3, static _ => true);
        await cluster.TakeAsync("before");
        await cluster.PutScheduleAsync("bad", "poisoned-run");

        await cluster.StandsStillAsync("the state is corrupt", known: "before");

        cluster.Mend();

        await cluster.TakeAsync("after");
        await cluster.AgreeAsync();
        Assert.Equal("bad", (await cluster.Nodes[0].Api.GetScheduleAsync("bad")).Spec.Name);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task An_entry_that_failed_once_is_retried_and_not_skipped()
    {
        await using var cluster = await PoisonedCluster.StartAsync(3, static _ => true, isOnce: true);
        await cluster.TakeAsync("before");

        await cluster.PutScheduleAsync("bad", "poisoned-run");

        await Eventually.Holds(
            () => cluster.Nodes.All(static node => node.Process.HasLogged(LogEvent.FailedEntryCleared)),
            "all nodes have got past the entry on which they had failed");
        await cluster.TakeAsync("after");
        await cluster.AgreeAsync();
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_second_failed_request_stops_the_cluster_until_an_operator_skips_it()
    {
        await using var cluster = await PoisonedCluster.StartAsync(3, static _ => true);
        await cluster.TakeAsync("before");
        Assert.Equal("REQUEST_SKIPPED", (await cluster.SubmitAsync("bad", Poison))?.Reason);
        await cluster.PutScheduleAsync("worse", Poison);
        var index = await cluster.StandsStillAsync("the second to fail within ten minutes", known: "before");

        var elsewhere = await Rejection.OfAsync(cluster.SkipAsync(index + 1, acceptLoss: true));
        var loss = await cluster.SkipAsync(index, acceptLoss: false);

        Assert.Equal("INVALID_FIELD", elsewhere.Reason);
        MessageAssert.Has(loss, $"{index}", "PutSchedules", "127.0.0.1");
        await cluster.StandsStillAsync("the second to fail within ten minutes", known: "before");

        await cluster.SkipAsync(index, acceptLoss: true);

        await cluster.TakeAsync("after");
        await cluster.AgreeAsync();
    }
}

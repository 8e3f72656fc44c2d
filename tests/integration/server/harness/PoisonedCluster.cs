using System.Globalization;
using Grpc.Core;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// A cluster whose engines fail on jobs of type <c>poison</c>. Nodes that exit are restarted, as a service manager
/// would.
/// </summary>
internal sealed class PoisonedCluster : IAsyncDisposable
{
    private readonly ScheddCluster _cluster;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<string> _taken = [];
    private Task[] _keepers = [];

    private PoisonedCluster(int size) => _cluster = new ScheddCluster(size);

    public ScheddNode[] Nodes => _cluster.Nodes;

    /// <summary>Starts a cluster.</summary>
    /// <param name="size">Number of nodes.</param>
    /// <param name="isPoisoned">Selects the nodes whose engines fail.</param>
    /// <param name="isOnce">Whether each of these engines fails only once.</param>
    public static async Task<PoisonedCluster> StartAsync(
        int size, Func<ScheddNode, bool> isPoisoned, bool isOnce = false)
    {
        var cluster = new PoisonedCluster(size);
        foreach (var node in cluster.Nodes.Where(isPoisoned))
        {
            node.InjectFault(
                "SCHED_TEST_POISON", isOnce ? cluster._cluster.PathOf($"{node.Name}-has-failed") : "always");
        }

        await cluster._cluster.BootstrapAsync();
        cluster._keepers = [.. cluster.Nodes.Select(cluster.KeepAsync)];
        return cluster;
    }

    public Task<ScheddNode> LeaderAsync() => _cluster.LeaderAsync();

    public Task LeadAsync(string name) => _cluster.LeadAsync(name);

    /// <summary>
    /// Submits a job and asserts that it is accepted. The job must still exist at the end of the test.
    /// </summary>
    public async Task TakeAsync(string id, string type = "t")
    {
        Assert.Null(await SubmitAsync(id, type));
        _taken.Add(id);
    }

    /// <summary>
    /// Submits a job, retrying until the result is final. Returns null if it was accepted, otherwise the rejection.
    /// </summary>
    public async Task<Rejection?> SubmitAsync(string id, string type)
    {
        Rejection? rejection = null;
        var next = 0;
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    await Nodes[next++ % Nodes.Length].Api.SubmitAsync(new JobSpec { Id = id, Type = type });
                    return true;
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
                {
                    return false;
                }
                catch (RpcException e)
                {
                    rejection = Rejection.Of(e);
                    return true;
                }
            },
            $"there is an answer for {id}; the nodes said:\n{string.Join('\n', Nodes.Select(it => it.Process.Text))}");
        return rejection;
    }

    /// <summary>Creates a schedule. Its runs are proposed by the leader, not by a client.</summary>
    public async Task PutScheduleAsync(string name, string type)
    {
        var schedule = new ScheduleSpec
        {
            Name = name,
            Times = new ScheduleTimes { Every = { "1h" } },
            Job = new JobSpec { Type = type },
        };
        try
        {
            await (await LeaderAsync()).Api.PutOneAsync(new PutSchedule { Schedule = schedule });
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            // The leader exited before responding.
        }
    }

    /// <summary>Cancels all waiting jobs with one bulk operation.</summary>
    public async Task CancelAllAsync(string id)
    {
        var request = new StartBulkOperationRequest
        {
            Id = id,
            Cancel = new BulkCancel(),
            Filter = new JobFilter { States = { JobState.Scheduled, JobState.Ready } },
        };
        try
        {
            await (await LeaderAsync()).Api.ChangeAsync(request);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            // The leader exited before responding.
        }
    }

    /// <summary>Whether a bulk operation was stopped. Returns false while nodes restart.</summary>
    public async Task<bool> HasStoppedAsync(string id)
    {
        try
        {
            return (await Nodes[0].Api.GetChangeAsync(id)).State == BulkState.BulkStopped;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            return false;
        }
    }

    /// <summary>Restarts all nodes without the injected fault.</summary>
    public void Mend()
    {
        Array.ForEach(Nodes, static node => node.KillWithout(Checkout.HooksVariable));
    }

    /// <summary>
    /// Waits until every node is up and rejects submits with the given reason, but still serves reads of the given job.
    /// Returns the index of the log entry that could not be applied.
    /// </summary>
    public async Task<long> StandsStillAsync(string reason, string known)
    {
        var index = 0L;
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    foreach (var node in Nodes)
                    {
                        var rejection = await Rejection.OfAsync(
                            node.Api.SubmitAsync(new JobSpec { Id = "rejected", Type = "t" }));
                        Assert.Equal("APPLY_FAILED", rejection.Reason);
                        Assert.Contains(reason, rejection.Message, StringComparison.Ordinal);
                        Assert.True(await node.HasAsync(known));
                        index = long.Parse(rejection.Facts["index"], CultureInfo.InvariantCulture);
                    }

                    return true;
                }
                catch (Exception e) when (e is RpcException or Xunit.Sdk.XunitException)
                {
                    return false;
                }
            },
            $"all nodes say '{reason}'");
        return index;
    }

    /// <summary>Skips an entry, retrying while the cluster elects a leader.</summary>
    public async Task<string> SkipAsync(long index, bool acceptLoss)
    {
        var loss = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    loss = await Nodes[0].Api.SkipEntryAsync(index, acceptLoss);
                    return true;
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
                {
                    return false;
                }
            },
            "a leader skips the entry");
        return loss;
    }

    /// <summary>Checks that all nodes reach the same state, and that no accepted job is lost.</summary>
    public async Task AgreeAsync()
    {
        var leader = await LeaderAsync();
        await Eventually.HoldsAsync(
            async () =>
            {
                var members = (await leader.Api.GetClusterAsync()).Members;
                return members.Select(member => member.Digest).Distinct().Count() == 1
                    && members.All(member => member.IsReachable
                        && member.Alerts.All(static alert => alert.Kind == "NODE_RESTARTING"));
            },
            "all nodes have the same state, and no alert except for their restarts");
        foreach (var id in _taken)
        {
            Assert.True(await leader.HasAsync(id), $"{id} is gone");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_keepers);
        _cluster.Dispose();
        _stopping.Dispose();
    }

    private async Task KeepAsync(ScheddNode node)
    {
        try
        {
            while (true)
            {
                await node.Process.ExitAsync(_stopping.Token);
                node.Start(_cluster.Members);
            }
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }
}

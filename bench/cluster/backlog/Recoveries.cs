using Sched.JepsenStyle.Cluster;

namespace Sched.ClusterBench.Backlog;

/// <summary>What the backlog benchmark does to a cluster. Each method returns when the cluster has recovered.</summary>
internal sealed class Recoveries(LocalCluster cluster, CancellationToken cancellation)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public Task RestartAsync(LocalNode node)
    {
        cluster.Restart(node);
        return CatchUpAsync(node);
    }

    public async Task ReplaceAsync(LocalNode node)
    {
        await DeleteAsync(node);
        cluster.Restart(node);
        using var client = cluster.NewClient();
        await client.RemoveMemberAsync(node.Name);
        await cluster.AddMemberAsync(node, cancellation);
        await CatchUpAsync(node);
    }

    /// <summary>Returns when every node uses its new store.</summary>
    public async Task RewriteStoresAsync()
    {
        using var client = cluster.NewClient();
        var request = await client.Cluster().RewriteStoresAsync(new(), cancellationToken: cancellation);
        while (!(await client.ReadClusterAsync(cancellation)).Members.All(member =>
            member.AppliedIndex >= request.Revision
            && member.StoreRewrite is V1.StoreRewrite.Unspecified or V1.StoreRewrite.Finishing))
        {
            await Task.Delay(PollInterval, cancellation);
        }
    }

    /// <summary>Kills a node, and deletes its data.</summary>
    public async Task DeleteAsync(LocalNode node)
    {
        await node.KillAsync();
        await Task.Run(() => Directory.Delete(node.Directory, recursive: true), cancellation);
    }

    // A node has caught up when it has applied what was committed at the previous poll. The load never stops, so the
    // last report of a killed node is never enough.
    private async Task CatchUpAsync(LocalNode node)
    {
        using var client = cluster.NewClient();
        var committed = long.MaxValue;
        while (true)
        {
            await cluster.FindLeaderAsync(cancellation);
            var members = (await client.ReadClusterAsync(cancellation)).Members;
            if (members.Any(member => member.Name == node.Name && member.AppliedIndex >= committed))
            {
                return;
            }

            committed = members.Max(static member => member.CommitIndex);
            await Task.Delay(PollInterval, cancellation);
        }
    }
}

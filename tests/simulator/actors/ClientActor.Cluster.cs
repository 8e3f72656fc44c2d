using Sched.Sdk;

namespace Sched.Tests.Simulator.Actors;

/// <content>Membership changes by an operator, who retries each command until it succeeds.</content>
internal sealed partial class ClientActor
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private V1.ClusterService.ClusterServiceClient Cluster => new(_client.Invoker);
    private V1.QueueService.QueueServiceClient Queues => new(_client.Invoker);

    public void Do(Func<Task> work) => _world.Run(_process, work);

    public async Task ReplaceAsync(int node)
    {
        await RemoveAsync(node);
        await AddAsync(node);
    }

    public Task AddAsync(int node)
    {
        var address = SchedNode.AddressOf(node);
        var request = new V1.AddMemberRequest
        {
            Name = address.Name,
            RaftAddress = $"{address.RaftEndPoint}",
            PeerAddress = $"{address.PeerEndPoint}",
        };
        return UntilDoneAsync(() => V1.LongRunningOperation.FinishAsync(
            () => Cluster.AddMemberAsync(request), time: _process.Clock));
    }

    public Task RemoveAsync(int node) => UntilDoneAsync(async () =>
    {
        try
        {
            await Cluster.RemoveMemberAsync(new() { Name = SchedNode.AddressOf(node).Name });
        }
        catch (SchedException error) when (error.Code == ErrorCode.NotFound)
        {
            // An earlier request succeeded, but its response was lost.
        }
    });

    private async Task UntilDoneAsync(Func<Task> attempt)
    {
        var time = _process.Clock;
        while (true)
        {
            try
            {
                await attempt();
                return;
            }
            catch (SchedException error)
            {
                _world.Tell($"the operator must wait: {error.Message}");
                await Task.Delay(Pause, time);
            }
        }
    }
}

using System.Globalization;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Xunit;
using WorkerClient = Sched.V1.WorkerService.WorkerServiceClient;

namespace Sched.Tests.Integration.Server;

/// <summary>A long import that saves its cursor, while its workers and the leader are stopped and killed.</summary>
[Trait("Category", "Scheduled")]
public sealed class ResumedImportTests
{
    private const int Rows = 50_000;
    private const int RowsPerSave = 100;
    private const int SavesPerDeployment = 20;

    private readonly List<(int Received, int Expected)> _starts = [];
    private int _imported;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_cursor_survives_deployments_a_lost_worker_and_killed_leaders()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        string[] endpoints = [.. cluster.Nodes.Select(static node => $"http://{node.Address}")];
        using var client = new SchedClient(new() { Endpoints = endpoints, Timeout = TimeSpan.FromMinutes(1) });
        await client.SubmitAsync(new JobRequest { Id = "import", Type = "import" }, Stop);
        var lostLease = await SaveAndDisappearAsync(await cluster.LeaderAsync());

        for (var deployment = 0; deployment < 10; deployment++)
        {
            var killsLeader = deployment % 4 == 1;
            await RunWorkerAsync(endpoints, SavesPerDeployment, async () =>
            {
                var leader = await cluster.LeaderAsync();
                var stale = await Rejection.OfAsync(SaveAsync(leader, lostLease, number: 2, cursor: 0));
                Assert.Equal("LEASE_LOST", stale.Reason);
                if (killsLeader)
                {
                    leader.Process.Kill();
                    leader.Start(cluster.Members);
                }
            });

            // Otherwise, the next kill could leave the cluster without a majority for longer than a lease lasts.
            await Task.WhenAll(cluster.Nodes.Select(static node => node.ServesAsync()));
        }

        await RunWorkerAsync(endpoints, Rows, static () => Task.CompletedTask);

        var job = await client.WaitAsync("import", cancellationToken: Stop);
        Assert.Equal((JobState.Succeeded, Rows, 11), (job.State, _imported, _starts.Count));
        Assert.All(_starts, static start => Assert.Equal(start.Expected, start.Received));

        // Only the lost worker can have used an attempt.
        Assert.InRange(job.Attempts, 1, 2);
    }

    // To the cluster, a worker that stops renewing its session is the same as a killed or suspended process.
    private async Task<string> SaveAndDisappearAsync(ScheddNode node)
    {
        var poll = new V1.PollJobsRequest
        {
            Queue = "default",
            SessionTtl = TimeSpan.FromSeconds(10).ToDuration(),
            Capabilities = { "saved_state" },
        };
        var response = await new WorkerClient(node.Invoker).PollJobsAsync(poll, cancellationToken: Stop);
        var lease = Assert.Single(response.Jobs).Lease;
        _imported = RowsPerSave;
        await SaveAsync(node, lease, number: 1, _imported);
        return lease;
    }

    // Runs a worker, and stops it after the given number of saves or at the end of the import.
    private async Task RunWorkerAsync(string[] endpoints, int maxSaves, Func<Task> disturb)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var disturbing = Task.CompletedTask;
        var worker = new JobWorker(new() { Endpoints = endpoints, Queues = ["default"] }, async (job, stop) =>
        {
            var cursor = int.Parse(job.SavedState.Span, CultureInfo.InvariantCulture);
            _starts.Add((cursor, _imported));
            await Task.WhenAny(disturbing = disturb());
            for (var saves = 1; cursor < Rows; saves++)
            {
                _imported = cursor += RowsPerSave;
                await job.SaveStateAsync(ToState(cursor), "import", stop);
                if (saves == maxSaves)
                {
                    await stopping.CancelAsync();
                }
            }

            await stopping.CancelAsync();
            return JobResult.Success();
        });
        await worker.RunAsync(stopping.Token);
        await disturbing;
    }

    private static Task<V1.SaveStateResponse> SaveAsync(ScheddNode node, string lease, int number, int cursor) =>
        new WorkerClient(node.Invoker).SaveStateAsync(
            new() { Lease = lease, Number = number, State = ByteString.CopyFrom(ToState(cursor)) },
            cancellationToken: Stop).ResponseAsync;

    private static byte[] ToState(int cursor) => Encoding.UTF8.GetBytes(cursor.ToString(CultureInfo.InvariantCulture));
}

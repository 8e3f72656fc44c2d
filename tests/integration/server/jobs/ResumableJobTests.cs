using System.Globalization;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Xunit;
using WorkerClient = Sched.V1.WorkerService.WorkerServiceClient;

namespace Sched.Tests.Integration.Server;

/// <summary>Saved state and children, with real nodes and the .NET worker.</summary>
[Collection(nameof(OneNode))]
public sealed class ResumableJobTests(OneNode fixture)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string[] Endpoints => [$"http://{fixture.Node.Address}"];

    [Fact]
    public async Task Four_parents_on_four_slots_each_wait_for_100_children()
    {
        const string Queue = "resume-parents";
        using var client = new SchedClient(new() { Endpoints = Endpoints });
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        string[] parents = [.. Enumerable.Range(0, 4).Select(static i => $"{Queue}-{i}")];
        await client.SubmitManyAsync(
            [.. parents.Select(static id => new JobRequest { Id = id, Type = "parent", Queue = Queue })], Stop);
        var worker = new JobWorker(new() { Endpoints = Endpoints, Queues = [Queue], Slots = 4 }, async (job, stop) =>
            job.Type == "parent" ? await RunParentAsync(job, stop) : JobResult.Success(job.Payload.Span));

        var working = worker.RunAsync(stopping.Token);
        var finished = await Task.WhenAll(parents.Select(id => client.WaitAsync(id, cancellationToken: Stop)));
        await stopping.CancelAsync();
        await working;

        Assert.All(finished, static job => Assert.Equal(
            (JobState.Succeeded, 1, "4950"), (job.State, job.Attempts, Encoding.UTF8.GetString(job.Result.Span))));
    }

    [Fact]
    public async Task Only_a_capable_worker_resumes_a_job_and_the_earlier_lease_cannot_save()
    {
        const string Queue = "resume-fenced";
        var workers = new WorkerClient(fixture.Node.Invoker);
        async Task<IList<V1.LeasedJob>> PollAsync(TimeSpan wait, params string[] capabilities) =>
            (await workers.PollJobsAsync(
                new() { Queue = Queue, Wait = wait.ToDuration(), Capabilities = { capabilities } },
                cancellationToken: Stop)).Jobs;
        Task<V1.SaveStateResponse> SaveAsync(V1.LeasedJob job, int number, string state) => workers.SaveStateAsync(
            new() { Lease = job.Lease, Number = number, State = ByteString.CopyFromUtf8(state) },
            cancellationToken: Stop).ResponseAsync;
        await fixture.Node.Api.SubmitAsync(new V1.JobSpec { Id = Queue, Type = "t", Queue = Queue });
        var first = Assert.Single(await PollAsync(TimeSpan.FromSeconds(20), "saved_state"));
        await SaveAsync(first, 1, "17");
        await workers.AckLeaseAsync(new() { Lease = first.Lease, Release = true }, cancellationToken: Stop);

        Assert.Empty(await PollAsync(TimeSpan.FromSeconds(1)));
        var second = Assert.Single(await PollAsync(TimeSpan.FromSeconds(20), "saved_state"));
        await SaveAsync(second, 1, "18");
        var stale = await Rejection.OfAsync(SaveAsync(first, 2, "stale"));

        Assert.Equal((1, "17", "LEASE_LOST"), (second.Attempt, second.SavedState.ToStringUtf8(), stale.Reason));
        Assert.Equal("18", (await fixture.Node.Api.GetAsync(Queue)).SavedState.ToStringUtf8());
    }

    private static async Task<JobResult> RunParentAsync(JobContext job, CancellationToken stop)
    {
        var children = Enumerable.Range(0, 100)
            .Select(static i => new JobRequest { Type = "child", Payload = Encoding.UTF8.GetBytes($"{i}") });
        var sum = (await job.RunChildrenAsync<int>("numbers", children, stop)).Sum();
        return JobResult.Success(Encoding.UTF8.GetBytes(sum.ToString(CultureInfo.InvariantCulture)));
    }
}

using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>The follow-up that a read of a finished job names can be read at once.</summary>
[Collection(nameof(OneNode))]
public sealed class FollowUpReadTests(OneNode shared)
{
    // The leader needs several log entries to submit this many follow-ups, and the last job's is in the last entry.
    private const int JobCount = 640;

    private readonly Api _api = shared.Node.Api;

    [Theory]
    [InlineData("get")]
    [InlineData("wait")]
    [InlineData("watch")]
    [InlineData("key")]
    public async Task A_follow_up_exists_when_its_id_is_returned(string read)
    {
        var queue = $"followed-{read}";
        await _api.SubmitManyAsync(Enumerable.Range(1, JobCount).Select(i => new JobSpec
        {
            Id = $"{queue}-{i}",
            Type = "t",
            Queue = queue,
            Unique = new UniqueKey { Key = $"{queue}-{i}" },
            OnSuccess = new JobSpec { Type = "next", Delay = Duration.FromTimeSpan(TimeSpan.FromDays(1)) },
        }));
        await FinishTogetherAsync(queue);

        var last = await ReadAsync(read, $"{queue}-{JobCount}");

        Assert.Equal("next", (await _api.GetAsync(last.FollowedBy)).Spec.Type);
    }

    private async Task FinishTogetherAsync(string queue)
    {
        using var worker = await TestWorker.OpenAsync(shared.Node, new Hello { Queues = { queue }, Worker = "w" });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = JobCount } });
        Assert.Empty(await worker.AckAsync(await worker.PrepareAcksAsync(JobCount, AckKind.AckSuccess)));
    }

    private async Task<Job> ReadAsync(string read, string id)
    {
        var jobs = new JobService.JobServiceClient(shared.Node.Invoker);
        var options = new CallOptions(cancellationToken: TestContext.Current.CancellationToken);
        if (read == "watch")
        {
            using var watch = jobs.WatchJob(new WatchJobRequest { Id = id }, options);
            Assert.True(await watch.ResponseStream.MoveNext());
            return watch.ResponseStream.Current;
        }

        return await (read == "key"
            ? jobs.GetJobByUniqueKeyAsync(new() { UniqueKey = id, IncludeFinished = true }, options)
            : jobs.GetJobAsync(new() { Id = id, Wait = read == "wait" ? new() { Seconds = 30 } : null }, options));
    }
}

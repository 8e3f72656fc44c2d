using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Requests;
using Sched.Testing;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A poll redelivers the leases that its worker does not list, but never more than fit in a message.</summary>
public sealed class PollRedeliveryTests : IAsyncDisposable
{
    private const int MaxJobsPerPoll = 100;

    private readonly string _session = $"{Guid.NewGuid()}";
    private readonly TestNode _node = new(
        new TestClock(new DateTimeOffset(2026, 3, 24, 20, 0, 0, TimeSpan.Zero)), NullLoggerFactory.Instance);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData(10)]
    [InlineData(65_000)]
    public async Task One_poll_redelivers_all_jobs_of_a_lost_response(int payloadBytes)
    {
        await SubmitAsync(MaxJobsPerPoll, payloadBytes);
        var lost = await PollAsync([]);

        var repeated = await PollAsync([]);

        Assert.InRange(lost.Jobs.Count, 2, MaxJobsPerPoll);
        Assert.Empty(lost.Jobs.Select(static job => job.Lease).Except(repeated.Jobs.Select(static job => job.Lease)));
    }

    [Theory]
    [InlineData(250, 10)]
    [InlineData(90, 65_000)]
    public async Task The_leases_of_a_large_session_are_redelivered_in_parts(int count, int payloadBytes)
    {
        await SubmitAsync(count, payloadBytes);
        var leases = await CollectAsync(count);

        var redelivered = await CollectAsync(count);

        Assert.Equal(leases.Order(StringComparer.Ordinal), redelivered.Order(StringComparer.Ordinal));
    }

    private async Task SubmitAsync(int count, int payloadBytes)
    {
        await _node.WhenAsync(static engine => engine.IsBootstrapped);
        var job = new JobSpec { Type = "t", Payload = ByteString.CopyFrom(new byte[payloadBytes]) };
        foreach (var jobs in Enumerable.Repeat(job, count).Chunk(50))
        {
            await new JobService.JobServiceClient(_node.Connect())
                .SubmitJobsAsync(new() { Jobs = { jobs } }, cancellationToken: Stop);
        }
    }

    // Polls like a worker that starts without jobs and finishes none.
    private async Task<List<string>> CollectAsync(int count)
    {
        var held = new List<string>();
        while (held.Count < count)
        {
            var response = await PollAsync(held);
            Assert.InRange(response.Jobs.Count, 1, MaxJobsPerPoll);
            Assert.InRange(response.CalculateSize(), 1, FieldValidator.MaxMessageBytes);
            held.AddRange(response.Jobs.Select(static job => job.Lease));
        }

        return held;
    }

    private async Task<PollJobsResponse> PollAsync(List<string> held) =>
        await new WorkerService.WorkerServiceClient(_node.Connect()).PollJobsAsync(
            new() { Queue = "default", Session = _session, Max = MaxJobsPerPoll, HeldLeases = { held } },
            deadline: DateTime.UtcNow.AddSeconds(30), cancellationToken: Stop);
}

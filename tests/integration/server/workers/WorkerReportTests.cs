using Google.Protobuf;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Limits on worker messages. Each error identifies the field.</summary>
[Collection(nameof(OneNode))]
public sealed class WorkerReportTests(OneNode shared)
{
    private readonly ScheddNode _node = shared.Node;

    /// <summary>Columns: field, text expected in the error, and the message to reject.</summary>
    public static TheoryData<string, string, WorkerMessage> BeyondBounds => new()
    {
        { "ack.count", "256", Ack(new AckBlock { Count = 300, Succeeded = Bytes(38) }) },
        { "ack.items", "4096", Ack(TooMany.Select(_ => new AckItem())) },
        { "ack.items.kind", "not recognized", Ack([new AckItem { FencingToken = 1 }]) },
        {
            "ack.items.delay_ms", "7d",
            Ack([new AckItem { Kind = AckKind.AckSnooze, DelayMs = long.MaxValue }])
        },
        { "started.tokens", "4096", new WorkerMessage { Started = new Started { Tokens = { TooMany } } } },
        {
            "release.items", "4096",
            new WorkerMessage { Release = new Release { Items = { TooMany.Select(_ => new ReleaseItem()) } } }
        },
        { "progress.percent", "100", new WorkerMessage { Progress = new Progress { Percent = 101 } } },
        { "progress.note", "256", new WorkerMessage { Progress = new Progress { Note = new string('n', 257) } } },
    };

    private static IEnumerable<long> TooMany => Enumerable.Range(1, 4_097).Select(i => (long)i);

    [Theory]
    [MemberData(nameof(BeyondBounds))]
    public async Task An_oversized_report_closes_the_stream(string field, string words, WorkerMessage report)
    {
        using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "reports" } });

        await worker.SendAsync(report);

        var rejection = await worker.EndAsync();
        Assert.Equal(("INVALID_FIELD", field), (rejection?.Reason, rejection?.Field));
        MessageAssert.Has(rejection!.Message, words);
    }

    [Fact]
    public async Task An_oversized_error_message_is_truncated()
    {
        using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "cut" } });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        await _node.Api.SubmitAsync(new JobSpec { Id = "cut-1", Type = "t", Queue = "cut" });
        var leases = await worker.LeasesAsync();
        var item = new AckItem
        {
            JobSeq = leases.Leases[0].JobSeq,
            FencingToken = TestWorker.TokenOf(leases, 0),
            Kind = AckKind.AckFail,
            Error = new string('e', 100_000),
        };

        Assert.Empty(await worker.AckAsync(new AckBlock { Items = { item } }));

        var job = await _node.Api.GetAsync("cut-1");
        Assert.Equal((JobState.Dead, new string('e', 5_120)), (job.State, job.Error));
    }

    private static WorkerMessage Ack(AckBlock ack) => new() { Ack = ack };

    private static WorkerMessage Ack(IEnumerable<AckItem> items) => Ack(new AckBlock { Items = { items } });

    private static ByteString Bytes(int count) => ByteString.CopyFrom(new byte[count]);
}

using Google.Protobuf;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Workers that send out-of-range values, are too slow, or never read.</summary>
[Collection(nameof(OneNode))]
public sealed class WorkerLimitTests(OneNode shared)
{
    private const int ShortestTtlMs = 3_000;
    private const int LongestTtlMs = 60_000;

    private readonly ScheddNode _node = shared.Node;

    public static TheoryData<string, Credit> AbsurdCredits => new()
    {
        { "credit.slots", new Credit { Slots = -1 } },
        { "credit.slots", new Credit { Slots = 4_097 } },
        { "credit.slots", new Credit { Slots = int.MaxValue, Prefetch = int.MaxValue } },
        { "credit.prefetch", new Credit { Slots = 1, Prefetch = -1 } },
        { "credit.prefetch", new Credit { Slots = 96, Prefetch = 4_001 } },
        { "credit.bytes", new Credit { Slots = 1, Bytes = -1 } },
        { "credit.bytes", new Credit { Slots = 1, Bytes = long.MaxValue } },
    };

    public static TheoryData<string, Hello> AbsurdHellos => new()
    {
        { "hello.queues", new Hello() },
        { "hello.queues", new Hello { Queues = { Enumerable.Range(0, 17).Select(i => $"q{i}") } } },
        { "hello.queues", new Hello { Queues = { "" } } },
        { "hello.ttl_ms", new Hello { Queues = { "q" }, TtlMs = 2_999 } },
        { "hello.ttl_ms", new Hello { Queues = { "q" }, TtlMs = 60_001 } },
        { "hello.worker", new Hello { Queues = { "q" }, Worker = new string('w', 129) } },
        { "hello.namespace", new Hello { Queues = { "q" }, Namespace = "a/b" } },
        {
            "hello.held_tokens",
            new Hello { Queues = { "q" }, HeldTokens = { Enumerable.Range(1, 4_097).Select(i => (long)i) } }
        },
    };

    [Theory]
    [MemberData(nameof(AbsurdCredits))]
    public async Task Out_of_range_credit_is_rejected_with_its_bounds(string field, Credit credit)
    {
        using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "windows" } });

        await worker.SendAsync(new WorkerMessage { Credit = credit });

        var rejection = await worker.EndAsync();
        Assert.Equal(("INVALID_FIELD", field), (rejection?.Reason, rejection?.Field));
        Assert.True(
            MessageData.Numbers(rejection!.Message).Length >= 2, $"The bounds are missing: {rejection.Message}");
    }

    [Theory]
    [MemberData(nameof(AbsurdHellos))]
    public async Task An_out_of_range_hello_is_rejected(string field, Hello hello)
    {
        using var worker = TestWorker.Open(_node);

        await worker.SendAsync(new WorkerMessage { Hello = hello });

        await AssertEndsAsync(worker, "INVALID_FIELD", field, field);
    }

    [Fact]
    public async Task Other_streams_continue_when_the_node_closes_one()
    {
        for (var round = 0; round < 10; round++)
        {
            using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "parting" } });
            await worker.SendAsync(new WorkerMessage { Goodbye = new Goodbye() });
            Assert.Null(await worker.EndAsync());

            // Send enough concurrent submits that one of them reuses the slot that the closed worker stream had on this
            // HTTP/2 connection.
            var submits = Enumerable.Range(0, 16).Select(i => SubmitAsync("parting", $"parting-{round}-{i}"));
            await Task.WhenAll(submits);
        }
    }

    [Fact]
    public async Task The_largest_allowed_values_are_accepted()
    {
        using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "most" } });
        await worker.SendAsync(new WorkerMessage
        {
            Credit = new Credit { Slots = 96, Prefetch = 4_000, Bytes = 64 << 20 },
        });

        await SubmitAsync("most", "most-1");

        Assert.Single((await worker.LeasesAsync()).Leases);
    }

    [Fact]
    public async Task A_hello_must_be_sent_first_and_only_once()
    {
        using var rude = TestWorker.Open(_node);
        await rude.SendAsync(new WorkerMessage { KeepAlive = new KeepAlive() });
        await AssertEndsAsync(rude, "INVALID_FIELD", "kind", "must be a hello");

        using var twice = await TestWorker.OpenAsync(_node, new Hello { Queues = { "hello" } });
        await twice.SendAsync(new WorkerMessage { Hello = new Hello { Queues = { "hello" } } });
        await AssertEndsAsync(twice, "INVALID_FIELD", "kind", "second hello");
    }

    [Fact]
    public async Task A_hello_with_an_unknown_queue_or_namespace_is_rejected()
    {
        await shared.CreateClosedNamespaceAsync();
        using var closed = TestWorker.Open(_node);
        await closed.SendAsync(new WorkerMessage { Hello = new Hello { Namespace = "closed", Queues = { "none" } } });
        await AssertEndsAsync(closed, "QUEUE_NOT_FOUND", null, "'none'");

        using var nowhere = TestWorker.Open(_node);
        await nowhere.SendAsync(new WorkerMessage { Hello = new Hello { Namespace = "gone", Queues = { "q" } } });
        await AssertEndsAsync(nowhere, "NAMESPACE_NOT_FOUND", null, "'gone'");
    }

    [Fact]
    public async Task An_ack_with_a_stale_fencing_token_is_rejected_and_counted()
    {
        var before = await LostAsync();
        using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "old" } });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        await SubmitAsync("old", "old-1");
        var first = await worker.LeasesAsync();
        await worker.SendAsync(new WorkerMessage
        {
            Release = new Release
            {
                Items =
                    {
                        new ReleaseItem
                        {
                            JobSeq = first.Leases[0].JobSeq,
                            FencingToken = TestWorker.TokenOf(first, 0),
                        },
                    },
            },
        });
        var second = await worker.LeasesAsync();

        var late = Assert.Single(await worker.AckAsync(first, AckKind.AckSuccess));
        Assert.Equal(("LEASE_LOST", TestWorker.TokenOf(first, 0)), (late.Reason, late.FencingToken));
        Assert.Empty(await worker.AckAsync(second, AckKind.AckSuccess));
        var other = Assert.Single(await worker.AckAsync(second, AckKind.AckFail));
        Assert.Equal("ALREADY_ACKED", other.Reason);
        Assert.Equal(before + 1, await LostAsync());
    }

    [Fact]
    public async Task An_oversized_message_closes_the_stream()
    {
        using var worker = await TestWorker.OpenAsync(_node, new Hello { Queues = { "large" } });
        var item = new AckItem { JobSeq = 1, FencingToken = 1, Kind = AckKind.AckSuccess, Result = Bytes(6 << 20) };

        // The server may reject the message before it has read all of it.
        await worker.TrySendAsync(new WorkerMessage { Ack = new AckBlock { Items = { item } } });

        await AssertEndsAsync(worker, "MESSAGE_TOO_LARGE", null, "5242880");
    }

    // The three checks run concurrently, because each waits for a server timeout.
    [Fact]
    public Task Unresponsive_streams_are_closed_and_their_leases_released() => Task.WhenAll(
        A_stream_without_a_hello_ends(),
        A_half_closed_stream_returns_its_leases(),
        A_worker_that_never_reads_is_dropped());

    private async Task A_stream_without_a_hello_ends()
    {
        using var silent = TestWorker.Open(_node);
        await silent.HeadersAsync();
        await AssertEndsAsync(silent, "OVERLOADED", null, "5 s");
    }

    private async Task A_half_closed_stream_returns_its_leases()
    {
        await SubmitAsync("half", "half-1");
        using var worker = await TestWorker.OpenAsync(
            _node, new Hello { Queues = { "half" }, TtlMs = ShortestTtlMs });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        await worker.LeasesAsync();

        await worker.HalfCloseAsync();

        // The worker has half-closed the stream, so it gets no leases. Its session stays open for a reconnect.
        Assert.Null(await worker.EndAsync());
        await AssertLeasedAgainAsync("half", "half-1");
    }

    // This worker keeps its session alive and requests as many leases as possible, but never reads.
    private async Task A_worker_that_never_reads_is_dropped()
    {
        // The jobs come first, because submitting them can take longer than the session's TTL.
        for (var i = 0; i < 4; i++)
        {
            await _node.Api.SubmitManyAsync(Enumerable.Range(0, 50).Select(
                j => new JobSpec { Id = $"deaf-{i}-{j}", Type = "t", Queue = "deaf", Payload = Bytes(64 << 10) }));
        }

        using var worker = TestWorker.Open(_node);
        await worker.SendAsync(new WorkerMessage
        {
            Hello = new Hello { Queues = { "deaf" }, TtlMs = ShortestTtlMs, Worker = "deaf" },
        });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 4_000, Bytes = 64 << 20 } });
        await Eventually.HoldsAsync(
            async () => !await worker.TryKeepAliveAsync(), "the stream of the worker that does not read is dropped");
        await _node.Process.LogsAsync(LogEvent.WorkerStreamDropped, "3000 ms");

        // The worker was not given all jobs, so its own may come after the others.
        using var next = await TestWorker.OpenAsync(_node, new Hello { Queues = { "deaf" }, TtlMs = LongestTtlMs });
        await next.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 200, Bytes = 64 << 20 } });
        var ids = new List<string>();
        while (ids.Count < 200)
        {
            ids.AddRange((await next.LeasesAsync()).Leases.Select(static lease => lease.Id));
        }

        Assert.Equal(200, ids.Distinct().Count());
    }

    private static ByteString Bytes(int count) => ByteString.CopyFrom(new byte[count]);

    private static async Task AssertEndsAsync(TestWorker worker, string reason, string? field, string words)
    {
        var rejection = await worker.EndAsync();

        Assert.Equal(reason, rejection?.Reason);
        MessageAssert.Has(rejection!.Message, words);
        if (field is not null)
        {
            Assert.Equal(field, rejection.Field);
        }
    }

    private async Task AssertLeasedAgainAsync(string queue, string id)
    {
        using var next = await TestWorker.OpenAsync(_node, new Hello { Queues = { queue } });
        await next.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 1 } });
        Assert.Equal(id, (await next.LeasesAsync()).Leases[0].Id);
    }

    private Task<SubmitJobResponse> SubmitAsync(string queue, string id) =>
        _node.Api.SubmitAsync(new JobSpec { Id = id, Type = "t", Queue = queue });

    private async Task<long> LostAsync() =>
        (await _node.Api.GetClusterAsync()).Members.Sum(member => member.LostLeases);
}

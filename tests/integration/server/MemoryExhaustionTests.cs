using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Text;
using Google.Protobuf;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// Runs memory exhaustion attacks against a node with a capped heap. Each attack would need several times that heap, so
/// the node crashes unless one of its limits stops the attack.
/// </summary>
public sealed class MemoryExhaustionTests
{
    private const string MaxHeapBytes = "0x18000000";

    // The memory that a node may still use after an attack, in bytes. It is high because Kestrel keeps the buffers in a
    // pool and releases only 5% of them every ten seconds.
    private const int BytesAfter = 256 << 20;

    private const int HalfBytes = 4 << 20;
    private const int FrameBytes = 16 * 1024;

    // The stream IDs that a client opens on a connection.
    private static readonly int[] Streams = [.. Enumerable.Range(0, 125).Select(static i => (2 * i) + 1)];
    private static readonly int[] AllStreams = [.. Enumerable.Range(0, 1_000).Select(static i => (2 * i) + 1)];

    private static readonly byte[] Hello = new WorkerMessage
    {
        Hello = new Hello { Queues = { "q" }, TtlMs = 60_000 },
    }.ToByteArray();

    [Theory]
    [Trait("Category", "Heavy")]
    [InlineData("ClusterService/Backup")]
    [InlineData("PeerService/ReadFile")]
    public Task Partial_requests_to_streaming_RPCs_do_not_exhaust_memory(string method) => OutlastsAsync(
        connections: 2, client => SendHalvesAsync(client, method, hello: null));

    [Fact]
    public Task Partial_worker_messages_do_not_exhaust_memory() => OutlastsAsync(
        connections: 2, static client => SendHalvesAsync(client, "WorkerService/Work", Hello));

    // Each hello takes all the namespace's seats, so the streams wait for their turn and are not read meanwhile.
    [Fact]
    [Trait("Category", "Heavy")]
    public Task Data_on_waiting_worker_streams_does_not_exhaust_memory()
    {
        var hello = WorkerMessage.Parser.ParseFrom(Hello);
        hello.Hello.HeldTokens.AddRange(Enumerable.Range(1, 900).Select(static i => (long)i));
        return OutlastsAsync(connections: 300, async client =>
        {
            await client.CallAsync(1, "WorkerService/Work");
            await client.SendAsync(1, hello.ToByteArray());
            await client.WriteAsync(RawHttp2.Data, 0, 1, [0, 0, 0x4F, 0, 0]);
            for (var sent = 0; sent < 2_000_000; sent += FrameBytes)
            {
                await client.WriteAsync(RawHttp2.Data, 0, 1, new byte[FrameBytes]);
            }
        });
    }

    // Each request is about 5 KB. Its jobs need 9 MB if they are valid, and 80 MB with 2,000 retry delays.
    [Theory]
    [Trait("Category", "Heavy")]
    [InlineData(16)]
    [InlineData(2_000)]
    public Task Blocks_that_are_expanded_do_not_exhaust_memory(int delays) =>
        OutlastsAsync(connections: 1, async client =>
    {
        var pairs = Enumerable.Range(0, delays > 16 ? 0 : 32).ToDictionary(static i => $"k{i}", static _ => "v");
        var delay = new Google.Protobuf.WellKnownTypes.Duration { Seconds = delays > 16 ? 0 : 1 };
        var block = new JobBlock
        {
            Common = new JobSpec
            {
                Id = "0197f1b2-3c4d-75b1-8a6b-7c8d9e0f1800",
                Type = "t",
                Headers = { pairs },
                Labels = { pairs },
                Retry = new RetryPolicy { Delays = { Enumerable.Repeat(delay, delays) } },
            },
            Lengths = { new int[1_000] },
            Keys = { Enumerable.Range(0, delays > 16 ? 0 : 1_000).Select(static i => i == 0 ? "k" : "\u0001") },
        };
        await client.CloseWindowsAsync();
        foreach (var stream in Streams)
        {
            await client.CallAsync(stream, "JobService/SubmitJobs");
            await client.SendAsync(stream, new SubmitJobsRequest { Block = block }.ToByteArray(), isLast: true);
        }

        foreach (var _ in Streams)
        {
            await client.ReadAsync(RawHttp2.Headers);
        }
    });

    [Fact]
    [Trait("Category", "Scheduled")]
    public Task Requests_with_only_headers_do_not_exhaust_memory() =>
        OutlastsAsync(connections: 60, static async client =>
    {
        foreach (var stream in AllStreams)
        {
            await client.CallAsync(stream, "JobService/SubmitJob");
        }
    });

    [Fact]
    public Task Unread_responses_to_unauthenticated_clients_do_not_exhaust_memory() =>
        OutlastsAsync(connections: 10, static async client =>
    {
        foreach (var stream in AllStreams)
        {
            await client.GetAsync(stream, "/v1/openapi.json");
        }
    });

    // Parsing would allocate about 500 bytes for every two bytes of the request.
    [Theory]
    [Trait("Category", "Heavy")]
    [InlineData("")]
    [InlineData("0A8080808010")] // A field of length 2^32, which the parser reads as 0.
    public Task Requests_with_a_million_jobs_do_not_exhaust_memory(string prefix) =>
        OutlastsAsync(connections: 10, client =>
            SendAsync(client, [.. Convert.FromHexString(prefix), .. Repeat([0x12, 0], 950_000)]));

    // Each message is 16 KB. It needs 3 MB when it is parsed, and the unread response keeps it.
    [Fact]
    public Task Small_stream_messages_do_not_exhaust_memory() => OutlastsAsync(connections: 2, static async client =>
    {
        byte[] groups = [.. Repeat([0x0B], 50), .. Repeat([0x0C], 50)];
        await client.CloseWindowsAsync();
        foreach (var stream in Streams[..100])
        {
            await client.OpenAsync(
                stream, "POST", "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
                ("content-type", "application/grpc"), ("te", "trailers"));
            await client.SendAsync(stream, [0x3A, 0, .. Repeat(groups, 163)]);
        }

        var statuses = new List<string>();
        foreach (var _ in Streams[..100])
        {
            statuses.Add(Uri.UnescapeDataString(Encoding.UTF8.GetString(await client.ReadAsync(RawHttp2.Headers))));
        }

        Assert.Contains(statuses, static status => status.Contains("15 MB", StringComparison.Ordinal));
    });

    [Fact]
    public Task Requests_with_unknown_fields_do_not_exhaust_memory() => OutlastsAsync(connections: 10, static client =>
    {
        using var request = new MemoryStream();
        using (var output = new CodedOutputStream(request, leaveOpen: true))
        {
            for (var field = 100; output.Position < 1_900_000; field++)
            {
                output.WriteTag(field, WireFormat.WireType.Varint);
                output.WriteInt32(1);
            }
        }

        return SendAsync(client, request.ToArray());
    });

    [Fact]
    public Task Compressed_requests_do_not_exhaust_memory() => OutlastsAsync(connections: 10, static async client =>
    {
        using var request = new MemoryStream();
        await using (var zip = new GZipStream(request, CompressionLevel.SmallestSize, leaveOpen: true))
        {
            await zip.WriteAsync(Enumerable.Range(0, 5_000_000).Select(static i => (byte)(i % 2 == 0 ? 0x12 : 0))
                .ToArray());
        }

        await client.CallAsync(1, "JobService/SubmitJobs", "gzip");
        await client.SendAsync(1, request.ToArray(), isLast: true, isCompressed: true);
        await client.ReadAsync(RawHttp2.Headers);
    });

    [Fact]
    [Trait("Category", "Scheduled")]
    public Task Reports_for_nonexistent_leases_do_not_exhaust_memory() =>
        OutlastsAsync(connections: 8, static async client =>
    {
        const int Reports = 4_000;
        await client.CallAsync(1, "WorkerService/Work");
        await client.SendAsync(1, Hello);
        await client.ReadAsync(RawHttp2.Data);
        for (var first = 1L; first < 50 * Reports; first += Reports)
        {
            var tokens = Enumerable.Range(0, Reports).Select(i => first + i).ToArray();
            var started = new WorkerMessage { Started = new Started { Tokens = { tokens } } };
            await client.SendAsync(1, started.ToByteArray());
            foreach (var token in tokens)
            {
                await client.SendAsync(1, new WorkerMessage
                {
                    Progress = new Progress { FencingToken = token, Note = new string('n', 256) },
                }.ToByteArray());
            }

            // Wait for a keep-alive response, which proves that the node has processed all earlier messages on this
            // stream.
            await client.SendAsync(1, new WorkerMessage { KeepAlive = new KeepAlive() }.ToByteArray());
            await client.ReadAsync(RawHttp2.Data);
        }
    });

    [Fact]
    [Trait("Category", "Heavy")]
    public Task Unread_responses_to_workers_do_not_exhaust_memory() =>
        OutlastsAsync(connections: 4, static async client =>
    {
        await client.CallAsync(1, "WorkerService/Work");
        await client.SendAsync(1, Hello);
        var ack = new WorkerMessage
        {
            Ack = new AckBlock
            {
                Items =
                {
                    Enumerable.Range(1, 4_096).Select(static i => new AckItem
                    {
                        JobSeq = i, FencingToken = i, Kind = AckKind.AckSuccess,
                    }),
                },
            },
        }.ToByteArray();
        for (var i = 0; i < 1_000; i++)
        {
            await client.SendAsync(1, ack);
        }
    });

    // Each request is 500 KB, and would add 20 MB to the engine.
    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Dependents_with_many_dependencies_do_not_exhaust_memory()
    {
        using var cluster = new ScheddCluster(1);
        var node = await StartWithCappedHeapAsync(cluster);
        string[] ids = [.. Enumerable.Range(0, Engine.Limits.MaxWaitTargets).Select(static i => $"{i}")];
        await node.Api.SubmitManyAsync(ids.Select(static id => new JobSpec { Id = id, Type = "t" }));
        var first = new JobSpec { Id = "first", Type = "t", After = new() { Jobs = { ids } } };
        await node.Api.SubmitAsync(first);
        var dependents = Enumerable.Repeat(new JobSpec(first) { Id = "" }, 1_000).ToArray();
        var (behind, plain) = (new JobSpec { Type = "t", Queue = "ordered", Key = "k" }, new JobSpec { Type = "t" });
        await node.Api.PutAsync(new PutQueueRequest { Name = "ordered", Ordering = Ordering.Block });

        var responses = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => SubmitAsync(node, dependents)));
        var repeated = await node.Api.SubmitManyAsync(
            [first, new(dependents[0]) { Queue = "ordered", Key = "k" }, .. dependents[4..], behind, plain]);

        Assert.Equal(
            ["", "LIMIT_REACHED"],
            responses.SelectMany(static each => each.Results).Select(static result => result.Error?.Reason ?? "")
                .Distinct().Order(StringComparer.Ordinal));
        Assert.True(repeated.Results[0].Submitted.Duplicate);
        Assert.Equal("LIMIT_REACHED", repeated.Results[1].Error.Reason);
        Assert.Equal("LIMIT_REACHED", repeated.Results[^2].Error.Reason);
        Assert.NotNull(repeated.Results[^1].Submitted);
        await SubmitFromElsewhereAsync(node);
    }

    // The request is 19 KB. The schedule that it names 1,000 times needs 700 KB as a message.
    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Masked_updates_of_a_schedule_with_many_labels_do_not_exhaust_memory()
    {
        using var cluster = new ScheddCluster(1);
        var node = await StartWithCappedHeapAsync(cluster);
        var labels = "abcdefghijklmnopqrstuvwxyz012345".ToDictionary(static name => $"{name}", static _ => "");
        JobSpec? Chain(int length) =>
            length == 0 ? null : new JobSpec { Type = "t", Labels = { labels }, OnSuccess = Chain(length - 1) };
        var job = new JobSpec { Type = "t", OnSuccess = Chain(50), OnDead = Chain(50) };
        await node.Api.PutOneAsync(
            new PutSchedule { Schedule = new() { Name = "s", Times = new() { Cron = { "@yearly" } }, Job = job } });
        var update = new PutSchedule { Schedule = new() { Name = "s" }, UpdateMask = new() { Paths = { "runbook" } } };

        var results = await node.Api.PutManyAsync(Enumerable.Repeat(update, 1_000));

        Assert.Equal(1_000, results.Count(static result => result.Changed is { Unchanged: true }));
        Assert.DoesNotContain(nameof(OutOfMemoryException), node.Process.Text, StringComparison.Ordinal);
    }

    // Retries a request that is throttled or exceeds the memory quota, as the clients do.
    private static async Task<SubmitJobsResponse> SubmitAsync(ScheddNode node, JobSpec[] jobs)
    {
        try
        {
            return await node.Api.SubmitManyAsync(jobs);
        }
        catch (Grpc.Core.RpcException error) when (Wire.Api.ErrorTrailer.Read(error)?.Reason == "OVERLOADED")
        {
            return await SubmitAsync(node, jobs);
        }
    }

    private static byte[] Repeat(byte[] bytes, int count) =>
        [.. Enumerable.Repeat(bytes, count).SelectMany(static each => each)];

    private static async Task<ScheddNode> StartWithCappedHeapAsync(ScheddCluster cluster)
    {
        cluster[0].Environment["DOTNET_GCHeapHardLimit"] = MaxHeapBytes;
        cluster[0].Start([.. cluster.Members, "--bootstrap"]);
        return await cluster.LeaderAsync();
    }

    private static async Task SendHalvesAsync(RawHttp2 client, string method, byte[]? hello)
    {
        foreach (var stream in Streams)
        {
            await client.CallAsync(stream, method);
            if (hello is not null)
            {
                await client.SendAsync(stream, hello);
            }

            await client.WriteAsync(RawHttp2.Data, 0, stream, [0, 0, 0x4F, 0, 0]);
        }

        for (var sent = 0; sent < HalfBytes; sent += FrameBytes)
        {
            foreach (var stream in Streams)
            {
                await client.WriteAsync(RawHttp2.Data, 0, stream, new byte[FrameBytes]);
            }
        }
    }

    private static async Task SendAsync(RawHttp2 client, byte[] request)
    {
        await client.CallAsync(1, "JobService/SubmitJobs");
        await client.SendAsync(1, request, isLast: true);
        var answer = Encoding.UTF8.GetString(await client.ReadAsync(RawHttp2.Headers));
        MessageAssert.Has(Uri.UnescapeDataString(answer), "15 MB");
    }

    private static async Task OutlastsAsync(int connections, Func<RawHttp2, Task> attack)
    {
        using var cluster = new ScheddCluster(1);
        var node = await StartWithCappedHeapAsync(cluster);
        var clients = await Task.WhenAll(
            Enumerable.Range(0, connections).Select(_ => RawHttp2.ConnectAsync(node.Address)));
        try
        {
            await Task.WhenAll(clients.Select(client => Task.Run(() => AttackAsync(client, attack))));
            await SubmitFromElsewhereAsync(node);
            Assert.DoesNotContain(nameof(OutOfMemoryException), node.Process.Text, StringComparison.Ordinal);
        }
        finally
        {
            Array.ForEach(clients, static client => client.Dispose());
        }

        await Eventually.Holds(() => BytesOf(node.Process.Id) < BytesAfter, "the node has given the memory back");
    }

    private static async Task SubmitFromElsewhereAsync(ScheddNode node)
    {
        using var channel = ScheddNode.Open($"http://{node.Address}", ScheddNode.From(IPAddress.Parse("127.0.0.2")));
        await new Api(channel.CreateCallInvoker()).SubmitAsync(new JobSpec { Id = "afterwards", Type = "t" });
    }

    // Tolerates the node closing the attacker's connection.
    private static async Task AttackAsync(RawHttp2 client, Func<RawHttp2, Task> attack)
    {
        try
        {
            await attack(client);
        }
        catch (IOException)
        {
        }
    }

    private static long BytesOf(int process)
    {
        const string Own = "RssAnon:";
        var line = File.ReadLines($"/proc/{process}/status").First(
            static line => line.StartsWith(Own, StringComparison.Ordinal));
        return long.Parse(line[Own.Length..].Replace("kB", "", StringComparison.Ordinal), CultureInfo.InvariantCulture)
            << 10;
    }
}

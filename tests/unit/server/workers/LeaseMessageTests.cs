using System.Buffers;
using System.Text;
using Google.Protobuf;
using Sched.Calendar;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Workers;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Format;
using Xunit;
using LeaseBlock = Sched.V1.LeaseBlock;

namespace Sched.Tests.Server;

/// <summary>
/// Leases are serialized manually, so these tests check that the generated protobuf code can parse them.
/// </summary>
public sealed class LeaseMessageTests
{
    private const long Epoch = 1_700_006_400_000;

    private static readonly FencingToken Token = new(77);

    // Sizes near the boundaries where the varint length prefix grows by a byte.
    public static TheoryData<int> PayloadSizes => [0, 1, 20, 60, 127, 128, 16_300, 16_384, 65_536];

    [Theory]
    [MemberData(nameof(PayloadSizes))]
    public void A_job_arrives_as_it_was_submitted(int payloadBytes)
    {
        var payload = new byte[payloadBytes];
        Random.Shared.NextBytes(payload);
        var job = new JobRecord
        {
            Seq = 5,
            Id = Text("überweisung-1"),
            DueMs = 60_000,
            Spec = new Sched.Engine.JobSpec
            {
                Priority = 3,
                Key = Text("customer 9"),
                Body = BodyOf(payload),
            },
        };
        var expected = new Lease
        {
            JobSeq = 5,
            Attempt = 2,
            Id = "überweisung-1",
            Type = "pay",
            ContentType = "text/plain",
            Headers = { ["traceparent"] = "00-1", ["empty"] = "" },
            Labels = { ["team"] = "Buchhaltung" },
            Payload = ByteString.CopyFrom(payload),
            DueMs = Epoch + 60_000,
            LeasedMs = Epoch + 61_000,
            ExecutionId = "bank/überweisung-1",
            Priority = 3,
            Key = "customer 9",
            Cancelling = true,
            RunTimeoutMs = 900_000,
            RemainingMs = 1_800_000,
        };
        Assert.Equal(BlockOf((ulong)Token.Value, expected), Sent(Token, job));
    }

    [Theory]
    [InlineData(60_000, "2023-11-15T00:01:00Z")]
    [InlineData(60_250, "2023-11-15T00:01:00.25Z")]
    public void A_run_of_a_schedule_names_its_occurrence(long fireTimeMs, string occurrence)
    {
        var job = new JobRecord
        {
            Seq = 5,
            DueMs = 60_000,
            Occurrence = new OccurrenceRef(Text("nightly"), 4, fireTimeMs),
            Spec = new Sched.Engine.JobSpec
            {
                Body = BodyOf([]),
            },
        };
        var lease = Assert.Single(Sent(Token, job).Leases);
        Assert.Equal(
            ("nightly", Epoch + fireTimeMs, $"bank/nightly/4/{occurrence}"),
            (lease.Schedule, lease.ScheduledFireTimeMs, lease.ExecutionId));
    }

    [Fact]
    public void Leases_that_are_sent_again_come_with_their_tokens()
    {
        var job = new JobRecord { Seq = 5, Spec = new Sched.Engine.JobSpec { Body = BodyOf([1]) } };
        var block = Sent(FencingToken.None, job, job with { Seq = 6 });
        Assert.Equal(0UL, block.FirstToken);
        Assert.Equal(
            [(5L, Token.Value), (6L, Token.Value + 1)],
            block.Leases.Select(lease => (lease.JobSeq, lease.FencingToken)));
    }

    [Fact]
    public void Stored_columns_and_single_records_give_the_same_columns()
    {
        var leases = Columnar(BlockOf(20), BlockOf(20));

        var fromColumns = Encode(leases, isColumnar: true);

        Assert.Equal(Encode(leases, isColumnar: false), fromColumns);
        var columns = fromColumns.Columns;
        Assert.Equal(("pay", Epoch + 60_000, 30 * sizeof(long)), (columns.Type, columns.DueMs, columns.JobSeqs.Length));
        Assert.Equal(leases.ToDeliveredRuns().Select(static run => Encoding.UTF8.GetString(run.Job.Id.Span)),
            columns.Ids.Chunk(16).Select(static id => new Guid(id, bigEndian: true).ToString()));
        Assert.Equal([.. Enumerable.Range(5, 15), .. Enumerable.Range(5, 15)], columns.Payloads.Select(b => (int)b));
    }

    [Theory]
    [InlineData("type")]
    [InlineData("due")]
    [InlineData("priority")]
    [InlineData("key")]
    [InlineData("attempt")]
    [InlineData("cancelling")]
    [InlineData("timeout")]
    public void Leases_that_differ_in_more_than_id_and_payload_are_sent_one_by_one(string difference)
    {
        var leases = Columnar(BlockOf(20), difference switch
        {
            "type" => BlockOf(20, type: "refund"),
            "due" => BlockOf(20) with { DueMs = 1 },
            "priority" => BlockOf(20, new Sched.Engine.JobSpec { Priority = 1 }),
            "key" => BlockOf(20, new Sched.Engine.JobSpec { Key = Text("eu") }),
            _ => BlockOf(20),
        });
        var last = leases.Leases[^1];
        leases.Leases[^1] = difference switch
        {
            "attempt" => last with { Run = last.Run with { Attempt = 2 } },
            "cancelling" => last with { Run = last.Run with { IsCancelling = true } },
            "timeout" => last with { RunTimeoutMs = 5 },
            _ => last,
        };

        var fromColumns = Encode(leases, isColumnar: true);

        Assert.Null(fromColumns.Columns);
        Assert.Equal(30, fromColumns.Leases.Count);
        Assert.Equal(Encode(leases, isColumnar: false), fromColumns);
    }

    [Theory]
    [InlineData("eu", "zürich")]
    [InlineData("", "eu")]
    [InlineData("eu", "")]
    [InlineData("", "")]
    public void A_worker_that_supports_the_key_column_receives_keys_in_columns(string first, string second)
    {
        var leases = Columnar(
            BlockOf(20, new Sched.Engine.JobSpec { Key = Text(first) }),
            BlockOf(20, new Sched.Engine.JobSpec { Key = Text(second) }));
        string[] expected = first.Length + second.Length == 0
            ? []
            : [.. Enumerable.Repeat(first, 15), .. Enumerable.Repeat(second, 15)];

        var fromColumns = Encode(leases, isColumnar: true, mayUseKeyColumn: true);

        Assert.Equal(expected, fromColumns.Columns.Keys.ToArray());
        Assert.Equal(Encode(leases, isColumnar: false, mayUseKeyColumn: true), fromColumns);
    }

    // Each job's payload is a single byte containing its position in the block.
    private static BlockRecord BlockOf(int count, Sched.Engine.JobSpec spec = default, string type = "pay")
    {
        var body = new ArrayBufferWriter<byte>();
        new JobBody(type, "text/plain", [], [], new byte[1]).Write(body);
        return new BlockRecord
        {
            DueMs = 60_000,
            FirstSeq = 1,
            Jobs = new Sched.Engine.JobBlock
            {
                UuidHighBits = 0x0190_0000_0000_7000,
                FirstUuidLowBits = 0x8000_0000_0000_0000,
                DueMs = 60_000,
                SharedSpec = spec with { Body = body.WrittenMemory[..^1] },
                ContentHashes = new byte[count * sizeof(ulong)],
                Lengths = Enumerable.Repeat<byte[]>([1, 0], count).SelectMany(static length => length).ToArray(),
                BodySuffixes = Enumerable.Range(0, count).Select(static i => (byte)i).ToArray(),
            },
        };
    }

    // Creates leases for the jobs in each block, skipping the first five.
    private static ColumnarLeases Columnar(params BlockRecord[] blocks)
    {
        var slices = Array.ConvertAll(blocks, static block => block.Slice(5, block.JobCount - 5));
        var leases = Enumerable.Range(0, slices.Sum(static slice => slice.JobCount)).Select(static i => new LeaseView(
            1, new LeasedRun(i + 1, 1, 60_000, 61_000, 0, IsCancelling: false), Token.Plus(i), 900_000, 1_861_000));
        return new ColumnarLeases([.. leases], slices, ReadAtMs: 61_000);
    }

    private static LeaseBlock Encode(ColumnarLeases leases, bool isColumnar, bool mayUseKeyColumn = false)
    {
        var block = new DeliveredBlock(1, "payments", "bank", Token, isColumnar ? [] : leases.ToDeliveredRuns())
        {
            ColumnarLeases = isColumnar ? leases : null,
        };
        using var output = new ProtobufOutput();
        LeaseMessageWriter.Write(output, block, Epoch, ZoneData.Embedded, mayUseColumns: true, mayUseKeyColumn);
        return ServerMessage.Parser.ParseFrom(output.Written).Leases;
    }

    private static LeaseBlock Sent(FencingToken firstToken, params JobRecord[] jobs)
    {
        DeliveredRun[] runs =
        [
            .. jobs.Select((job, position) => new DeliveredRun(
                new LeaseView(
                    1,
                    new LeasedRun(job.Seq, 2, 60_000, 61_000, 0, IsCancelling: true),
                    Token.Plus(position),
                    900_000,
                    1_861_000),
                job,
                1_800_000)),
        ];
        using var output = new ProtobufOutput();
        var block = new DeliveredBlock(1, "payments", "bank", firstToken, runs);
        LeaseMessageWriter.Write(output, block, Epoch, ZoneData.Embedded);
        return ServerMessage.Parser.ParseFrom(output.Written).Leases;
    }

    private static LeaseBlock BlockOf(ulong firstToken, Lease lease) =>
        new() { FirstToken = firstToken, Queue = "payments", Namespace = "bank", Leases = { lease } };

    private static byte[] BodyOf(byte[] payload)
    {
        var output = new ArrayBufferWriter<byte>();
        new JobBody(
            "pay",
            "text/plain",
            [new("traceparent", "00-1"), new("empty", "")],
            [new("team", "Buchhaltung")],
            payload).Write(output);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text);
}

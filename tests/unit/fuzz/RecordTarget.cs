using System.Buffers.Binary;
using Sched.Engine;
using Sched.Tests.Format;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Fuzz;

/// <summary>
/// Fuzzes store records and their job bodies. Input layout: <c>kind 1 | key 16 | value</c>. Each value is tried raw and
/// with a corrected checksum, and must either round-trip or be rejected. An invalid job body throws FormatException.
/// </summary>
internal static class RecordTarget
{
    private const int KeyAt = 1;
    private const int ValueAt = KeyAt + RecordKey.Bytes;

    public static FuzzTarget Target { get; } = new("record", Read,
    [
        ("job", Input(0, Job with { Id = "order-1"u8.ToArray(), Spec = Job.Spec with { Key = "eu"u8.ToArray() } })),
        ("job-with-uuid",
            Input(0, Job with { Id = JobIds.FormatFromSeq(1), Spec = Job.Spec with { Policy = RunPolicy.Default } })),
        ("outcome", Outcome()),
        ("name", Name()),
    ]);

    private static JobRecord Job => new()
    {
        Seq = 7,
        NamespaceId = 1,
        QueueId = 2,
        DueMs = 1_000,
        SubmittedMs = 900,
        Spec = new JobSpec
        {
            Priority = 3,
            Body = Body(),
        },
    };

    public static bool Read(ReadOnlySpan<byte> input)
    {
        if (input.Length < ValueAt)
        {
            return false;
        }

        var key = new RecordKey(
            BinaryPrimitives.ReadUInt64LittleEndian(input[KeyAt..]),
            BinaryPrimitives.ReadUInt64LittleEndian(input[(KeyAt + 8)..]));
        var value = input[ValueAt..].ToArray();
        var isTaken = IsTaken(input[0] % 3, key, value);
        if (value.Length > RecordChecksum.Bytes)
        {
            RecordChecksum.Write(key, value);
        }

        return isTaken | IsTaken(input[0] % 3, key, value);
    }

    private static bool IsTaken(int kind, RecordKey key, byte[] value) => kind switch
    {
        0 => IsJob(RecordKey.OfJob(key.Seq), value),
        1 => IsOutcome(RecordKey.OfOutcome(key.Seq), value),
        _ => IsName(RecordKey.OfName(key.Name), value),
    };

    private static bool IsJob(RecordKey key, byte[] value)
    {
        if (!JobRecordLayout.TryRead(key, value, out var job))
        {
            return false;
        }

        var again = new byte[JobRecordLayout.LengthMax(in job)];
        var length = JobRecordLayout.Write(in job, again);
        Assert.True(JobRecordLayout.TryRead(key, again.AsSpan(0, length), out var second));
        Assert.True(StructuralComparer.Are(job, second));
        return IsBody(job.Spec.Body);
    }

    private static bool IsOutcome(RecordKey key, byte[] value)
    {
        if (!OutcomeRecordLayout.TryRead(key, value, out var outcome))
        {
            return false;
        }

        var again = new byte[OutcomeRecordLayout.LengthMax(in outcome)];
        Assert.Equal(value.Length, OutcomeRecordLayout.Write(in outcome, again));
        Assert.Equal(value, again);
        return true;
    }

    private static bool IsName(RecordKey key, byte[] value)
    {
        if (!NameRecordLayout.TryRead(key, value, out var name))
        {
            return false;
        }

        var again = new byte[NameRecordLayout.LengthMax(in name)];
        Assert.Equal(value.Length, NameRecordLayout.Write(in name, again));
        Assert.Equal(value, again);
        return true;
    }

    private static bool IsBody(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var buffer = new ByteBuffer(16);
            JobBody.Read(bytes).Write(buffer);
            Assert.True(bytes.Span.SequenceEqual(buffer.Written.Span));
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private static byte[] Input(byte kind, in JobRecord job)
    {
        var value = new byte[JobRecordLayout.LengthMax(in job)];
        return Input(kind, RecordKey.OfJob(job.Seq), value.AsSpan(0, JobRecordLayout.Write(in job, value)));
    }

    private static byte[] Outcome()
    {
        var outcome = new OutcomeRecord
        {
            Seq = 7,
            State = RunState.Dead,
            QueueId = 2,
            FencingToken = new FencingToken(9),
            AckType = AckType.Fail,
            AttemptCount = 2,
            LeasedMs = 3,
            FinishedMs = 4,
            ExpiresMs = 5,
            QueueOutcomeSeq = 1,
            ClusterOutcomeSeq = 1,
            ResultOrError = "boom"u8.ToArray(),
        };
        var value = new byte[OutcomeRecordLayout.LengthMax(in outcome)];
        var length = OutcomeRecordLayout.Write(in outcome, value);
        return Input(1, RecordKey.OfOutcome(outcome.Seq), value.AsSpan(0, length));
    }

    private static byte[] Name()
    {
        var name = new NameRecord
        {
            LookupKey = new NameKey(1UL << 63, 5),
            JobSeq = 7,
            ContentHash = 11,
            FullJobId = "order-1"u8.ToArray(),
        };
        var value = new byte[NameRecordLayout.LengthMax(in name)];
        return Input(2, RecordKey.OfName(name.LookupKey), value.AsSpan(0, NameRecordLayout.Write(in name, value)));
    }

    private static byte[] Input(byte kind, RecordKey key, ReadOnlySpan<byte> value)
    {
        var input = new byte[ValueAt + value.Length];
        input[0] = kind;
        key.Write(input.AsSpan(KeyAt));
        value.CopyTo(input.AsSpan(ValueAt));
        return input;
    }

    private static byte[] Body()
    {
        var buffer = new ByteBuffer(16);
        Samples.JobBody.Write(buffer);
        return buffer.Written.ToArray();
    }
}

using System.Text;
using FsCheck;
using FsCheck.Fluent;
using FsCheck.Xunit;
using Sched.Engine;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Format;

/// <summary>The store's records: round trips, detection of corrupt keys and values, and golden bytes.</summary>
[Properties(Arbitrary = [typeof(RecordGenerators)])]
public sealed class RecordLayoutTests
{
    private const string Job =
        """
        4c7df674 02 02 03 04 e807 d00f 07 6f726465722037 43 05 01 02 00 00 00 00 05 616e6e6131 05 68656c6c6f
        """;

    private const string JobOfUuid =
        "5b7d77cd 02 01 01 01 00 00 0192f0c13a7b7d1e8f0123456789abcd 60 00";

    private const string Name = "f61be9a3 01 665544332211 efcdab8967452301 6f726465722037";

    private const string NameOfUuid = "7cdde1f0 01 060504030201 efcdab8967452301";

    private const string Outcome =
        """
        ee6185bf 01 05 03 04000000 02000000 0900000000001000 0a00000000000000 0b00000000000000
        0c00000000000000 1800 0d00000000000000 0e00000000000000 00000000 00 0000000000000000 000000000000 00 626f6f6d
        """;

    private const string Attempt =
        """
        7cc16fb3 01 070000000000 01 03000000 0a00000000000000 0b00000000000000 0500000000000000 626f6f6d
        """;

    private const string Session =
        "af83841e 01 01000000 0a00000000000000 0b00000000000000 0200 7731 322e31";

    private const string Ends =
        "efdfbb7b 01 0b00000000000000 0700000000000400 0200000300000000 0800000000000500 0200000000000000";

    private const string Period = "b3237c87 01 0b00000000000000 010203";

    private const string Successes =
        "34331b51 01 8980808080808008 04 03 0a 0b 0c 18 0d 0e 03 d00f 02 c30f 000105";

    private const string SuccessPlaces = "0256cf86 01 0700000000000000 0000000000001000";

    private const string Block =
        """
        315b29b5 01 07 03 04 e807 8407 efcdab8967452381 efcdab8967452301 b1754d3cb2f19701 00180f9e8d7c6b8a 03 ac02
        60 0568656c6c6f 02 686173682d6f6e65686173682d74776f 0000000005000000 01000200 03616263
        """;

    private const string Series = "de90263a 01 070000000000 0001 c800";

    private static readonly NameKey Key = new(0x8123456789abcdef, 0x0123456789abcdef);

    [Property]
    public void A_job_is_read_back(JobRecord record)
    {
        var value = ValueOf(record);

        Assert.InRange(value.Length, 1, JobRecordLayout.LengthMax(record));
        Assert.True(JobRecordLayout.TryRead(RecordKey.OfJob(record.Seq), value, out var read));
        Assert.True(StructuralComparer.Are(record, read));
    }

    [Property]
    public void A_name_is_read_back(NameRecord record)
    {
        var value = ValueOf(record);

        Assert.InRange(value.Length, 1, NameRecordLayout.LengthMax(record));
        Assert.True(NameRecordLayout.TryRead(RecordKey.OfName(record.LookupKey), value, out var read));
        Assert.True(StructuralComparer.Are(record, read));
    }

    [Property]
    public void An_outcome_is_read_back(OutcomeRecord record)
    {
        var value = ValueOf(record);

        Assert.InRange(value.Length, 1, OutcomeRecordLayout.LengthMax(record));
        Assert.True(OutcomeRecordLayout.TryRead(RecordKey.OfOutcome(record.Seq), value, out var read));
        Assert.True(StructuralComparer.Are(record, read));
    }

    [Property]
    public void Successes_are_read_back(SuccessRecord record)
    {
        var value = ValueOf(record);

        Assert.InRange(value.Length, 1, SuccessRecordLayout.LengthMax(record));
        Assert.True(SuccessRecordLayout.TryRead(RecordKey.OfSuccesses(record.Id), value, out var read));
        Assert.True(StructuralComparer.Are(record, read));
    }

    [Property(Arbitrary = [typeof(FormatGenerators)])]
    public void Jobs_that_are_stored_together_are_read_back(JobBlock jobs)
    {
        var (key, record) = (RecordKey.OfBlock(3, beginsInside: true), BlockOf(jobs));
        var value = ValueOf(key, in record);

        Assert.InRange(value.Length, 1, BlockRecordLayout.LengthMax(in record));
        Assert.True(BlockRecordLayout.TryRead(key, value, out var read));
        Assert.True(StructuralComparer.Are(record, read));
        AssertFindsBadBytes(value, corrupt => BlockRecordLayout.TryRead(key, corrupt, out _));
    }

    [Property]
    public void An_attempt_is_read_back(AttemptRecord record)
    {
        var value = ValueOf(record);

        Assert.InRange(value.Length, 1, AttemptRecordLayout.LengthMax(record));
        Assert.True(AttemptRecordLayout.TryRead(RecordKey.OfAttempt(record.Token), value, out var read));
        Assert.True(StructuralComparer.Are(record, read));
    }

    [Property]
    public void A_session_is_read_back(SessionRecord record)
    {
        var value = ValueOf(record);

        Assert.InRange(value.Length, 1, SessionRecordLayout.LengthMax(record));
        Assert.True(SessionRecordLayout.TryRead(RecordKey.OfSession(record.Number), value, out var read));
        Assert.True(StructuralComparer.Are(record, read));
    }

    [Property]
    public void An_outcome_page_is_read_back(OutcomePage page)
    {
        var value = ValueOf(page);

        Assert.Equal(OutcomePageLayout.LengthMax(page), value.Length);
        Assert.True(OutcomePageLayout.TryRead(RecordKey.OfEnds(page.PageNumber), value, out var read));
        Assert.True(StructuralComparer.Are(page, read));
    }

    [Property]
    public void A_period_is_read_back(PeriodRecord record)
    {
        var value = ValueOf(record);

        Assert.Equal(PeriodRecordLayout.LengthMax(record), value.Length);
        Assert.True(PeriodRecordLayout.TryRead(RecordKey.OfPeriod(record.Key), value, out var read));
        Assert.True(StructuralComparer.Are(record, read));
    }

    [Property(MaxTest = 20)]
    public void A_flipped_bit_or_truncation_is_detected(
        JobRecord job,
        NameRecord name,
        OutcomeRecord outcome,
        SuccessRecord successes,
        AttemptRecord attempt,
        SessionRecord session)
    {
        AssertFindsBadBytes(
            ValueOf(successes),
            value => SuccessRecordLayout.TryRead(RecordKey.OfSuccesses(successes.Id), value, out _));
        AssertFindsBadBytes(
            ValueOf(attempt), value => AttemptRecordLayout.TryRead(RecordKey.OfAttempt(attempt.Token), value, out _));
        AssertFindsBadBytes(
            ValueOf(session), value => SessionRecordLayout.TryRead(RecordKey.OfSession(session.Number), value, out _));
        AssertFindsBadBytes(ValueOf(job), value => JobRecordLayout.TryRead(RecordKey.OfJob(job.Seq), value, out _));
        AssertFindsBadBytes(
            ValueOf(name), value => NameRecordLayout.TryRead(RecordKey.OfName(name.LookupKey), value, out _));
        AssertFindsBadBytes(
            ValueOf(outcome), value => OutcomeRecordLayout.TryRead(RecordKey.OfOutcome(outcome.Seq), value, out _));
    }

    [Property]
    public void A_value_under_another_key_is_rejected(NameRecord record)
    {
        var key = RecordKey.OfName(record.LookupKey);
        var value = ValueOf(record);

        for (var bit = 0; bit < 64; bit++)
        {
            Assert.False(NameRecordLayout.TryRead(key with { Low = key.Low ^ (1UL << bit) }, value, out _));
            Assert.False(NameRecordLayout.TryRead(key with { High = key.High ^ (1UL << bit) }, value, out _));
        }
    }

    [Fact]
    public void Keys_of_different_kinds_are_never_equal()
    {
        RecordKey[] keys =
        [
            RecordKey.OfJob(1), RecordKey.OfOutcome(1), RecordKey.OfAttempt(new FencingToken(1)),
            RecordKey.OfSession(1), RecordKey.OfName(new NameKey(0, 1)), RecordKey.OfEnds(1),
            RecordKey.OfPeriod(new PeriodKey(PeriodOwner.Queue, 1, PeriodLength.Day, -1)), RecordKey.OfSuccesses(1),
            RecordKey.OfSuccessPlace(1), RecordKey.OfBlock(1, beginsInside: false),
            RecordKey.OfBlock(1, beginsInside: true), RecordKey.OfSeries(new NameKey((3UL << 62) | 6, 1)),
        ];

        Assert.Equal(keys.Length, keys.Distinct().Count());
        Assert.Equal([0], Positions(key => key.IsJob));
        Assert.Equal([1], Positions(key => key.IsOutcome));
        Assert.Equal([2], Positions(key => key.IsAttempt));
        Assert.Equal([3], Positions(key => key.IsSession));
        Assert.Equal([4], Positions(key => key.IsName));
        Assert.Equal([5], Positions(key => key.IsEnds));
        Assert.Equal([6], Positions(key => key.IsPeriod));
        Assert.Equal([7], Positions(key => key.IsSuccesses));
        Assert.Equal([8], Positions(key => key.IsSuccessPlace));
        Assert.Equal([9, 10], Positions(key => key.IsBlock));
        Assert.Equal([11], Positions(key => key.IsSeries));

        IEnumerable<int> Positions(Func<RecordKey, bool> isOfKind) =>
            keys.Index().Where(key => isOfKind(key.Item)).Select(key => key.Index);
    }

    [Fact]
    public void Job_bytes_never_change() => AssertGolden(
        Job,
        ValueOf(new JobRecord
        {
            Seq = 7,
            Id = Encoding.UTF8.GetBytes("order 7"),
            NamespaceId = 3,
            QueueId = 4,
            DueMs = 1_000,
            SubmittedMs = 2_000,
            Spec = new JobSpec
            {
                Priority = 2,
                Policy = new RunPolicy(5, 1, 2),
                Key = Encoding.UTF8.GetBytes("anna1"),
                Body = Encoding.UTF8.GetBytes("hello"),
            },
        }));

    [Fact]
    public void UUID_job_bytes_never_change() => AssertGolden(
        JobOfUuid,
        ValueOf(new JobRecord
        {
            Seq = 8,
            Id = Encoding.UTF8.GetBytes("0192f0c1-3a7b-7d1e-8f01-23456789abcd"),
            NamespaceId = 1,
            QueueId = 1,
            Spec = new JobSpec { Priority = 3 },
        }));

    [Fact]
    public void Name_bytes_never_change() => AssertGolden(
        Name,
        ValueOf(new NameRecord
        {
            LookupKey = Key,
            JobSeq = 0x112233445566,
            ContentHash = 0x0123456789abcdef,
            FullJobId = Encoding.UTF8.GetBytes("order 7"),
        }));

    [Fact]
    public void UUID_name_bytes_never_change() => AssertGolden(
        NameOfUuid,
        ValueOf(new NameRecord { LookupKey = Key, JobSeq = 0x010203040506, ContentHash = 0x0123456789abcdef }));

    [Fact]
    public void Outcome_bytes_never_change() => AssertGolden(
        Outcome,
        ValueOf(new OutcomeRecord
        {
            Seq = 7,
            State = RunState.Dead,
            QueueId = 4,
            FencingToken = new FencingToken((1L << 52) + 9),
            AckType = AckType.Fail,
            AttemptCount = 2,
            LeasedMs = 10,
            FinishedMs = 11,
            ExpiresMs = 12,
            RetentionHours = 24,
            QueueOutcomeSeq = 13,
            ClusterOutcomeSeq = 14,
            ResultOrError = Encoding.UTF8.GetBytes("boom"),
        }));

    [Fact]
    public void Attempt_bytes_never_change() => AssertGolden(
        Attempt,
        ValueOf(new AttemptRecord
        {
            Token = new FencingToken(9),
            RunSeq = 7,
            Outcome = AttemptOutcome.Failed,
            Session = 3,
            LeasedMs = 10,
            EndedMs = 11,
            PreviousToken = new FencingToken(5),
            ErrorMessage = Encoding.UTF8.GetBytes("boom"),
        }));

    [Fact]
    public void Session_bytes_never_change() => AssertGolden(
        Session,
        ValueOf(new SessionRecord
        {
            Number = 3,
            NamespaceId = 1,
            OpenedMs = 10,
            ClosedMs = 11,
            WorkerName = "w1",
            WorkerVersion = "2.1",
        }));

    [Fact]
    public void Outcome_page_bytes_never_change() => AssertGolden(
        Ends,
        ValueOf(new OutcomePage(
            3, 11, [new OutcomeRef(7, RunState.Succeeded, 2, 3), new OutcomeRef(8, RunState.Dead, 2, 0)])));

    [Fact]
    public void Period_bytes_never_change() => AssertGolden(
        Period,
        ValueOf(new PeriodRecord(new PeriodKey(PeriodOwner.Queue, 3, PeriodLength.Hour, 7), 11, (byte[])[1, 2, 3])));

    [Fact]
    public void Success_record_bytes_never_change() => AssertGolden(
        Successes,
        ValueOf(new SuccessRecord
        {
            FirstToken = new FencingToken((1L << 52) + 9),
            QueueNumber = 4,
            SessionNumber = 3,
            LeasedAtMs = 10,
            FinishedAtMs = 11,
            ExpiresAtMs = 12,
            RetentionHours = 24,
            FirstOutcomeInQueue = 13,
            FirstOutcomeInCluster = 14,
            RunSeqs = new long[] { 1_000, 1_001, 7 },
            BlockPositions = new byte[] { 0, 1, 5 },
        }));

    [Fact]
    public void Success_index_bytes_never_change()
    {
        var value = new byte[SuccessIndexLayout.MaxLength];
        var length = SuccessIndexLayout.Write(RecordKey.OfSuccessPlace(3), new SuccessIndex(7, 1L << 52), value);

        AssertGolden(SuccessPlaces, value[..length]);
        Assert.True(SuccessIndexLayout.TryRead(RecordKey.OfSuccessPlace(3), value.AsSpan(0, length), out var place));
        Assert.Equal([7, 1L << 52], place.Ids.ToArray());
    }

    [Fact]
    public void Block_bytes_never_change() => AssertGolden(
        Block, ValueOf(RecordKey.OfBlock(3, beginsInside: true), BlockOf(Samples.SubmitBlock.Jobs)));

    [Fact]
    public void Series_bytes_never_change()
    {
        var (key, value) = (RecordKey.OfSeries(Key), new byte[SeriesRecordLayout.Length]);
        SeriesRecordLayout.Write(key, new SeriesRecord(7, 256, 200), value);

        AssertGolden(Series, value);
        Assert.True(SeriesRecordLayout.TryRead(key, value, out var series));
        Assert.Equal((0, 7), (series.SeqAt(255), series.SeqAt(256)));
        Assert.Equal((206, 0), (series.SeqAt(455), series.SeqAt(456)));
    }

    private static BlockRecord BlockOf(JobBlock jobs) => new()
    {
        FirstSeq = 7,
        NamespaceId = 3,
        QueueId = 4,
        DueMs = 1_000,
        SubmittedMs = 900,
        FirstIdKey = Key,
        Jobs = jobs,
    };

    private static byte[] ValueOf(RecordKey key, in BlockRecord record)
    {
        var value = new byte[BlockRecordLayout.LengthMax(in record)];
        return value[..BlockRecordLayout.Write(key, in record, value)];
    }

    private static byte[] ValueOf(in SuccessRecord record)
    {
        var value = new byte[SuccessRecordLayout.LengthMax(record)];
        return value[..SuccessRecordLayout.Write(record, value)];
    }

    private static byte[] ValueOf(in PeriodRecord record)
    {
        var value = new byte[PeriodRecordLayout.LengthMax(record)];
        return value[..PeriodRecordLayout.Write(record, value)];
    }

    private static byte[] ValueOf(in OutcomePage page)
    {
        var value = new byte[OutcomePageLayout.LengthMax(page)];
        return value[..OutcomePageLayout.Write(page, value)];
    }

    private static byte[] ValueOf(in AttemptRecord record)
    {
        var value = new byte[AttemptRecordLayout.LengthMax(record)];
        return value[..AttemptRecordLayout.Write(record, value)];
    }

    private static byte[] ValueOf(in SessionRecord record)
    {
        var value = new byte[SessionRecordLayout.LengthMax(record)];
        return value[..SessionRecordLayout.Write(record, value)];
    }

    private static byte[] ValueOf(in JobRecord record)
    {
        var value = new byte[JobRecordLayout.LengthMax(record)];
        return value[..JobRecordLayout.Write(record, value)];
    }

    private static byte[] ValueOf(in NameRecord record)
    {
        var value = new byte[NameRecordLayout.LengthMax(record)];
        return value[..NameRecordLayout.Write(record, value)];
    }

    private static byte[] ValueOf(in OutcomeRecord record)
    {
        var value = new byte[OutcomeRecordLayout.LengthMax(record)];
        return value[..OutcomeRecordLayout.Write(record, value)];
    }

    private static void AssertFindsBadBytes(byte[] value, Func<byte[], bool> read)
    {
        Assert.True(read(value));
        Assert.False(Corruptor.IsAnyBitFlipAccepted(value, read));
        Assert.DoesNotContain(true, Corruptor.EachPrefix(value).Select(read));
    }

    private static void AssertGolden(string golden, byte[] value) =>
        Assert.Equal(string.Concat(golden.Where(char.IsAsciiHexDigit)), Convert.ToHexStringLower(value));
}

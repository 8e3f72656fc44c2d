using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Sched.Engine;

namespace Sched.Tests.Format;

/// <summary>Generates store records with all kinds of IDs, optional fields and extreme values.</summary>
public static class RecordGenerators
{
    private const long MaxSeq = (1L << 48) - 1;

    private static readonly Gen<long> Seq = Gen.OneOf(
        Gen.Choose(1, 1_000).Select(seq => (long)seq), Gen.Elements(1, 1L << 32, MaxSeq));

    private static readonly Gen<long> Long = Gen.OneOf(
        Gen.Choose(0, 1_000).Select(value => (long)value),
        Gen.Elements(0, (1L << 40) - 1, long.MaxValue, long.MinValue, -1));

    private static readonly Gen<uint> UInt = Gen.Elements<uint>(0, 1, 0xFFFFFF, uint.MaxValue);
    private static readonly Gen<int> Int = Gen.Elements(0, 1, 1_000, int.MaxValue, int.MinValue);

    private static readonly Gen<ulong> ULong =
        Gen.Choose(int.MinValue, int.MaxValue).Two().Select(pair => ((ulong)(uint)pair.Item1 << 32) | (uint)pair.Item2);

    private static readonly Gen<ReadOnlyMemory<byte>> Bytes =
        Gen.ArrayOf(Gen.Choose(0, 255).Select(value => (byte)value)).Select(bytes => (ReadOnlyMemory<byte>)bytes);

    private static readonly Gen<ReadOnlyMemory<byte>> Uuid =
        ULong.Two().Select(pair => Utf8(new Guid(
            BitConverter.GetBytes(pair.Item1).Concat(BitConverter.GetBytes(pair.Item2)).ToArray()).ToString()));

    // Includes strings that almost look like UUIDs, which must be preserved exactly.
    private static readonly Gen<ReadOnlyMemory<byte>> IdText = Gen.OneOf(
        Gen.Elements(
            "a", "order 7", "0192F0C1-3A7B-7D1E-8F01-23456789ABCD", "0192f0c13a7b7d1e8f0123456789abcd",
            "{0192f0c1-3a7b-7d1e-8f01-23456789abcd}", "größe", new string('日', Limits.MaxJobIdChars)).Select(Utf8),
        Bytes.Where(bytes => !bytes.IsEmpty));

    private static readonly Gen<ReadOnlyMemory<byte>> Id =
        Gen.OneOf(Gen.Constant(default(ReadOnlyMemory<byte>)), Uuid, IdText);

    private static readonly Gen<RunPolicy?> Policy = Gen.OneOf(
        Gen.Constant<RunPolicy?>(null),
        from attempts in Int
        from backoff in Long
        from backoffMax in Long
        from times in Long.Two()
        from delivery in Gen.Elements(Enum.GetValues<Delivery>())
        from delays in Gen.ArrayOf(Long, 2)
        select (RunPolicy?)new RunPolicy(attempts, backoff, backoffMax)
        {
            MaxAgeMs = times.Item1,
            RunTimeoutMs = times.Item2,
            Delivery = delivery,
            Delays = new RetryDelays(delays),
        });

    private static readonly Gen<UniqueRule?> Unique = Gen.OneOf(
        Gen.Constant<UniqueRule?>(null),
        from key in Bytes
        from scope in Gen.Elements(Enum.GetValues<UniqueScope>())
        from conflict in Gen.Elements(Enum.GetValues<UniqueConflict>())
        from version in Long
        select (UniqueRule?)new UniqueRule(key, scope, conflict) { Version = version, Owner = ~version });

    private static readonly Gen<OccurrenceRef?> Occurrence = Gen.OneOf(
        Gen.Constant<OccurrenceRef?>(null),
        from name in Bytes
        from schedule in Seq
        from fireTime in Long
        select (OccurrenceRef?)new OccurrenceRef(name, schedule, fireTime));

    private static readonly Gen<ScheduleTemplate?> Template = Gen.OneOf(
        Gen.Constant<ScheduleTemplate?>(null),
        from rules in FormatGenerators.Rules
        from definition in Bytes
        select (ScheduleTemplate?)new ScheduleTemplate(rules, definition));

    private static readonly Gen<RecordedChange?> Change = Gen.OneOf(
        Gen.Constant<RecordedChange?>(null),
        from kind in Gen.Elements(Enum.GetValues<ScheduleChangeKind>())
        from author in FormatGenerators.Author
        from before in Seq
        from wasPaused in Gen.Elements(true, false)
        select (RecordedChange?)new RecordedChange(kind, author, before, wasPaused) { PauseNote = author.Name });

    public static Arbitrary<JobRecord> Jobs() => Arb.From(
        from seq in Seq
        from id in Id
        from space in UInt
        from queue in UInt
        from due in Long
        from submitted in Long
        from priority in Gen.Choose(0, 7)
        from policy in Policy
        from key in Bytes
        from deadline in Gen.OneOf(Gen.Constant(0L), Long)
        from unique in Unique
        from templates in Bytes.Two()
        from after in Bytes
        from occurrence in Occurrence
        from template in Template
        from change in Change
        from body in Bytes
        from hash in Gen.OneOf(Gen.Constant(0UL), ULong)
        select new JobRecord
        {
            Seq = seq,
            Id = id,
            NamespaceId = space,
            QueueId = queue,
            DueMs = due,
            SubmittedMs = submitted,
            Occurrence = occurrence,
            ScheduleTemplate = template,
            RecordedChange = change,
            ContentHash = hash,
            Spec = new JobSpec
            {
                Priority = (byte)priority,
                Policy = policy,
                Key = key,
                StartDeadlineMs = deadline,
                Unique = unique,
                OnSuccess = templates.Item1,
                OnDead = templates.Item2,
                After = after,
                Body = body,
            },
        });

    public static Arbitrary<SuccessRecord> Successes() => Arb.From(
        from token in Gen.Choose(1, int.MaxValue)
        from runs in Gen.NonEmptyListOf(Seq)
        from numbers in UInt.Two()
        from times in Long.Four()
        from hours in Gen.Choose(0, 10_000)
        from last in Long
        select new SuccessRecord
        {
            FirstToken = new FencingToken(token),
            QueueNumber = numbers.Item1,
            SessionNumber = numbers.Item2,
            LeasedAtMs = times.Item1,
            FinishedAtMs = times.Item2,
            ExpiresAtMs = times.Item3,
            RetentionHours = hours,
            FirstOutcomeInQueue = times.Item4,
            FirstOutcomeInCluster = last,
            RunSeqs = runs.ToArray(),
            BlockPositions = runs.Select(static (_, i) => (byte)i).ToArray(),
        });

    public static Arbitrary<AttemptRecord> Attempts() => Arb.From(
        from token in Gen.Choose(1, int.MaxValue)
        from seq in Seq
        from times in Long.Two()
        from end in Gen.Elements(Enum.GetValues<AttemptOutcome>())
        from session in UInt
        from previous in Long
        from detail in Bytes
        select new AttemptRecord
        {
            Token = new FencingToken(token),
            RunSeq = seq,
            LeasedMs = times.Item1,
            EndedMs = times.Item2,
            Outcome = end,
            Session = session,
            PreviousToken = new FencingToken(previous),
            ErrorMessage = detail,
        });

    public static Arbitrary<SessionRecord> Sessions() => Arb.From(
        from number in UInt
        from space in UInt
        from times in Long.Two()
        from name in Gen.Elements("", "w1", "übergröße")
        from version in Gen.Elements("", "2.1", "β")
        select new SessionRecord
        {
            Number = number,
            NamespaceId = space,
            OpenedMs = times.Item1,
            ClosedMs = times.Item2,
            WorkerName = name,
            WorkerVersion = version,
        });

    public static Arbitrary<OutcomePage> Ends() => Arb.From(
        from number in UInt
        from endedMs in Long
        from seqs in Gen.ArrayOf(Seq)
        from state in Gen.Elements(Enum.GetValues<RunState>())
        from back in Gen.Elements(0, 1, (1L << 40) - 1)
        select new OutcomePage(
            number, endedMs, Array.ConvertAll(seqs, seq => new OutcomeRef(seq, state, 0xFFFFFF, back))));

    public static Arbitrary<PeriodRecord> Periods() => Arb.From(
        from kind in Gen.Elements(Enum.GetValues<PeriodOwner>())
        from owner in Long
        from length in Gen.Elements(Enum.GetValues<PeriodLength>())
        from number in Int
        from expiresMs in Long
        from data in Bytes
        select new PeriodRecord(new PeriodKey(kind, owner, length, number), expiresMs, data));

    public static Arbitrary<NameRecord> Names() => Arb.From(
        from high in ULong
        from low in ULong
        from seq in Seq
        from content in ULong
        from id in Gen.OneOf(Gen.Constant(default(ReadOnlyMemory<byte>)), IdText)
        select new NameRecord
        {
            LookupKey = new NameKey(high | (1UL << 63), low),
            JobSeq = seq,
            ContentHash = content,
            FullJobId = id,
        });

    public static Arbitrary<OutcomeRecord> Outcomes() => Arb.From(
        from seq in Seq
        from state in Gen.Elements(Enum.GetValues<RunState>())
        from queue in UInt
        from token in Long
        from ack in Gen.Elements(Enum.GetValues<AckType>())
        from attempts in Int
        from times in Long.Three()
        from numbers in Long.Two()
        from session in UInt
        from end in Gen.Elements(Enum.GetValues<AttemptOutcome>())
        from lastAttempt in Long
        from detail in Bytes
        select new OutcomeRecord
        {
            Seq = seq,
            State = state,
            QueueId = queue,
            FencingToken = new FencingToken(token),
            AckType = ack,
            AttemptCount = attempts,
            LeasedMs = times.Item1,
            FinishedMs = times.Item2,
            ExpiresMs = times.Item3,
            RetentionHours = (ushort)attempts,
            QueueOutcomeSeq = numbers.Item1,
            ClusterOutcomeSeq = numbers.Item2,
            Session = session,
            AttemptOutcome = end,
            LastAttemptToken = new FencingToken(lastAttempt),
            ScheduleId = seq,
            IsDeleted = session > 2,
            ReplacedBySeq = session > 3 ? seq : 0,
            DurationMs = Math.Max(0, attempts),
            MayHaveRunTwice = attempts > 2,
            HasChildren = attempts % 2 == 1,
            HasOnSuccess = session > 1,
            HasOnDead = attempts > 1,
            OnDeadOutcomeSeq = attempts > 3 ? seq : 0,
            ResultOrError = detail,
        });

    private static ReadOnlyMemory<byte> Utf8(string text) => Encoding.UTF8.GetBytes(text);
}

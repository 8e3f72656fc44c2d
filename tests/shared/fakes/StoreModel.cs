using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Tests.Fakes;

/// <summary>
/// A model of the expected contents of a store after each log entry. The contents depend only on the entry's index, so
/// a restarted process can verify its store without any other state. Entry n submits job n and finishes some earlier
/// jobs.
/// </summary>
internal static class StoreModel
{
    /// <summary>How many sequence numbers past the last entry are checked to be absent from the store.</summary>
    public const int SeqsBeyond = 3_000;

    private const int Block = 256;
    private const int MaxDelay = 512;
    private const int BigPayloadBytes = 60_000;
    private const int NeededEntries = 6_000;
    private const int SeenEntries = 12_000;

    /// <summary>
    /// Whether a run's records are still needed at the given log index. Every fourth run is needed forever; the others
    /// only for a fixed number of entries.
    /// </summary>
    public static bool IsNeeded(long seq, long index) => seq % 4 == 0 || index < seq + NeededEntries;

    /// <summary>Whether a run's outcome record must be retained after its other records are no longer needed.</summary>
    public static bool IsRetained(long seq, long index) => seq % 4 == 1 && index < seq + SeenEntries;

    /// <summary>Writes the records of an entry.</summary>
    public static void Apply(IJobStore store, long index)
    {
        store.Put(JobOf(index));
        if (HasName(index))
        {
            store.Put(NameOf(index));
        }

        for (var seq = Math.Max(1, index - (2 * MaxDelay)); seq < index; seq++)
        {
            if (EndOf(seq) == index || SecondEndOf(seq) == index)
            {
                store.Put(OutcomeAt(seq, index));
            }
        }
    }

    /// <summary>Describes every difference between the store and the model at this index.</summary>
    public static IEnumerable<string> Faults(IJobStore store, long index)
    {
        for (var first = 1L; first <= index + SeqsBeyond; first += Block)
        {
            foreach (var fault in Faults(store, index, first))
            {
                yield return fault;
            }
        }
    }

    public static JobRecord JobOf(long seq)
    {
        var mix = Mix(seq);
        return new JobRecord
        {
            Seq = seq,
            Id = HasName(seq) ? IdOf(seq) : default,
            NamespaceId = (uint)(mix % 5) + 1,
            QueueId = (uint)(mix % 1_000),
            DueMs = seq * 10,
            SubmittedMs = seq * 7,
            Spec = new JobSpec
            {
                Priority = (byte)(mix % Limits.PriorityCount),
                Policy = mix % 4 == 0 ? RunPolicy.Default : null,
                Key = mix % 5 == 0 ? Encoding.UTF8.GetBytes($"key {mix % 100}") : default,
                Body = BodyOf(seq, mix % 3_000 == 0 ? BigPayloadBytes : (int)(mix % 400)),
            },
        };
    }

    public static ReadOnlyMemory<byte> BodyOf(long seq, int payloadBytes)
    {
        var payload = new byte[payloadBytes];
        for (var i = 0; i < payload.Length; i++)
        {
            payload[i] = (byte)((seq * 13) + (i * 7));
        }

        var body = new ArrayBufferWriter<byte>();
        new JobBody("type", "", [], [], payload).Write(body);
        return body.WrittenMemory;
    }

    public static NameKey NameKeyOf(long seq) => new((ulong)Mix(seq) | (1UL << 63), (ulong)Mix(seq + 77));

    public static bool IsSame(in JobRecord left, in JobRecord right) =>
        left with { Id = default, Spec = left.Spec with { Key = default, Body = default } }
        == right with { Id = default, Spec = right.Spec with { Key = default, Body = default } }
        && left.Id.Span.SequenceEqual(right.Id.Span)
        && left.Spec.Key.Span.SequenceEqual(right.Spec.Key.Span)
        && left.Spec.Body.Span.SequenceEqual(right.Spec.Body.Span);

    private static IEnumerable<string> Faults(IJobStore store, long index, long first)
    {
        var seqs = Enumerable.Range(0, Block).Select(i => first + i).ToArray();
        var jobs = new JobRecord[Block];
        var names = new NameRecord[Block];
        var outcomes = new OutcomeRecord[Block];
        store.ReadJobs(seqs, jobs);
        store.ReadNames([.. seqs.Select(NameKeyOf)], names);
        store.ReadOutcomes(seqs, outcomes);
        for (var i = 0; i < Block; i++)
        {
            var seq = seqs[i];
            if (seq <= index && !IsNeeded(seq, index) && !IsRetained(seq, index))
            {
                // Compaction may or may not have removed records that are no longer needed, so substitute the expected
                // value for any that are missing.
                jobs[i] = jobs[i].Seq == 0 ? KeptOf(seq) : jobs[i];
                names[i] = names[i].JobSeq == 0 && HasName(seq) ? NameOf(seq) : names[i];
                outcomes[i] = outcomes[i].Seq == 0 ? OutcomeAt(seq, index) : outcomes[i];
            }

            var isWhole = IsSame(jobs[i], seq <= index ? JobOf(seq) : default);
            if (!isWhole && (seq > index || IsNeeded(seq, index) || !IsSame(jobs[i], KeptOf(seq))))
            {
                yield return $"job {seq} of {index}: found {jobs[i]}";
            }

            if (!IsSame(names[i], seq <= index && HasName(seq) ? NameOf(seq) : default))
            {
                yield return $"name {seq} of {index}: found {names[i]}";
            }

            if (!IsSame(outcomes[i], OutcomeAt(seq, index)))
            {
                yield return $"outcome {seq} of {index}: found {outcomes[i]}";
            }
        }
    }

    private static JobRecord KeptOf(long seq)
    {
        var job = JobOf(seq);
        return job with { Spec = job.Spec with { Body = JobBody.Kept(job.Spec.Body) } };
    }

    private static bool IsSame(in NameRecord left, in NameRecord right) =>
        left with { FullJobId = default } == right with { FullJobId = default }
        && left.FullJobId.Span.SequenceEqual(right.FullJobId.Span);

    private static bool IsSame(in OutcomeRecord left, in OutcomeRecord right) =>
        left with { ResultOrError = default } == right with { ResultOrError = default }
        && left.ResultOrError.Span.SequenceEqual(right.ResultOrError.Span);

    private static bool HasName(long seq) => seq % 3 != 0;

    // Half of the ids are UUIDs, whose records are shorter.
    private static byte[] IdOf(long seq)
    {
        Span<byte> uuid = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(uuid, Mix(seq + 5));
        BinaryPrimitives.WriteInt64BigEndian(uuid[8..], seq);
        return Encoding.UTF8.GetBytes(seq % 2 == 0 ? new Guid(uuid, bigEndian: true).ToString() : $"order {seq}");
    }

    public static NameRecord NameOf(long seq) => new()
    {
        LookupKey = NameKeyOf(seq),
        JobSeq = seq,
        ContentHash = (ulong)Mix(seq + 3),
        FullJobId = seq % 2 == 0 ? default : IdOf(seq),
    };

    // Returns a run's outcome as of this index, or a default record if it has none.
    private static OutcomeRecord OutcomeAt(long seq, long index)
    {
        var end = index >= SecondEndOf(seq) ? SecondEndOf(seq) : EndOf(seq);
        return index < EndOf(seq) ? default : new OutcomeRecord
        {
            Seq = seq,
            State = end == EndOf(seq) ? RunState.Dead : RunState.Succeeded,
            QueueId = (uint)(Mix(seq) % 1_000),
            FencingToken = new FencingToken(end),
            AckType = end == EndOf(seq) ? AckType.Fail : AckType.Success,
            AttemptCount = (int)(end - seq),
            LeasedMs = end,
            FinishedMs = end + 1,
            ExpiresMs = end + 2,
            QueueOutcomeSeq = end + 3,
            ClusterOutcomeSeq = end + 4,
            ResultOrError = Encoding.UTF8.GetBytes($"{seq} ended at {end}"),
        };
    }

    // Returns the index of the entry that finishes the job. One job in ten never finishes. About one in sixteen
    // finishes twice: it dies, is requeued manually, and then succeeds.
    private static long EndOf(long seq) => seq % 10 == 0 ? long.MaxValue : seq + 1 + (Mix(seq + 1) % MaxDelay);

    private static long SecondEndOf(long seq) =>
        seq % 16 == 0 && EndOf(seq) != long.MaxValue
            ? seq + MaxDelay + 1 + (Mix(seq + 2) % (MaxDelay - 1))
            : long.MaxValue;

    private static long Mix(long value)
    {
        var mixed = (ulong)value + 0x9E3779B97F4A7C15;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return (long)((mixed ^ (mixed >> 31)) >> 1);
    }
}

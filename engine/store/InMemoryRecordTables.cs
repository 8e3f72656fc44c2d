using Sched.Engine;

namespace Sched.Store;

/// <summary>
/// The records of an in-memory store, by key. Sched.Testing and the simulator use them instead of a store on disk.
/// They are boxed so that resizing a dictionary does not copy large structs.
/// </summary>
public sealed class InMemoryRecordTables
{
    public Dictionary<long, object> Jobs { get; } = [];
    public Dictionary<NameKey, object> Names { get; } = [];
    public Dictionary<long, object> Outcomes { get; } = [];
    public Dictionary<FencingToken, object> Attempts { get; } = [];
    public Dictionary<ValueKey, object> Values { get; } = [];

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found) => Read(Names, keys, found);

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found) => Read(Jobs, seqs, found);

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found) => Read(Outcomes, seqs, found);

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) =>
        Read(Attempts, tokens, found);

    public void ReadValues(ReadOnlySpan<ValueKey> keys, Span<ValueRecord> found) => Read(Values, keys, found);

    private static void Read<TKey, TRecord>(
        Dictionary<TKey, object> records, ReadOnlySpan<TKey> keys, Span<TRecord> found)
        where TKey : notnull
        where TRecord : struct
    {
        for (var i = 0; i < keys.Length; i++)
        {
            found[i] = records.TryGetValue(keys[i], out var record) ? (TRecord)record : default;
        }
    }
}

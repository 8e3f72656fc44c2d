using Sched.Engine;

namespace Sched.Server.Storage;

/// <summary>A placeholder used until the store is open. Every call throws.</summary>
internal sealed class UnopenedStore : IJobStore
{
    private const string NotOpenMessage = "The store is not open yet.";

    public void Put(in JobRecord record) => throw new InvalidOperationException(NotOpenMessage);

    public void Put(in NameRecord record) => throw new InvalidOperationException(NotOpenMessage);

    public void Put(in OutcomeRecord record) => throw new InvalidOperationException(NotOpenMessage);

    public void Put(in AttemptRecord record) => throw new InvalidOperationException(NotOpenMessage);

    public void Put(in ValueRecord record) => throw new InvalidOperationException(NotOpenMessage);

    public void Put(in SessionRecord record) => throw new InvalidOperationException(NotOpenMessage);

    public void Put(in OutcomePage record) => throw new InvalidOperationException(NotOpenMessage);

    public void Put(in PeriodRecord record) => throw new InvalidOperationException(NotOpenMessage);

    public void ReadNames(ReadOnlySpan<NameKey> keys, Span<NameRecord> found) =>
        throw new InvalidOperationException(NotOpenMessage);

    public void ReadJobs(ReadOnlySpan<long> seqs, Span<JobRecord> found) =>
        throw new InvalidOperationException(NotOpenMessage);

    public void ReadOutcomes(ReadOnlySpan<long> seqs, Span<OutcomeRecord> found) =>
        throw new InvalidOperationException(NotOpenMessage);

    public void ReadAttempts(ReadOnlySpan<FencingToken> tokens, Span<AttemptRecord> found) =>
        throw new InvalidOperationException(NotOpenMessage);
}

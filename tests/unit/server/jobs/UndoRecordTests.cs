using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Storage;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A step of an undo ends before a job with a corrupt record.</summary>
public sealed class UndoRecordTests
{
    private const long CorruptSeq = 2;

    [Theory]
    [InlineData("none", true, 3)]
    [InlineData("job", true, 1)]
    [InlineData("outcome", true, 1)]
    [InlineData("key", true, 1)]
    [InlineData("job", false, 3)]
    [InlineData("outcome", false, 1)]
    [InlineData("compacted", false, 3)]
    public async Task Every_record_that_the_engine_reads_is_checked(string record, bool isRetained, int count)
    {
        UndoCandidate[] candidates = [new(1, 64), new(CorruptSeq, isRetained ? 64 : 0), new(3, 64)];

        var jobs = await UndoRecords.ReadUntilCorruptAsync(new Reader(record), default, candidates);

        Assert.Equal((count, 1), (jobs.Length, jobs[0].Seq));
    }

    // As in a node, only a read of one record throws.
    private sealed class Reader(string corrupt) : IRecordReader
    {
        public Task<JobRecord[]> ReadJobsAsync(long[] seqs) => Task.FromResult(Array.ConvertAll(seqs, seq =>
            seq != CorruptSeq ? new JobRecord { Seq = seq }
            : corrupt == "job" ? default
            : new JobRecord { Seq = seq, Spec = new JobSpec { Unique = new UniqueRule(new byte[1], 0, 0) } }));

        public Task<OutcomeRecord[]> ReadOutcomesAsync(long[] seqs) => Task.FromResult(Array.ConvertAll(seqs, seq =>
            seq == CorruptSeq && corrupt is "outcome" or "compacted" ? default : new OutcomeRecord { Seq = seq }));

        public Task<JobRecord> ReadJobAsync(long seq) => ReadAsync<JobRecord>("job");

        public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => throw new NotSupportedException();

        public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => ReadAsync<OutcomeRecord>("outcome");

        public Task<NameRecord> ReadNameAsync(NameKey key) => ReadAsync<NameRecord>("key");

        public Task<BlockRecord[]?> ReadBlockSlicesAsync(long[] seqs) => throw new NotSupportedException();

        public Task<OutcomePage[]> ReadOutcomePagesAsync(long[] pages) => throw new NotSupportedException();

        public Task<OutcomePage> ReadOutcomePageAsync(long page) => throw new NotSupportedException();

        public Task<PeriodRecord[]> ReadPeriodStatsAsync(PeriodKey[] keys) => throw new NotSupportedException();

        public Task<AttemptRecord> ReadAttemptAsync(FencingToken token) => throw new NotSupportedException();

        public Task<SessionRecord> ReadSessionAsync(uint number) => throw new NotSupportedException();

        private Task<T> ReadAsync<T>(string record)
            where T : struct => record == corrupt
            ? Task.FromException<T>(CorruptRecordException.ForMissingJob(CorruptSeq))
            : Task.FromResult(default(T));
    }
}

using System.Buffers;
using System.Runtime.InteropServices;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Store;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>A job ID stays reserved while its job is retained, whether or not a node has compacted its log.</summary>
public sealed class KnownIdTests : IDisposable
{
    private const ulong IdHigh = 0x0197f1b23c4d75b1;
    private const ulong IdLow = 0x8a6b7c8d9e000000;
    private const long HourMs = 3_600_000;

    private readonly TestDirectory _directory = new();
    private readonly Replica _shortens;
    private readonly Replica _keeps;
    private ulong _others = IdLow + 0x100000;

    public KnownIdTests()
    {
        (_shortens, _keeps) = (new Replica($"{_directory.Path}/a"), new Replica($"{_directory.Path}/b"));
        Do(new Genesis(0, new HashKey(1, 2), Guid.Empty, FeatureLevels.MaxSupported));
        Do(new OpenSession(new SessionId(1, 1), "default", ["q"], Limits.MaxSessionTtlMs, "w"));
    }

    public void Dispose()
    {
        _shortens.Dispose();
        _keeps.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_block_whose_first_jobs_were_purged_still_deduplicates_the_rest()
    {
        Do(new SubmitBlock("default", "q", Block(IdLow, 256)));
        Succeed(128);
        await PassDayAsync();

        Do(new SubmitBlock("default", "q", Block(IdLow, 64)));

        Assert.Equal(ResultCode.Duplicate, SubmitAgain(IdLow + 200));
    }

    [Fact]
    public async Task The_ID_of_a_job_deleted_late_stays_reserved_for_an_hour()
    {
        var job = new NewJob { Id = "order-17"u8.ToArray(), ContentHash = 1 };
        Do(new SubmitJobs("default", ["q"], [job]));
        Succeed(1);
        PutOthers();
        Pass((24 * HourMs) - 600_000);
        await _shortens.CheckpointAsync();
        Assert.Equal(ResultCode.Done, Do(new DeleteJobs("default", [new JobRef(job.Id)])).Items[0].Code);
        Pass(900_000);
        await ShortenAsync();

        Assert.Equal(ResultCode.Duplicate, Do(new SubmitJobs("default", ["q"], [job])).Items[0].Code);
    }

    [Fact]
    public async Task The_ID_of_a_job_deleted_twice_stays_reserved_for_an_hour()
    {
        var job = new NewJob { Id = "order-17"u8.ToArray(), ContentHash = 1 };
        var delete = new DeleteJobs("default", [new JobRef(job.Id)]);
        Do(new SubmitJobs("default", ["q"], [job]));
        Do(delete);
        PutOthers();
        Pass(3_000_000);
        await _shortens.CheckpointAsync();
        Assert.Equal(ResultCode.Done, Do(delete).Items[0].Code);
        Pass(900_000);
        await ShortenAsync();

        Assert.Equal(ResultCode.Duplicate, Do(new SubmitJobs("default", ["q"], [job])).Items[0].Code);
    }

    [Fact]
    public async Task The_ID_of_a_deleted_job_stays_reserved_for_an_hour_although_its_outcome_is_evicted()
    {
        var job = new NewJob { Id = "order-17"u8.ToArray(), ContentHash = 1 };
        var other = new NewJob { Id = "other"u8.ToArray(), ContentHash = 1 };
        Do(new PutQueue("default", "q", RunPolicy.Default) { History = new RetentionPolicy(1, 1) });
        Do(new SubmitJobs("default", ["q"], [job]));
        Succeed(1);
        PutOthers();
        Pass(1_200_000);
        await _shortens.CheckpointAsync();
        Assert.Equal(ResultCode.Done, Do(new DeleteJobs("default", [new JobRef(job.Id)])).Items[0].Code);
        _shortens.SetOutcomeCount(Limits.MaxOutcomesPerCluster);
        _keeps.SetOutcomeCount(Limits.MaxOutcomesPerCluster);
        Do(new SubmitJobs("default", ["other"], [other]));
        Do(new CancelJobs("default", [new JobRef(other.Id)], false));
        Pass(2_700_000);
        await ShortenAsync();

        Assert.Equal(ResultCode.Duplicate, Do(new SubmitJobs("default", ["q"], [job])).Items[0].Code);
    }

    [Fact]
    public void Cancelling_a_job_whose_block_record_is_lost_fails_instead_of_returning_not_found()
    {
        Do(new SubmitBlock("default", "q", Block(IdLow, 65)));
        _shortens.LoseFirstJobOfBlock();
        var cancel = new CancelJobs("default", [new JobRef(JobIds.FormatUuid(IdHigh, IdLow))], false);

        var failure = Assert.Throws<EntryFailedException>(() => _shortens.Apply(cancel));

        Assert.IsType<CorruptRecordException>(failure.InnerException);
    }

    [Fact]
    public void Repeating_a_finished_job_whose_block_record_is_lost_fails_instead_of_creating_it_again()
    {
        var submit = new SubmitBlock("default", "q", Block(IdLow, 65));
        Do(submit);
        Succeed(65);
        _shortens.LoseFirstJobOfBlock();

        var failure = Assert.Throws<EntryFailedException>(() => _shortens.Apply(submit));

        Assert.IsType<CorruptRecordException>(failure.InnerException);
    }

    private ResultCode SubmitAgain(ulong id) => Do(new SubmitJobs(
        "default", ["q"], [new NewJob { Id = JobIds.FormatUuid(IdHigh, id), ContentHash = 1 }])).Items[0].Code;

    private Result Do(Command command)
    {
        var result = _shortens.Apply(command);
        Assert.Equal(result.Items, _keeps.Apply(command).Items);
        Assert.Equal(_keeps.Digest, _shortens.Digest);
        return result;
    }

    private void Succeed(int jobs)
    {
        Do(new GrantLeases(1, jobs, jobs, 1L << 30));
        var granted = _keeps.Granted;
        Assert.Equal(jobs, granted.Sum(static block => block.Runs.Length));
        foreach (var block in granted)
        {
            var successes = new byte[(block.Runs.Length + 7) / 8];
            for (var i = 0; i < block.Runs.Length; i++)
            {
                successes[i / 8] |= (byte)(1 << (i % 8));
            }

            Do(new AckRuns(1, block.FirstToken, block.Runs.Length, successes, []));
        }
    }

    private async Task PassDayAsync()
    {
        PutOthers();
        Pass(25 * HourMs);
        await ShortenAsync();
    }

    private void Pass(long ms)
    {
        (_shortens.NowMs, _keeps.NowMs) = (_shortens.NowMs + ms, _keeps.NowMs + ms);
        for (var i = 0; i < 50; i++)
        {
            Do(new AdvanceTime(_keeps.NowMs));
        }
    }

    // Appends unrelated jobs to push the earlier records out of the log's tail, which is never compacted.
    private void PutOthers()
    {
        for (var i = 0; i < 50; i++, _others += 1_024)
        {
            var block = Block(_others, 256, bytes: 850);
            Do(new SubmitBlock("default", "other", block));
            Do(new DeleteJobs(
                "default", [.. Enumerable.Range(0, block.Count).Select(job => new JobRef(block.GetJobId(job)))]));
        }
    }

    private async Task ShortenAsync() => Assert.True(await _shortens.ShortenAsync() > 0, "nothing was removed");

    private static JobBlock Block(ulong id, int count, int bytes = 50)
    {
        var (hashes, lengths) = (new ulong[count], new ushort[count]);
        hashes.AsSpan().Fill(1);
        lengths.AsSpan().Fill((ushort)bytes);
        return new JobBlock
        {
            UuidHighBits = IdHigh,
            FirstUuidLowBits = id,
            DueMs = 0,
            SharedSpec = default,
            ContentHashes = MemoryMarshal.AsBytes(hashes.AsSpan()).ToArray(),
            Lengths = MemoryMarshal.AsBytes(lengths.AsSpan()).ToArray(),
            BodySuffixes = new byte[count * bytes],
        };
    }

    /// <summary>An engine with a real job store but no Raft log.</summary>
    private sealed class Replica : IDisposable
    {
        private readonly EntryWriter _writer = new();
        private readonly JobStore _store;
        private readonly EngineHost _host;
        private AppliedEntry? _last;
        private long _index;

        public Replica(string directory)
        {
            _store = Stores.Open(directory);
            _host = new EngineHost(_store);
            _host.EntryApplied += applied => _last = applied;
        }

        public long NowMs { get; set; } = 400 * 24 * HourMs;

        public ulong Digest => _host.Read(static engine => engine.Digest);

        public LeaseBlock[] Granted => [.. _last!.Effects.GrantedLeases];

        public Result Apply(Command command)
        {
            _writer.Begin(1, NowMs, 1);
            Assert.True(_writer.TryAdd(1, "test", command));
            _host.Apply(++_index, 1, new ReadOnlySequence<byte>(_writer.Finish()), null);
            return _last!.Results[0];
        }

        /// <summary>Overwrites the records of the jobs 1 to 65 with a block that starts at job 2.</summary>
        public void LoseFirstJobOfBlock() => _store.Put(new BlockRecord
        {
            FirstSeq = 2,
            NamespaceId = 1,
            QueueId = 1,
            FirstIdKey = new NameKey(3UL << 62, IdLow),
            Jobs = Block(IdLow, 64),
        });

        /// <summary>Skips the outcomes up to a number, which would take minutes to produce.</summary>
        public void SetOutcomeCount(long count) =>
            _host.Read(static engine => engine.State.History).LastOutcomeNumber = count;

        /// <summary>
        /// After a checkpoint, updates append a new record instead of overwriting the old one in memory.
        /// </summary>
        public Task<StoreCheckpoint> CheckpointAsync() => _store.CheckpointAsync(_index, withIndex: true);

        public async Task<int> ShortenAsync()
        {
            await CheckpointAsync();
            using var compactor = _store.OpenCompactor(new EngineRecordLiveness(_host), 1L << StoreFormat.PageSizeBits);
            var parts = 0;
            for (; compactor.TryCompact(isSpaceShort: true) is not null; parts++)
            {
            }

            return parts;
        }

        public void Dispose()
        {
            _host.Dispose();
            _store.Dispose();
        }
    }
}

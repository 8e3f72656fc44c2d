using System.Text;
using Microsoft.Extensions.Time.Testing;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Storage;
using Sched.Store;
using Sched.Tests.Engine;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Which jobs a node copies into its spike cache, and when it deletes them.</summary>
public sealed class SpikeCacheFillerTests : IDisposable
{
    private const long MinuteMs = 60_000;
    private const long NeverMinute = 1_000_000;
    private const int SpikeJobs = SpikePlanner.MinSpikeJobs;
    private const int Scattered = 2;
    private const long DiskIops = 100_000_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-store-").FullName;
    private readonly JobStore _store;
    private readonly EngineHost _host;
    private readonly Reader _reader;
    private long _spareBytes = 1L << 40;
    private long _maxJobs = 1_000_000;
    private long _nowMs;

    public SpikeCacheFillerTests()
    {
        _store = JobStore.Open(JobStoreOptions.SmallPreset, _directory, checkpoint: null, Assert.Fail);
        _host = new EngineHost(_store);
        _reader = new Reader(_store);
        Apply(ModelCheckedEngine.Genesis);
    }

    private SpikeCache Cache => _store.SpikeCache;

    private long LastSeq => _host.Read(static engine => engine.Runs.LastSeq);

    private IEnumerable<long> CachedSeqs => Cache.Files.SelectMany(static file => file.Seqs.ToArray());

    public void Dispose()
    {
        _host.Dispose();
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(9 * 60)]
    [InlineData(30 * 24 * 60)]
    [InlineData(200 * 24 * 60)]
    public async Task Scattered_jobs_are_copied_once_in_log_order_from_an_hour_before(long minute)
    {
        var seqs = Submit(SpikeJobs, Scattered, minute);
        AdvanceTo(minute - SpikePlanner.LookaheadMinutes - 1);
        await FillAsync();
        Assert.Empty(Cache.Files);

        AdvanceTo(minute - SpikePlanner.LookaheadMinutes);
        await FillAsync();
        AdvanceTo(minute - 10);
        var filler = await FillAsync();

        Assert.Equal(seqs, _reader.Seqs);
        Assert.Equal(seqs, CachedSeqs);
        Assert.Equal(0, filler.UncachedJobCount);
    }

    [Theory]
    [InlineData(SpikeJobs - 1, Scattered, 10, 0)]
    [InlineData(SpikeJobs, 1, 10, 0)]
    [InlineData(SpikeJobs, Scattered, 1, 0)]
    [InlineData(SpikeJobs, Scattered, 10, SpikeCounter.MaxJobBytes + 1)]
    public async Task Few_adjacent_imminent_or_large_jobs_are_not_copied(int jobs, int gap, long minute, int bytes)
    {
        Submit(jobs, gap, minute, bytes);

        await FillAsync();

        Assert.Empty(_reader.Seqs);
    }

    [Theory]
    [InlineData(12_000, false)]
    [InlineData(15_000, true)]
    public async Task A_spike_must_exceed_the_current_load_and_the_forecast_agrees(int jobs, bool isSpike)
    {
        Submit(SpikeJobs, 1, minute: 1);
        Submit(SpikeJobs, 1, minute: 2);
        Submit(jobs, Scattered, minute: 30);

        var filler = await FillAsync();

        Assert.Equal((isSpike ? jobs : 0, isSpike ? 0 : jobs), (_reader.Seqs.Count, ForecastReads(filler, 30, jobs)));
    }

    [Theory]
    [InlineData(30)]
    [InlineData(600)]
    public async Task The_forecast_uses_the_sizes_of_the_spike_and_not_those_of_its_namespace(long minute)
    {
        Submit(SpikeJobs, Scattered, minute, SpikeCounter.MaxJobBytes + 1);

        Assert.Equal(SpikeJobs, ForecastReads(await FillAsync(), minute, SpikeJobs));
    }

    [Fact]
    public async Task The_earliest_spike_comes_first_and_a_trickle_of_submissions_makes_few_files()
    {
        var later = Submit(SpikeJobs, Scattered, minute: 20);
        var earlier = Submit(SpikeJobs, Scattered, minute: 10);
        var added = new List<long>();
        for (var i = 0; i < 10; i++)
        {
            await FillAsync();
            added.AddRange(Submit(SpikePlanner.MinJobsPerFile, Scattered, minute: 10));
        }

        AdvanceTo(10 - SpikePlanner.FirstMinuteAhead);
        await FillAsync();

        Assert.Equal([.. earlier, .. later, .. added], _reader.Seqs);
        Assert.Equal([10_000, 10_000, 2_000, 3_000, 4_000, 1_000], Cache.Files.Select(static file => file.Seqs.Length));
    }

    [Theory]
    [InlineData(0, 20, 20)]
    [InlineData(0, 40, 30)]
    [InlineData(40, 50, 30)]
    [InlineData(41, 50, 50)]
    public async Task At_the_limit_a_spike_takes_the_room_of_a_later_or_a_long_overdue_spike(
        long nowMinute, long secondMinute, long cachedMinute)
    {
        _maxJobs = SpikeJobs;
        Submit(SpikeJobs, Scattered, minute: 30);
        await FillAsync();
        AdvanceTo(nowMinute);
        Submit(SpikeJobs, Scattered, secondMinute);

        await FillAsync();

        Assert.Equal(cachedMinute, Assert.Single(Cache.Files).Minute);
    }

    [Fact]
    public async Task The_next_runs_of_schedules_are_copied_and_so_are_those_that_a_put_has_replaced()
    {
        using var parser = new ModelCheckedEngine();
        parser.Apply(0, ModelCheckedEngine.Genesis, ScenarioLanguage.Parse("schedule s queue=q", parser));
        var step = ((PlanOccurrences)ScenarioLanguage.Parse($"occurrences s {2 * MinuteMs}", parser)).Steps[0];
        Submit(SpikeJobs, 1, minute: 2);
        var (schedules, runs) = (new Dictionary<int, long>(), new List<long>());
        foreach (var options in new[] { "", " priority=1" })
        {
            for (var i = 0; i < SpikePlanner.MinJobsPerFile; i++)
            {
                Submit(Scattered, 1, NeverMinute);
                Apply(ScenarioLanguage.Parse($"schedule s{i} queue=q{options}", parser));
                schedules.TryAdd(i, LastSeq);
                Apply(new PlanOccurrences([step with { Schedule = schedules[i], Revision = LastSeq }]));
                runs.Add(LastSeq);
            }

            await FillAsync();
        }

        Assert.Equal(runs, _reader.Seqs);
    }

    [Fact]
    public async Task The_index_stays_within_its_memory()
    {
        Submit(SpikeJobs, Scattered, minute: 10);
        _maxJobs = 4_000;

        var filler = await FillAsync();

        Assert.Equal((4_000, SpikeJobs - 4_000), (Cache.JobCount, filler.UncachedJobCount));
    }

    [Fact]
    public async Task Copying_stops_when_the_disk_fills_up_and_the_copies_are_deleted()
    {
        var seqs = Submit(SpikeJobs, Scattered, minute: 10);
        _reader.OnRead = () => _spareBytes = _reader.Seqs.Count < 2_000 ? _spareBytes : 1 << 20;
        await FillAsync();
        Assert.Equal(seqs[..2_000], CachedSeqs);

        _spareBytes = 0;
        await FillAsync();

        Assert.Empty(Cache.Files);
        Assert.Equal(2_000, _reader.Seqs.Count);
    }

    [Fact]
    public async Task Copying_stops_when_the_spike_begins()
    {
        Submit(SpikeJobs, Scattered, minute: 10);
        _reader.OnRead = () => AdvanceTo(_reader.Seqs.Count < 2_000 ? 0 : 10);

        await FillAsync();

        Assert.Equal(2_000, Cache.JobCount);
    }

    [Theory]
    [InlineData(false, 70, true)]
    [InlineData(false, 71, false)]
    [InlineData(true, 5, false)]
    [InlineData(true, 10, true)]
    [InlineData(true, 11, false)]
    public async Task Copies_are_deleted_with_their_jobs_except_during_the_spike_or_else_an_hour_later(
        bool areFinished, long minute, bool areKept)
    {
        var seqs = Submit(SpikeJobs, Scattered, minute: 10);
        await FillAsync();
        foreach (var part in seqs.Where(_ => areFinished).Chunk(100))
        {
            var jobs = part.Select(static seq => new JobRef(Encoding.UTF8.GetBytes($"{JobIds.FromSeq(seq)}")));
            Apply(new CancelJobs(JobEngine.DefaultNamespace, [.. jobs], Force: true));
        }

        AdvanceTo(minute);
        await FillAsync();

        Assert.Equal(areKept ? 1 : 0, Cache.Files.Count);
    }

    // Leaves out the reads for the bytes of small jobs.
    private static long ForecastReads(SpikeCacheFiller filler, long minute, long jobs) => (long)Math.Round(
        filler.CreateEstimator(nowMs: 0).EstimateSpike(minute * MinuteMs, jobs, 0).TotalSeconds * DiskIops / 100) * 100;

    private async Task<SpikeCacheFiller> FillAsync()
    {
        // The clock stands still and the disk is fast, so the pacer asks for no pause.
        var limits = new SpikeCacheLimits(DiskIops, _maxJobs * SpikeFile.IndexBytesPerJob, () => _spareBytes);
        var filler = new SpikeCacheFiller(_host, () => Cache, _reader, limits, new FakeTimeProvider());
        await filler.FillAsync(TestContext.Current.CancellationToken);
        return filler;
    }

    // Submits the jobs with gap - 1 others before each. Returns their sequence numbers.
    private long[] Submit(int count, int gap, long minute, int bodyBytes = 0)
    {
        var before = LastSeq;
        var job = new NewJob { DueMs = minute * MinuteMs, Spec = new JobSpec { Body = new byte[bodyBytes] } };
        var other = new NewJob { DueMs = NeverMinute * MinuteMs };
        foreach (var part in Enumerable.Range(1, count * gap).Select(i => i % gap == 0 ? job : other).Chunk(250))
        {
            Apply(new SubmitJobs(JobEngine.DefaultNamespace, ["q"], part));
        }

        Assert.Equal(before + (count * gap), LastSeq);
        return [.. Enumerable.Range(1, count).Select(i => before + (i * gap))];
    }

    private void AdvanceTo(long minute)
    {
        _nowMs = minute * MinuteMs;
        while (Apply(new AdvanceTime(_nowMs)).Code == ResultCode.Partial)
        {
        }
    }

    private Result Apply(Command command) => _host.Read(engine =>
    {
        var results = new Result[1];
        var header = new EntryHeader(engine.LastAppliedIndex + 1, 1, _nowMs, FeatureLevels.MaxSupported);
        engine.Apply(header, [command], results, new Effects());
        return results[0];
    });

    private sealed class Reader(JobStore store) : IPayloadReader
    {
        public List<long> Seqs { get; } = [];

        public Action? OnRead { get; set; }

        public Task<JobRecord[]> ReadJobsAsync(long[] seqs)
        {
            var jobs = new JobRecord[seqs.Length];
            store.ReadJobs(seqs, jobs);
            Seqs.AddRange(seqs);
            OnRead?.Invoke();
            return Task.FromResult(jobs);
        }

        public Task<ValueRecord[]> ReadValuesAsync(ValueKey[] keys) => throw new NotSupportedException();

        public Task<OutcomeRecord> ReadOutcomeAsync(long seq) => throw new NotSupportedException();
    }
}

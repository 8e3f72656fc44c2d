using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Storage;
using Sched.Tests.Model;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A checkpoint writes only the tickets and rows that have changed, and loads as the same state.</summary>
public sealed class SharedSegmentTests : IDisposable
{
    // With an options row each, their tickets and rows take 14 MB, which is enough to be shared.
    private const int Jobs = 200_000;
    private const long HourMs = 3_600_000;

    private static readonly Guid ClusterId = Guid.NewGuid();

    private readonly string _path = Directory.CreateTempSubdirectory("sched-segments-").FullName;
    private readonly EngineHost _host = new(new UnopenedStore());
    private readonly InMemoryJobStore _store = new();
    private readonly DataDirectory _directory;
    private CheckpointStore _checkpoints;
    private Action<long> _capture = static _ => { };
    private int _level;
    private int _submitted;
    private long _nowMs;
    private bool _isCorruptionKnown;
    private long _availableBytes = long.MaxValue;

    public SharedSegmentTests()
    {
        _directory = DataDirectory.Open(_path, "test", "n1");
        _directory.RecordClusterId(ClusterId);
        _host.ResetWithStore(_store);
        _checkpoints = Open();
    }

    private FileInfo[] Segments => new DirectoryInfo(_path).EnumerateFiles("*", SearchOption.AllDirectories)
        .Where(static file => file.Directory!.Name == "segments").ToArray();

    public void Dispose()
    {
        _directory.Dispose();
        _host.Dispose();
        Directory.Delete(_path, recursive: true);
    }

    [Fact]
    public async Task Submissions_cancellations_cascades_and_a_restart_rewrite_little()
    {
        var whole = await FillAsync();

        Submit(count: 100);
        Assert.InRange(await CheckpointAsync(), 1, whole / 5);
        Cancel(Enumerable.Range(1, 50).Select(static i => i * 3_001));
        Assert.InRange(await CheckpointAsync(), 1, whole / 5);
        Restart();
        AdvanceTo(3 * HourMs);
        Assert.InRange(await CheckpointAsync(), 1, whole / 5);
        Restart();
    }

    [Fact]
    public async Task A_segment_that_is_mostly_unused_is_replaced()
    {
        var whole = await FillAsync();

        Cancel(Enumerable.Range(1, Jobs * 9 / 10));
        for (var i = 0; i < 3; i++)
        {
            await CheckpointAsync();
        }

        Assert.InRange(Segments.Sum(static file => file.Length), 1, whole * 3 / 4);
        Restart();
    }

    [Fact]
    public async Task A_corrupt_segment_of_both_checkpoints_is_noticed_and_repaired_from_memory()
    {
        await FillAsync();
        await CheckpointAsync();
        var shared = Segments.MaxBy(static file => file.Length)!;
        Damage(shared);
        Assert.All(
            _checkpoints.FindFaults().DefaultIfEmpty(), fault => Assert.True(fault is { IsFatal: true }, $"{fault}"));
        MessageAssert.Mentions(Assert.Throws<InvalidDataException>(Open).Message, shared.Name);

        _isCorruptionKnown = true;
        await CheckpointAsync();
        await CheckpointAsync();

        Assert.Empty(_checkpoints.FindFaults());
        Restart();
    }

    [Fact]
    public async Task A_corrupt_segment_of_the_latest_checkpoint_causes_a_fallback()
    {
        await FillAsync();
        var (previous, state) = (_checkpoints.Current.Latest, ReadState());
        Submit(count: 1_000);
        await CheckpointAsync();
        Damage(Segments.MinBy(static file => file.Length)!);

        Assert.Equal(previous, Open().Current.Latest);

        Assert.Equal(state, ReadState());
        Assert.Single(Segments);
    }

    [Fact]
    public async Task A_checkpoint_that_does_not_fit_leaves_no_segment()
    {
        await FillAsync();
        var before = Segments.Select(static file => file.Name).ToArray();
        Submit(count: 10_000);
        _availableBytes = 100_000;

        await Assert.ThrowsAsync<IOException>(CheckpointAsync);

        Assert.Equal(before, Segments.Select(static file => file.Name));
        _availableBytes = long.MaxValue;
        await CheckpointAsync();
        Restart();
    }

    [Fact]
    public async Task Below_feature_level_3_a_checkpoint_is_one_file_in_the_old_format()
    {
        await FillAsync(FeatureLevels.Version1);

        var file = Assert.Single(_checkpoints.GetFiles(_checkpoints.Current.Latest));

        Assert.Equal(ReadState(), File.ReadAllBytes(Path.Combine(_path, file.Path)));
    }

    private static byte[] IdOf(int number) => Encoding.UTF8.GetBytes($"{number}");

    private static void Damage(FileInfo file)
    {
        var bytes = File.ReadAllBytes(file.FullName);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(file.FullName, bytes);
    }

    private CheckpointStore Open()
    {
        var part = new EngineCheckpointPart(_directory, _host)
        {
            Files = new SnapshotFiles(_path, _host)
            {
                IsCorruptionKnown = () => _isCorruptionKnown,
                GetAvailableBytes = () => _availableBytes,
            },
        };
        var checkpoints = new CheckpointStore(_path, [part], NullLogger.Instance);
        checkpoints.LoadLatest();
        _capture = part.CaptureState;
        return checkpoints;
    }

    private void Restart()
    {
        var state = ReadState();
        _host.ResetWithStore(_store);
        _checkpoints = Open();
        Assert.True(state.AsSpan().SequenceEqual(ReadState()));
    }

    private byte[] ReadState()
    {
        using var bytes = new MemoryStream();
        _host.WriteSnapshot(bytes);
        return bytes.ToArray();
    }

    private Task<long> FillAsync(int level = FeatureLevels.Version1Rc3)
    {
        _level = level;
        Apply(new Genesis(0, default, ClusterId, level));
        Submit(Jobs);
        return CheckpointAsync();
    }

    // Returns the size of the new files.
    private async Task<long> CheckpointAsync()
    {
        var (latest, before) = (_checkpoints.Current.Latest, _checkpoints.GetFiles(_checkpoints.Current.Latest));
        var id = new CheckpointId(latest.Index + 1, 1);
        _capture(id.Index);
        await _checkpoints.WriteAsync(
            new PendingCheckpoint(id, 0, [], []), static () => false, TestContext.Current.CancellationToken);
        return _checkpoints.GetFiles(id).Except(before).Sum(static file => file.Length);
    }

    private void Submit(int count)
    {
        var random = new Random(count);
        var spec = new JobSpec { Key = "key"u8.ToArray() };
        foreach (var some in Enumerable.Range(0, count).Chunk(1_000))
        {
            Apply(new SubmitJobs(JobEngine.DefaultNamespace, ["q"], Array.ConvertAll(some, _ => Job())));
        }

        NewJob Job() => new() { Id = IdOf(++_submitted), Spec = spec, DueMs = random.NextInt64(HourMs, 80 * HourMs) };
    }

    private void Cancel(IEnumerable<int> numbers)
    {
        foreach (var some in numbers.Chunk(100))
        {
            JobRef[] jobs = [.. some.Select(static number => new JobRef(IdOf(number)))];
            Apply(new CancelJobs(JobEngine.DefaultNamespace, jobs, Force: false));
        }
    }

    private void AdvanceTo(long ms)
    {
        _nowMs = ms;
        while (Apply(new AdvanceTime(ms)) == ResultCode.Partial)
        {
        }
    }

    private ResultCode Apply(Command command) => _host.Read(engine =>
    {
        var results = new Result[1];
        var header = new EntryHeader(engine.LastAppliedIndex + 1, 1, _nowMs, _level);
        engine.Apply(header, [command], results, new Effects());
        Assert.Contains(results[0].Code, (ResultCode[])[ResultCode.Done, ResultCode.Partial]);
        return results[0].Code;
    });
}

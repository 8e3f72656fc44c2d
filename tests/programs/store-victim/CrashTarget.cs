using Sched.Store;
using Sched.Tests.Fakes;

namespace Sched.Tests.StoreVictim;

/// <summary>
/// Writes the model's records, with random checkpoints and continuous compaction, until the process is killed. After a
/// restart it first verifies that every record is intact and that there are no extra records.
/// </summary>
internal sealed class CrashTarget(string directory, JobStore store, List<StoreCheckpoint> kept)
{
    private const int EntriesPerPulse = 64;
    private const int MaxReported = 5;
    private const long PageBytes = 1L << StoreFormat.PageSizeBits;

    private static readonly TimeSpan Pulse = TimeSpan.FromMilliseconds(4);

    private readonly Random _random = new();
    private long _index = kept.Count == 0 ? 0 : kept[0].AppliedIndex;
    private Task<StoreCheckpoint>? _checkpoint;
    private int _pulsesToCheckpoint;
    private int _checkpoints;

    public bool Verify()
    {
        var faults = StoreModel.Faults(store, _index).Take(MaxReported).ToList();
        faults.ForEach(fault => Console.WriteLine($"BROKEN {fault}"));
        Console.WriteLine(faults.Count == 0 ? $"VERIFIED {_index}" : $"BROKEN {_index}");
        return faults.Count == 0;
    }

    public async Task WriteAsync()
    {
        _ = Task.Run(ShortenAsync);
        using var pulse = new PeriodicTimer(Pulse);
        do
        {
            for (var i = 0; i < EntriesPerPulse; i++)
            {
                StoreModel.Apply(store, _index + 1);
                Volatile.Write(ref _index, _index + 1);
            }

            await CheckpointAsync();
        }
        while (await pulse.WaitForNextTickAsync());
    }

    private async Task ShortenAsync()
    {
        using var compactor = store.OpenCompactor(new ModelRecordLiveness(() => Volatile.Read(ref _index)), PageBytes);
        using var pulse = new PeriodicTimer(Pulse);
        while (compactor.TryCompact(isSpaceShort: true) is not null || await pulse.WaitForNextTickAsync())
        {
        }
    }

    private async Task CheckpointAsync()
    {
        if (_checkpoint is null && _pulsesToCheckpoint-- <= 0)
        {
            store.BeginCheckpoint(_index, withIndex: _checkpoints % 4 == 0);
            _checkpoint = store.CompleteCheckpointAsync(CancellationToken.None);
        }
        else if (_checkpoint is { IsCompleted: true })
        {
            kept = [await _checkpoint, .. kept.Take(1)];
            Manifest.Write(directory, kept);
            store.DeleteCheckpointsExcept(kept);
            _checkpoint = null;
            _pulsesToCheckpoint = _random.Next(80);
            _checkpoints++;
            Console.WriteLine($"CHECKPOINT {kept[0].AppliedIndex}");
        }
    }
}

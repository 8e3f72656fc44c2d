using Sched.Engine;
using Sched.Tests.Checker.Rules;

namespace Sched.Tests.Simulator.Checks;

/// <summary>Checks what one log entry reads, and the work that it leaves queued, against the engine's bounds.</summary>
internal sealed class EntryCost
{
    private const string Property = "entry-cost";

    // The largest job that the simulator submits, with its type.
    private const int MaxJobBytes = Limits.MaxPayloadBytes + 1_024;

    // The pass in progress, a failure, the latest status, and the status with which the wait began.
    private const int MaxQueuedUpdates = 4;

    private long _jobBytes;
    private long _lastReadBytes;
    private long _largestReadBytes;

    public void Reset() => (_jobBytes, _lastReadBytes, _largestReadBytes) = (0, 0, 0);

    public void CountRead(ReadOnlySpan<JobRecord> jobs)
    {
        _lastReadBytes = 0;
        foreach (ref readonly var job in jobs)
        {
            _lastReadBytes += job.Spec.VariableFieldBytes;
        }

        _jobBytes += _lastReadBytes;
        _largestReadBytes = Math.Max(_largestReadBytes, _lastReadBytes);
    }

    public void Check(long index, int featureLevel, int updates)
    {
        Rule.Hold(Property, updates <= MaxQueuedUpdates, $"Entry {index} leaves {updates} updates of one wait.");
        Rule.Hold(
            Property, _largestReadBytes <= RecordPrefetcher.RecordsPerChunk * MaxJobBytes,
            $"Entry {index} has read {_largestReadBytes} bytes at once.");

        // Only the last read may exceed the budget.
        Rule.Hold(
            Property,
            featureLevel < FeatureLevels.Version1 || _jobBytes - _lastReadBytes <= Limits.MaxReadBytesPerEntry,
            $"Entry {index} has read {_jobBytes} bytes.");
    }
}

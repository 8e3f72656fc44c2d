namespace Sched.Engine;

/// <summary>Reads dead runs one by one, in either direction.</summary>
/// <param name="runs">The runs. They must not change while being read.</param>
/// <param name="startAfterOutcome">The cluster-wide outcome sequence number to start after.</param>
/// <param name="isOldestFirst">True to read from oldest to newest; false for the reverse.</param>
internal sealed class DeadRunReader(DeadRuns runs, long startAfterOutcome, bool isOldestFirst)
{
    private readonly List<DeadRun> _buffer = [];
    private long _listPosition = runs.CountBeforeOutcome(isOldestFirst ? startAfterOutcome + 1 : startAfterOutcome);
    private int _bufferIndex;

    // The number of runs to read per batch. It starts small and doubles, because a listing that merges many queues
    // needs only a few runs from each queue.
    private int _readBatchSize = 2;

    public bool TryReadNext(out DeadRun run)
    {
        if (_bufferIndex == _buffer.Count)
        {
            RefillBuffer();
        }

        run = _buffer.Count == 0 ? default : _buffer[_bufferIndex++];
        return _buffer.Count > 0;
    }

    private void RefillBuffer()
    {
        _buffer.Clear();
        _bufferIndex = 0;
        _readBatchSize *= 2;
        if (isOldestFirst)
        {
            runs.ReadRange(_listPosition, Math.Min(runs.Count, _listPosition + _readBatchSize), _buffer);
            _listPosition += _buffer.Count;
        }
        else
        {
            runs.ReadRange(Math.Max(0, _listPosition - _readBatchSize), _listPosition, _buffer);
            _listPosition -= _buffer.Count;
            _buffer.Reverse();
        }
    }
}

using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// Lets concurrent readers share one read barrier on the replicated log. A reader that arrives while a barrier is in
/// progress waits for the next one, because the running barrier may have started before a write that the reader must
/// see.
/// </summary>
internal sealed class SharedBarrier(IReplicatedLog log)
{
    private Task<long>? _runningBarrier;
    private Task<long>? _nextBarrier;

    public Task<long> WaitAsync(long term, CancellationToken token)
    {
        Task<long> barrier;
        if (_runningBarrier is null or { IsCompleted: true })
        {
            barrier = _runningBarrier = log.ReadBarrierAsync(term, CancellationToken.None);
        }
        else
        {
            barrier = _nextBarrier ??= RunNextBarrierAsync(_runningBarrier, term);
        }

        return token.CanBeCanceled ? barrier.WaitAsync(token) : barrier;
    }

    private async Task<long> RunNextBarrierAsync(Task<long> running, long term)
    {
        // Yield first, so that WaitAsync stores this task in _next before the code below clears that field. Otherwise,
        // if the running barrier had already completed, _next would keep this finished task and all later readers would
        // get a stale result.
        await Task.Yield();
        try
        {
            await running;
        }
        catch (Exception)
        {
            // Ignore the previous barrier's failure. Its own readers receive the error, and the new barrier does not
            // depend on its result.
        }

        _runningBarrier = _nextBarrier;
        _nextBarrier = null;
        return await log.ReadBarrierAsync(term, CancellationToken.None);
    }
}

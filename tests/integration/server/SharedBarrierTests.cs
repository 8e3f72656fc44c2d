using System.Collections.Concurrent;
using Sched.Engine.Applier;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Concurrent readers share read barriers, which the log completes on a separate thread.</summary>
/// <remarks>The log's thread spins, so it needs a core of its own to interleave with the readers.</remarks>
[Collection(nameof(SerialCollection))]
public sealed class SharedBarrierTests
{
    private const int Readers = 16;
    private const long Barriers = 500_000;

    // The barriers take about 10 s on two idle cores.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Each_reader_gets_a_barrier_that_started_after_its_call()
    {
        using var log = new CountingLog();
        var (barrier, scheduler) = (new SharedBarrier(log), new SerialScheduler(usesThreadPool: true));

        var outdated = await Task.WhenAll(Enumerable.Range(0, Readers).Select(_ => ReadAsync()))
            .WaitAsync(Timeout, TestContext.Current.CancellationToken);

        Assert.Equal(0, outdated.Sum());

        async Task<int> ReadAsync()
        {
            var count = 0;
            while (count == 0 && log.Begun < Barriers)
            {
                await scheduler.RunAsync(async () =>
                {
                    var before = log.Begun;
                    count += await barrier.WaitAsync(1, CancellationToken.None) <= before ? 1 : 0;
                    return true;
                });
            }

            return count;
        }
    }

    private sealed class CountingLog : IReplicatedLog, IDisposable
    {
        private readonly ConcurrentQueue<TaskCompletionSource> _asked = [];
        private long _begun;
        private volatile bool _isOver;

        public CountingLog() => new Thread(Answer) { IsBackground = true }.Start();

        public event Action<long> LeadershipAcquired
        {
            add { }
            remove { }
        }

        public event Action<long> LeadershipLost
        {
            add { }
            remove { }
        }

        public long Begun => Interlocked.Read(ref _begun);

        public long LeaderTerm => 1;

        public long LastQuorumTimestamp => 0;

        public Task<ProposalOutcome> ProposeAsync(ReadOnlyMemory<byte> entry, long term, object context) =>
            throw new NotSupportedException();

        public async Task<long> ReadBarrierAsync(long term, CancellationToken cancellationToken)
        {
            var number = Interlocked.Increment(ref _begun);
            var answer = new TaskCompletionSource();
            _asked.Enqueue(answer);

            // Continue inline on the thread that completes the barrier, as the real log does when a quorum has
            // responded.
            await answer.Task.ConfigureAwait(false);
            return number;
        }

        public void Dispose() => _isOver = true;

        // Completes barriers after a random delay, to interleave with every step of the readers.
        private void Answer()
        {
            var random = new Random(1);
            while (!_isOver)
            {
                if (_asked.TryDequeue(out var asked))
                {
                    // Spin for a few microseconds.
                    for (var left = random.Next(3_000); left > 0; left--)
                    {
                        _ = Begun;
                    }

                    asked.SetResult();
                }
                else
                {
                    // If this thread shares a core with the readers, each barrier would otherwise cost a time slice.
                    Thread.Yield();
                }
            }
        }
    }
}

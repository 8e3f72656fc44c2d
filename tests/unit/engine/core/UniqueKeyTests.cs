using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Simulates jobs that write three versions of one document, in every interleaving of submits, starts and completions.
/// </summary>
public sealed class UniqueKeyTests
{
    private const int Versions = 3;
    private const int MaxSteps = 7;

    private static readonly string[] Steps =
    [
        "submit", "start", "retry 1", "retry 2", "retry 3", "fail 1", "fail 2", "fail 3", "finish 1", "finish 2",
        "finish 3",
    ];

    [Theory]
    [InlineData(UniqueScope.WhilePending, UniqueConflict.Replace, false)]
    [InlineData(UniqueScope.WhilePending, UniqueConflict.Latest, false)]
    [InlineData(UniqueScope.WhileActive, UniqueConflict.Latest, true)]
    public void Old_data_is_never_written_after_new_data(UniqueScope scope, UniqueConflict conflict, bool isAlone)
    {
        var rule = new UniqueRule("document-7"u8.ToArray(), scope, conflict);
        var orders = 0;
        Try([]);
        Assert.InRange(orders, 10, int.MaxValue);

        void Try(List<string> steps)
        {
            using var writing = new Writing(rule, isAlone);
            if (!steps.TrueForAll(writing.TryDo))
            {
                return;
            }

            if (steps.Count == MaxSteps)
            {
                orders++;
                return;
            }

            foreach (var step in Steps)
            {
                Try([.. steps, step]);
            }
        }
    }

    /// <summary>A cluster with one worker, running jobs that write successive versions of a value.</summary>
    private sealed class Writing(UniqueRule rule, bool isAlone) : IDisposable
    {
        private readonly NearLimitEngine _cluster = new();
        private int _submitted;
        private long _written;

        /// <summary>Returns false if the step cannot be taken now, or has no effect.</summary>
        public bool TryDo(string step)
        {
            // Longer than the retry delay.
            _cluster.ClockMs += 600_000;
            _cluster.Apply(new AdvanceTime(_cluster.ClockMs));
            return step switch
            {
                "submit" => TrySubmit(),
                "start" => TryStart(),
                _ => TryEnd(step[^1] - '0', step[..^2] switch
                {
                    "retry" => AckType.Retry,
                    "fail" => AckType.Fail,
                    _ => AckType.Success,
                }),
            };
        }

        public void Dispose() => _cluster.Dispose();

        private bool TrySubmit()
        {
            if (_submitted == Versions)
            {
                return false;
            }

            _submitted++;
            Assert.Equal(
                ResultCode.Done, _cluster.Submit(1, new NewJob { Spec = new JobSpec { Unique = rule } }).Items[0].Code);
            Assert.True(CountOf(RunState.Ready) + CountOf(RunState.Scheduled) <= 1, "Two jobs wait.");
            return true;
        }

        private bool TryStart()
        {
            if (_cluster.Grant() == 0)
            {
                return false;
            }

            var run = Assert.Single(Assert.Single(_cluster.Effects.GrantedLeases).Runs);
            Assert.False(IsOutdated(run.Seq), "The old version is written although there is a new one.");
            Assert.True(!isAlone || CountOf(RunState.Leased) == 1, "Both versions are written at once.");
            return true;
        }

        private bool TryEnd(int seq, AckType ackType)
        {
            if (StateOf(seq) != RunState.Leased)
            {
                return false;
            }

            var item = new AckItem(seq, _cluster.Engine.Runs.Find(seq)!.Value.LeaseToken, ackType, default);
            _cluster.Apply(new AckRuns(1, default, 0, default, [item]));
            var isWaiting = StateOf(seq) is RunState.Scheduled or RunState.Ready;
            Assert.Equal(ackType == AckType.Retry && !IsOutdated(seq), isWaiting);
            _written = ackType == AckType.Success ? Math.Max(_written, seq) : _written;
            return true;
        }

        // Whether a newer version has been written or is still pending. A newer version that failed permanently does
        // not make this one outdated.
        private bool IsOutdated(long seq) =>
            _written > seq
            || Enumerable.Range(1, Versions).Any(newer => newer > seq && StateOf(newer) != RunState.None);

        private int CountOf(RunState state) => Enumerable.Range(1, Versions).Count(seq => StateOf(seq) == state);

        // Returns None if the run has finished.
        private RunState StateOf(int seq) => _cluster.Engine.Runs.Find(seq)?.State ?? RunState.None;
    }
}

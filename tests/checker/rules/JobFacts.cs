using Sched.Engine;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>Everything the history shows about a job ID.</summary>
internal sealed class JobFacts(string name)
{
    private readonly List<(long Index, Move Move)> _moves = [];

    public string Name => name;

    /// <summary>The job's earliest allowed start, in true time; null if it was never submitted.</summary>
    public long? DueAt { get; private set; }

    /// <summary>True if a submit was acknowledged, so the job must not be lost.</summary>
    public bool IsAcknowledged { get; set; }

    /// <summary>The run with this ID; null before the first submit.</summary>
    public RunFacts? Run { get; set; }

    /// <summary>True if the job was deleted along with its namespace.</summary>
    public bool IsForgotten { get; private set; }

    public void Forget() => (Run, IsForgotten) = (null, true);

    /// <summary>
    /// True if a schedule started two runs for the occurrence with this ID, which can happen if the clock is rewound
    /// and the schedule is redefined. Reads may then return either run.
    /// </summary>
    public bool HasTwoRuns { get; set; }

    /// <summary>The result of each submit of this job, with its log index.</summary>
    public List<(long Index, ResultCode Code)> Submits { get; } = [];

    /// <summary>The result of each cancellation of this job, with its log index.</summary>
    public List<(long Index, ResultCode Code, RunState State)> Cancels { get; } = [];

    /// <summary>The result of each requeue, move or reschedule of this job, with its log index.</summary>
    public List<(long Index, ResultCode Code, RunState State)> Changes { get; } = [];

    /// <summary>Handlers that are running.</summary>
    public List<RunningHandler> Running { get; } = [];

    /// <summary>Records a submit. If a retry has a different due time, the earliest applies.</summary>
    public void Ask(long dueAt) => DueAt = Math.Min(DueAt ?? long.MaxValue, dueAt);

    public void Add(long index, in Move move) => _moves.Add((index, move));

    /// <summary>
    /// Returns whether the job was in the given state at any log index from <paramref name="fromIndex"/> on. The job is
    /// in <see cref="RunState.None"/> before its first submit and after its record has expired.
    /// </summary>
    public bool Was(RunState state, long fromIndex, long clockMs) => HasTwoRuns
        ? _moves.GroupBy(static each => each.Move.Seq).Any(run => Was(run, state, fromIndex, clockMs))
        : Was(_moves, state, fromIndex, clockMs);

    /// <summary>Returns whether the job has been unfinished since the given index.</summary>
    public bool IsLiveSince(long index)
    {
        for (var i = _moves.Count - 1; i >= 0 && RunFacts.IsLiveIn(_moves[i].Move.State); i--)
        {
            if (_moves[i].Index <= index)
            {
                return true;
            }
        }

        return false;
    }

    private static bool Was(IEnumerable<(long Index, Move Move)> moves, RunState state, long fromIndex, long clockMs)
    {
        foreach (var (index, move) in moves.Reverse())
        {
            var isSo = move.State == state
                || (move.IsInDoubt && state == RunState.Ready)
                || (state == RunState.None && move.KeptUntilMs > 0 && move.KeptUntilMs <= clockMs);
            if (isSo || index <= fromIndex)
            {
                return isSo;
            }
        }

        return state == RunState.None;
    }
}

/// <summary>A running handler.</summary>
/// <param name="SleptBefore">Total machine suspension time when the handler started.</param>
internal sealed record RunningHandler(string Worker, long Token, long StartedAt, long SleptBefore)
{
    public bool IsStopped { get; set; }
}

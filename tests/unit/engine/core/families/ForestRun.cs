using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>
/// Runs a <see cref="RandomForest"/> on a few slots, with crashes, while a producer keeps the namespace full of jobs
/// that never run. Time passes only when no job can run, so a timeout cannot hide a deadlock of unrelated families.
/// </summary>
internal sealed class ForestRun : IDisposable
{
    private const int MaxRounds = 20_000;

    // Longer than any precedence of an idle family, and much shorter than the timeout of a suspension.
    private const long MaxIdleMs = 24 * 3_600_000L;

    private readonly KeyedEngine _cluster;
    private readonly Random _random;
    private readonly RandomForest _forest;
    private readonly ForestHandler _handler;
    private readonly Queue<int> _unsubmittedRoots;
    private readonly Queue<long> _fillers = [];
    private readonly List<(LeaseRef Lease, IEnumerator<ResultCode> Commands)> _running = [];

    // More lost sessions could use up a job's free returns.
    private int _crashesLeft = Limits.MaxUncountedReleases;
    private long _lastActiveMs;

    public ForestRun(int seed)
    {
        _cluster = new KeyedEngine(seed % 2 == 0 ? FeatureLevels.Version1Rc3 : FeatureLevels.Version1, hasTwin: false);
        _random = new Random(seed);
        _forest = new RandomForest(_random);
        _handler = new ForestHandler(_cluster, _forest);
        _unsubmittedRoots = new(Enumerable.Range(0, _forest.Roots.Length).OrderBy(_ => _random.Next()));
        _cluster.SetQueue(ordering: KeyOrdering.Continue);
        _cluster.SetQuotas(_forest.Quotas);
    }

    /// <summary>The results of the handlers' commands.</summary>
    public HashSet<ResultCode> Codes { get; } = [];

    /// <summary>The limits for which jobs have waited.</summary>
    public HashSet<FamilyLimit> Shortages { get; } = [];

    public bool HasLostPrecedence { get; private set; }

    private JobEngine Engine => _cluster.Engine;

    public void Run()
    {
        var slots = _random.Next(1, 5);
        for (var round = 0; _unsubmittedRoots.Count > 0 || _handler.LiveJobs.Any(); round++)
        {
            Assert.True(round < MaxRounds, $"The families do not finish. {Describe()}");
            Produce();
            Lease(slots);
            if (_running.Count > 0)
            {
                ContinueHandler();
                Crash();
            }
            else if (_handler.LiveJobs.Any())
            {
                WaitForTimer();
            }

            CheckUsage();
        }

        Assert.True(_forest.HasLinks || !HasLostPrecedence, "A family that waits for no other family was idle.");
        Array.ForEach([.. _fillers], seq => _cluster.CancelJob(seq));
        Assert.Equal((0, 0), (_cluster.GetUsedBytes(), Engine.State.Waits.ReferenceCount));
    }

    public void Dispose() => _cluster.Dispose();

    // The producer gives up a job only to make room for a root.
    private void Produce()
    {
        if (_unsubmittedRoots.TryPeek(out var root))
        {
            if (_handler.TrySubmitRoot(root))
            {
                _unsubmittedRoots.Dequeue();
            }
            else if (_fillers.TryDequeue(out var seq))
            {
                _cluster.CancelJob(seq);
                return;
            }
        }

        var filler = new NewJob { Spec = new JobSpec { Body = new byte[8_192] } };
        while (_cluster.Apply(new SubmitJobs(Namespace, ["idle"], [filler])).Items[0] is { Code: ResultCode.Done } item)
        {
            _fillers.Enqueue(item.RunSeq);
        }
    }

    private void Lease(int slots)
    {
        foreach (var lease in _cluster.LeaseResumable(slots - _running.Count))
        {
            var earlierFailures = Engine.SavedStates.Find(lease.Seq)?.EarlierFailureCount ?? 0;
            Assert.Equal((1, 0), (_cluster.GetRun(lease.Seq).Attempts, earlierFailures));
            _running.Add((lease, _handler.Run(lease).GetEnumerator()));
        }
    }

    private void ContinueHandler()
    {
        var index = _random.Next(_running.Count);
        var (lease, commands) = _running[index];
        Assert.True(commands.MoveNext());
        Codes.Add(commands.Current);
        _lastActiveMs = _cluster.ClockMs;
        if (_cluster.GetLiveState(lease.Seq) != RunState.Leased)
        {
            _running.RemoveAt(index);
        }
    }

    private void Crash()
    {
        switch (_random.Next(100))
        {
            case 0:
                _cluster.Restart();
                break;
            case < 3 when _crashesLeft-- > 0:
                _cluster.ReplaceSession();
                _running.Clear();
                break;
            case < 10 when _running is [var (lease, _), ..]:
                _cluster.Release(new RunRef(lease.Seq, lease.Token));
                _running.RemoveAt(0);
                break;
        }
    }

    private void WaitForTimer()
    {
        var dueMs = Engine.DueRunQueries.NextDueMs;
        Assert.True(dueMs - _lastActiveMs < MaxIdleMs, $"The families are deadlocked. {Describe()}");
        _cluster.Advance(Math.Max(0, dueMs - _cluster.ClockMs));
    }

    // Saves and suspensions are never rejected, so they are outside the bound.
    private void CheckUsage()
    {
        var (jobs, bytes) = (Engine.Runs.LiveCount, _cluster.GetUsedBytes());
        foreach (var seq in _handler.LiveJobs)
        {
            var claim = Engine.Capacity.FindClaim(seq);
            jobs += claim is { IsWaiting: false } ? claim.Need.Jobs : 0;
            bytes -= Engine.SavedStates.Find(seq) is { HasState: true } ? Limits.MaxSavedStateBytes : 0;
            bytes -= Engine.Waits.FindSuspension(seq) is null ? 0 : Limits.QuotaBytesPerWaitTarget;
            Shortages.Add(claim is { IsWaiting: true } ? Engine.Capacity.FindShortage(claim) : FamilyLimit.None);
        }

        bytes -= Limits.MaxInlineResultBytes * _handler.LiveJobs.Select(Engine.Waits.FindSuspension)
            .OfType<WaitView>().DistinctBy(static wait => wait.Targets[0].Target).Count();
        var lapsedCount = Engine.Capacity.GetPrecedence(1).Lapsed.Length;
        HasLostPrecedence |= lapsedCount > 0;
        Assert.InRange(2 * jobs, 0, (5 + (2 * lapsedCount)) * _forest.Quotas.Jobs);
        Assert.InRange(2 * bytes, 0, (5 + (2 * lapsedCount)) * _forest.Quotas.PayloadBytes);
    }

    private string Describe()
    {
        var precedence = Engine.Capacity.GetPrecedence(1);
        var jobs = _handler.LiveJobs.Select(seq =>
            $"{string.Join('/', Engine.Families.ListAncestors(seq).Append(seq))} {_cluster.GetLiveState(seq)} for "
            + (Engine.Capacity.FindClaim(seq) is { IsWaiting: true } claim
                ? $"{Engine.Capacity.FindShortage(claim)}"
                : $"{_cluster.GetRun(seq).FamilyWait}"));
        return $"{_forest.ResumeLimits}, precedence {precedence.HolderSeq}, "
            + $"lost by [{string.Join(", ", precedence.Lapsed)}]:\n{string.Join(", ", jobs)}";
    }
}

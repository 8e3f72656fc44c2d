using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Invariants that must hold after any commands, checked without the reference model.</summary>
public sealed class PropertyTests
{
    private static readonly string[] Namespaces = ["default", "closed"];

    private readonly Dictionary<long, (int Least, int Most)> _attempts = [];
    private Dictionary<long, int> _earlierFailures = [];
    private FencingToken _lastToken = FencingToken.None;

    [Theory, Seeds(8)]
    public void Runs_are_counted_once_and_fencing_tokens_and_attempts_only_grow(int seed) =>
        RandomList.Run(seed, engine =>
        {
            CheckThatEachRunIsCountedOnce(engine);
            CheckFencingTokens(engine);
            CheckAttempts(engine);
        });

    private static void CheckThatEachRunIsCountedOnce(ModelCheckedEngine engine)
    {
        var counted = Queues(engine.Engine).Sum(queue =>
            queue.ScheduledCount + queue.ReadyCount + queue.LeasedCount + queue.SucceededCount + queue.DeadCount
            + queue.CancelledCount + queue.ExpiredCount + queue.UnknownOutcomeCount);
        counted += engine.State.Runs.Values.Count(
            run => run.KeepsPayload && !engine.Engine.History.HasDeadPayload(run.Seq));

        var scheduled = engine.State.Runs.Values.Count(
            static run => run.Schedule is not null && run.Spec.TriggeredScheduleName.IsEmpty);
        Assert.Equal(engine.Submitted + scheduled, counted);
    }

    // A run has one current token, and each lease has a greater token than all earlier leases.
    private void CheckFencingTokens(ModelCheckedEngine engine)
    {
        foreach (var block in engine.Effects.GrantedLeases)
        {
            Assert.True(block.FirstToken > _lastToken);
            _lastToken = block.FirstToken.Plus(block.Runs.Length - 1);
        }

        var held = Leases(engine.Engine);
        Assert.Equal(held.Count, held.DistinctBy(lease => lease.Run.Seq).Count());
        Assert.Equal(held.Count, held.DistinctBy(lease => lease.Token).Count());
        Assert.All(held, lease => Assert.Equal(lease.Token, engine.Engine.Runs.Find(lease.Run.Seq)!.Value.LeaseToken));
        Assert.All(held, lease => Assert.Equal(RunState.Leased, engine.StateOf(lease.Run.Seq)));
    }

    // The attempt number grows by one, or stays the same after a release, unless the job was requeued.
    // Progress moves attempts to the earlier failures, before or after a grant of the same entry.
    private void CheckAttempts(ModelCheckedEngine engine)
    {
        if (engine.Commands.Any(command => command is RequeueJobs or RescheduleJobs or ChildStep))
        {
            _attempts.Clear();
        }

        var before = _earlierFailures;
        _earlierFailures = engine.State.Waits.Holders.ToDictionary(
            static run => run.Seq, static run => run.Saved?.EarlierFailures ?? 0);
        foreach (var run in engine.Effects.GrantedLeases.SelectMany(block => block.Runs))
        {
            int[] counts = [.. new[] { before, _earlierFailures }.Select(
                failures => run.Attempt + failures.GetValueOrDefault(run.Seq))];
            if (_attempts.TryGetValue(run.Seq, out var last))
            {
                Assert.InRange(counts.Max(), last.Least, last.Most + 1 + counts.Max() - counts.Min());
            }

            _attempts[run.Seq] = (counts.Min(), counts.Max());
        }
    }

    private static IEnumerable<QueueView> Queues(JobEngine engine) =>
        Namespaces
            .SelectMany(name =>
                engine.Namespaces.TryGetNumber(name, out var space) ? engine.Queues.ListNumbersInNamespace(space) : [])
            .Select(engine.Queues.GetView);

    private static List<LeaseView> Leases(JobEngine engine)
    {
        var held = new List<LeaseView>();
        foreach (var session in engine.Sessions.OpenSessionNumbers)
        {
            engine.Sessions.ListLeases(session, held);
        }

        return held;
    }
}

using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// Runs jobs from submit to accepted ack on one scheduler, with virtual time and an unreliable log. Failures must be
/// reproducible, so the first test checks that two runs of a seed are identical.
/// </summary>
[Collection(nameof(SerialCollection))]
public sealed class DeterministicLeaderTests
{
    private const int Seeds = 1_000;

    // The maximum number of tries to get a run that queues no work to the thread pool. The test runner also uses the
    // pool, so some tries are noisy. One clean try proves that our code does not use the pool.
    private const int QuietRunsTried = 50;

    // Events that must occur within 1,000 seeds for the test to be meaningful.
    private static readonly string[] RareEvents =
    [
        nameof(CommitUnknownException), nameof(NotLeaderException), nameof(ResultCode.Duplicate), "died",
        "resumed True",
        "attempt 3", "follow-up", "Success False", DisconnectReason.WorkerShutdown, DisconnectReason.NotLeader,
    ];

    [Fact]
    public void One_seed_gives_the_same_result_twice() => Assert.NotEmpty(RunTwice(seed: 1));

    [Fact]
    [Trait("Category", "Scheduled")]
    public void A_thousand_seeds_give_the_same_result_twice()
    {
        var unseen = RareEvents.ToList();
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var lines = RunTwice(seed);
            unseen.RemoveAll(rare => lines.Any(line => line.Contains(rare, StringComparison.Ordinal)));
        }

        Assert.Empty(unseen);
    }

    private static IReadOnlyList<string> RunTwice(int seed)
    {
        var first = Run(seed, out var isQuiet);
        var second = Run(seed, out var isSecondQuiet);
        for (var i = 0; i < first.Count && i < second.Count; i++)
        {
            Assert.True(first[i] == second[i], $"Seed {seed}, line {i}: '{first[i]}', then '{second[i]}'.");
        }

        Assert.Equal(first.Count, second.Count);
        isQuiet |= isSecondQuiet;
        for (var i = 0; i < QuietRunsTried && !isQuiet; i++)
        {
            Run(seed, out isQuiet);
        }

        Assert.True(isQuiet, $"Seed {seed} runs something on the thread pool.");
        return first;
    }

    private static IReadOnlyList<string> Run(int seed, out bool isQuiet)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return RunWithoutContext(seed, out isQuiet);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private static IReadOnlyList<string> RunWithoutContext(int seed, out bool isQuiet)
    {
        using var world = new World(seed);
        try
        {
            var before = ThreadPool.CompletedWorkItemCount;
            var lines = world.Run();
            isQuiet = ThreadPool.CompletedWorkItemCount == before;
            return lines;
        }
        catch (Exception error)
        {
            throw new InvalidOperationException(
                $"Seed {seed} failed:\n{string.Join('\n', world.Transcript.Lines.TakeLast(40))}", error);
        }
    }
}

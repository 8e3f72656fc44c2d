using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Searches for families that cannot finish in a full namespace. <c>SCHED_LONG=1</c> runs 50 times as many forests;
/// <c>SCHED_SEED=n</c> sets the first seed.
/// </summary>
public sealed class DeadlockSearchTests
{
    private const int Forests = 60;

    [Fact]
    public void Every_family_finishes_or_is_too_large_without_using_an_attempt_or_exceeding_the_bound()
    {
        var count = Environment.GetEnvironmentVariable("SCHED_LONG") == "1" ? 50 * Forests : Forests;
        _ = int.TryParse(Environment.GetEnvironmentVariable("SCHED_SEED"), out var first);
        var (codes, shortages, hasLostPrecedence) = (new HashSet<ResultCode>(), new HashSet<FamilyLimit>(), false);
        var failures = new List<string>();

        foreach (var seed in Enumerable.Range(first, count))
        {
            using var run = new ForestRun(seed);
            if (Record.Exception(run.Run) is { } fault)
            {
                failures.Add($"Seed {seed}: {fault.Message}");
            }

            codes.UnionWith(run.Codes);
            shortages.UnionWith(run.Shortages);
            hasLostPrecedence |= run.HasLostPrecedence;
        }

        Assert.True(failures.Count == 0, $"{failures.Count} forests failed.\n{string.Join('\n', failures.Take(5))}");
        Assert.Superset(
            new HashSet<ResultCode>
            {
                ResultCode.FamilyTooLarge, ResultCode.WaitsForCapacity, ResultCode.TooManyWaitReferences,
            },
            codes);
        Assert.Superset(
            new HashSet<FamilyLimit>
            {
                FamilyLimit.Jobs, FamilyLimit.Bytes, FamilyLimit.SavedStates, FamilyLimit.WaitReferences,
            },
            shortages);
        Assert.True(hasLostPrecedence);
    }
}

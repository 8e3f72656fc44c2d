using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Checks random commands against the reference model. <c>SCHED_LONG=1</c> runs 100,000 command sequences;
/// <c>SCHED_SEED=n</c> sets the first seed.
/// </summary>
public sealed class RandomCommandTests
{
    internal const int Lists = 72;
    private const int ListsLong = 100_000;

    [Theory, Seeds(Lists)]
    public void The_engine_conforms_to_the_reference_model(int seed)
    {
        var lists = Environment.GetEnvironmentVariable("SCHED_LONG") == "1" ? ListsLong : Lists;
        _ = int.TryParse(Environment.GetEnvironmentVariable("SCHED_SEED"), out var first);

        for (var offset = seed; offset < lists; offset += Lists)
        {
            Assert.NotEmpty(RandomList.Run(first + offset));
        }
    }

    // A run with an open batch finishes after its backfill or schedule was deleted, and a new schedule adopts it.
    [Theory]
    [InlineData(1_016)]
    [InlineData(3_026)]
    public void Seeds_that_once_failed_conform_too(int seed) => Assert.NotEmpty(RandomList.Run(seed));
}

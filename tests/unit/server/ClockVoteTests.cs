using Sched.Server.Monitors;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Tests choosing the correct time when some clocks are wrong. All times are in seconds.</summary>
public sealed class ClockVoteTests
{
    private const long Hour = 3_600;
    private const long TenMinutes = 600;

    // Null means that the member's clock is unknown.
    public static TheoryData<double?[], double?> Votes => new()
    {
        { [0], 0 },
        { [0, 0.5], 0 },
        { [0, 1.5], null },
        { [0, 0.2, Hour], 0 },
        { [-Hour, 5, 5.3], 5 },
        { [0, 0.2, null], 0 },
        { [0, Hour, null], null },
        { [0, null, null], null },
        { [0, 2, 4], null },
        { [0, 0.9, 1.1], 0.9 },
        { [0, 0.1, 0.2, Hour, Hour], 0 },
        { [0, 0.1, Hour, Hour, null], null },
    };

    // Columns: node clocks, time of the last log entry, expected start time.
    public static TheoryData<double?[], double?, double?> Starts => new()
    {
        { [5], null, 5 },
        { [5], 4, 5 },
        { [5], 9, 9 },
        { [TenMinutes], 0, TenMinutes },
        { [TenMinutes + 1], 0, 0 },
        { [Hour, Hour, 5], 0, 0 },
        { [5, Hour, null], 0, 5 },
        { [-Hour, Hour, null], 0, 0 },
        { [Hour, Hour, Hour], null, Hour },
        { [5, null, null], 0, null },
        { [Hour, 5, 5], null, 5 },
        { [Hour, 5, null], null, 5 },
    };

    [Theory, MemberData(nameof(Votes))]
    public void The_clocks_of_a_majority_within_one_second_decide(double?[] clocks, double? right) =>
        Assert.Equal(Ticks(right), ClockVote.FindMajorityOffset([.. clocks.Select(Ticks)]));

    [Theory, MemberData(nameof(Starts))]
    public void After_the_whole_cluster_was_down_time_is_never_ahead_of_a_majority(
        double?[] clocks, double? log, double? time) =>
        Assert.Equal(Ticks(time), InitialClusterTime.ChooseOffset([.. clocks.Select(Ticks)], Ticks(log)));

    private static long? Ticks(double? seconds) => (long?)(seconds * TimeSpan.TicksPerSecond);
}

using System.Globalization;
using Sched.Tests.Simulator.Plan;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>
/// Checks how long cluster time stays wrong after all clocks are changed, against the tables in
/// <c>docs/concepts/clocks.md</c>.
/// </summary>
public sealed class ClockSkewTests
{
    private const int SetAtMs = 2_000;

    [Theory]
    [InlineData(5, "[Stepped]", 0, 3)]
    [InlineData(300, "[Stepped]", 60, 65)]
    [InlineData(-5, "[Ended] CLUSTER_TIME_AHEAD", 595, 605)]
    [InlineData(-300, "[Rewind]", 600, 605)]
    public void Cluster_time_is_corrected_within_the_documented_time(
        int aheadMinutes, string logEvent, int minSeconds, int maxSeconds)
    {
        var options = new Options
        {
            Seed = 1,
            SafetyMs = 650_000,
            UnknownPerMille = 0,
            RejectedPerMille = 0,
            LostPerMille = 0,
            ConfirmsTime = false,
        };
        var clocks = new Fault(SetAtMs, FaultKind.StepClocks, options.Nodes, options.SafetyMs, aheadMinutes * 60_000);
        var seconds = new List<double>();

        var report = Simulator.Simulation.Run(new Case("clocks", options, [clocks], []), line =>
        {
            if (logEvent.Split(' ').All(part => line.Contains(part, StringComparison.Ordinal)))
            {
                seconds.Add(double.Parse(line[..10], CultureInfo.InvariantCulture) - (SetAtMs / 1_000.0));
            }
        });

        Assert.True(report.IsGreen, $"{report.Fault}");
        Assert.InRange(seconds[0], minSeconds, maxSeconds);
    }

    // A single-node cluster takes a minute to accept a clock jump, so that case keeps the clock ahead for longer.
    [Theory]
    [InlineData(3, 10_000)]
    [InlineData(1, 70_000)]
    public void No_job_starts_early_after_clocks_that_were_ahead_are_corrected(int nodes, int aheadForMs)
    {
        var options = new Options { Seed = 1, Nodes = nodes, SafetyMs = SetAtMs + aheadForMs, ConfirmsTime = false };
        var clocks = new Fault(SetAtMs, FaultKind.StepClocks, nodes, aheadForMs, Amount: 3_000);
        var submit = new Operation(options.SafetyMs + 16_000, Client: 1, OperationKind.SubmitDated, Job: 0);

        var report = Simulator.Simulation.Run(new Case("corrected clocks", options, [clocks], [submit]));

        Assert.True(report.IsGreen, $"{report.Fault}");
    }
}

using System.Diagnostics;
using Sched.Tests.Checker;
using Sched.Tests.Simulator.Plan;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>
/// Runs a few simulator seeds on every change; <c>make sim</c> runs more. A seed must give the same result in another
/// process, so that failures are reproducible.
/// </summary>
public sealed class CampaignTests
{
    private const ulong FirstSeed = 1;

    [Theory]
    [InlineData(1, 1)]
    [InlineData(20, 4, Traits = ["Category", "Scheduled"])]
    public async Task Seeds_violate_no_guarantee_and_give_the_same_result_in_another_process(int seeds, int repeated)
    {
        var elsewhere = RangeElsewhereAsync(repeated);
        var counts = new Counts();
        var lines = new List<string>();
        for (var seed = FirstSeed; seed < FirstSeed + (ulong)seeds; seed++)
        {
            var report = Simulator.Simulation.Run(Case.Of(seed));
            Assert.True(report.IsGreen, $"{report}\nWatch it: bin/simulator watch {seed}\n{report.Fault}");
            lines.Add(report.ToString());
            counts.Add(report.Counts);
        }

        Assert.Equal(lines.Take(repeated), await elsewhere);

        // Check only frequent events, because rare ones may not occur in so few seeds.
        Assert.DoesNotContain(
            Counts.Minima, minimum => minimum.PerHundred * seeds >= 200 && minimum.Of(counts) == 0);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Black_box_seeds_violate_no_guarantee(ulong seed)
    {
        var report = Simulator.Simulation.Run(Case.BlackBoxOf(seed));

        Assert.True(report.IsGreen, $"{report}\nWatch it: bin/simulator --black-box watch {seed}\n{report.Fault}");
        Assert.NotEqual(0, report.Counts.Jobs);
    }

    private static async Task<IEnumerable<string>> RangeElsewhereAsync(int seeds)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "Sched.Tests.Simulator.dll");
        var start = new ProcessStartInfo(Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet")
        {
            ArgumentList = { "exec", program, "range", $"{FirstSeed}", $"{seeds}" },
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start) ?? throw new InvalidOperationException("The simulator did not start.");
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, process.ExitCode);
        return output.Split('\n').Take(seeds);
    }
}

using Sched.Tests.Simulator.Plan;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Regression tests: a minimal case for every bug that the simulator has found.</summary>
public sealed class CaseTests
{
    public static TheoryData<string> Files => [.. Directory
        .EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "cases"), "*.json")
        .Select(static path => Path.GetFileName(path))
        .Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Files))]
    public void Cases_that_failed_in_the_past_pass(string file)
    {
        var plan = Case.Read(Path.Combine(AppContext.BaseDirectory, "cases", file));

        var report = Simulator.Simulation.Run(plan);

        Assert.True(report.IsGreen, $"{file} ({plan.Note}) fails again: {report.Fault}");
    }

    [Fact]
    public void A_case_read_back_from_a_file_is_the_same()
    {
        var plan = Case.Of(5);
        var path = Path.GetTempFileName();
        plan.Write(path);
        var read = Case.Read(path);
        File.Delete(path);

        Assert.Equivalent(plan.Options, read.Options, strict: true);
        Assert.Equal(plan.Faults, read.Faults);
        Assert.Equal(plan.Operations, read.Operations);
    }
}

using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>Tests <c>.ci/select</c>, which chooses the checks of <c>make verify</c>.</summary>
public sealed class CheckSelectionTests
{
    [Theory]
    [InlineData("cli/jobs/A.cs", "analyzers Cli|integration clients/options|integration programs")]
    [InlineData("docs/index.md engine/core/DESIGN.md", "docs")]
    [InlineData("clients/node/src/a.ts", "integration clients/conformance|integration clients/options|node")]
    [InlineData("tests/integration/server/auth/ATests.cs", "analyzers Integration|integration server/auth")]
    [InlineData("LICENSE", "")]
    public async Task A_change_selects_only_the_checks_of_its_area(string paths, string checks) =>
        Assert.Equal(checks, string.Join('|', await SelectAsync(paths.Split(' '))));

    [Theory]
    [InlineData("engine/core/queues/A.cs", "Engine")]
    [InlineData("engine/leader/A.cs", "Leader")]
    [InlineData("wheel/A.cs", "Wheel")]
    public async Task A_change_in_the_engine_selects_seeds_and_its_own_project(string path, string project)
    {
        var checks = await SelectAsync(path);

        Assert.Contains("seeds", checks);
        Assert.Equal([$"analyzers {project}"], checks.Where(static check => check.Split(' ')[0] == "analyzers"));
    }

    [Theory]
    [InlineData("new-directory/A.cs")]
    [InlineData("Directory.Packages.props")]
    [InlineData("tests/nodes/NodeProcess.cs")]
    [InlineData("tests/integration/OneNode.cs")]
    public async Task A_path_without_a_rule_selects_everything(string path) =>
        Assert.Equal(["everything"], await SelectAsync("cli/A.cs", path));

    [Fact]
    public async Task The_rules_name_every_directory_of_integration_tests_and_no_other()
    {
        const string Tests = "tests/integration/";
        string[] product = ["engine", "raft", "wire", "server", "cli", "clients", "deploy", "docs/samples"];
        var files = Repository.Files(".cs", ".yml").ToArray();
        var changed = files.Where(path => product.Any(top => path.StartsWith($"{top}/", StringComparison.Ordinal)))
            .DistinctBy(Path.GetDirectoryName);
        var areas = files.Where(static path => path.StartsWith(Tests, StringComparison.Ordinal))
            .Where(static path => path.EndsWith("Tests.cs", StringComparison.Ordinal))
            .Select(static path => Path.GetDirectoryName(path)![Tests.Length..]);

        string[] selected =
        [
            .. (await SelectAsync([.. changed])).Select(static check => check.Split(' '))
                .Where(static words => words[0] == "integration").Select(static words => words[1]),
        ];

        Assert.Empty(areas.Except(selected));
        Assert.All(selected, static area => Assert.True(Directory.Exists(Repository.Absolute(Tests + area)), area));
    }

    private static async Task<string[]> SelectAsync(params string[] paths)
    {
        using var select = new RunningProgram(
            "/bin/sh", ["-c", "printf '%s\\n' \"$@\" | \"$0\"", Repository.Absolute(".ci/select"), .. paths]);
        var end = await select.EndAsync();
        Assert.Equal((0, ""), (end.ExitCode, end.Error));
        return end.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}

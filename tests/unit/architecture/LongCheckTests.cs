using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>Tests how <c>.ci/long</c> records, resumes and reports, in a repository whose steps are stubs.</summary>
[Trait("Category", "Slow")]
public sealed class LongCheckTests : IDisposable
{
    // Every step runs the shell command in STEP. Only the output of the test's last command is kept.
    private const string Setup = """
        set -e
        unset "${!GIT_@}" CI_RESULTS STEP
        export GIT_CONFIG_GLOBAL=/dev/null PATH="$PWD/stubs:$PATH"
        mkdir .ci stubs tests
        cp "$0"/.ci/{long,results,steps} .ci
        cp "$0/.gitignore" .
        for stub in .ci/{install,packages,run} stubs/make tests/run; do
            printf '#!/bin/sh\neval "$STEP"\n' >$stub
            chmod +x $stub
        done
        commit() { git add --all && git -c user.name=a -c user.email=a@example.org commit --quiet --message=a; }
        echo a | tee code tests/upgrade-baseline >/dev/null
        git init --quiet
        commit
        set +e
        eval "$1" >/dev/null
        eval "$2"
        """;

    private const string Report = ".ci/long report";

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-long-").FullName;

    [Theory]
    [InlineData("true", "not run")]
    [InlineData(".ci/long run", "passed")]
    [InlineData(".ci/long run; STEP=false .ci/long run", "failed")]
    [InlineData("STEP=false .ci/long run; .ci/long run", "passed")]
    [InlineData(".ci/long run; STEP='kill -9 $LONG' sh -c 'LONG=$$ exec .ci/long run'", "unfinished")]
    [InlineData(".ci/long run; echo b >code; commit", "passed")]
    [InlineData(".ci/long run; echo b >tests/upgrade-baseline; commit", "not run")]
    [InlineData(".ci/long run; commit; git clone --quiet . .git/clone; cd .git/clone", "passed")]
    [InlineData("echo b >code; .ci/long run; git checkout code", "not run")]
    [InlineData("echo b >untracked; .ci/long run; rm untracked", "not run")]
    [InlineData("STEP='echo b >untracked' .ci/long run; rm untracked", "invalid")]
    [InlineData("STEP='echo b >code; git checkout code' .ci/long run", "invalid")]
    [InlineData("CI_RESULTS=artifacts .ci/long run", "not run")]
    [InlineData("export CI_RESULTS=artifacts; .ci/long run", "passed")]
    public async Task A_part_counts_only_if_its_latest_run_since_the_release_passed(string history, string result)
    {
        var report = await RunAsync(history, Report);

        Assert.StartsWith(result, RowsOf(report).Single(static row => row[0] == "run")[1], StringComparison.Ordinal);
        Assert.Equal(1, report.ExitCode);
    }

    [Fact]
    public async Task A_second_run_repeats_only_the_failed_part_and_the_report_names_both_commits()
    {
        const string History = """
            STEP='test "$1" != soak' .ci/long && exit 9
            git rev-parse HEAD >.git/checked
            echo b >code; commit
            git rev-parse HEAD >>.git/checked
            STEP='echo "$1" >>.git/steps' .ci/long || exit 9
            """;

        var report = await RunAsync(History, Report);

        Assert.Equal(0, report.ExitCode);
        Assert.Equal(["build", "", "publish", "soak"], ReadLines(".git/steps"));
        Assert.Equal(
            ReadLines(".git/checked").Select(static commit => commit[..9]),
            RowsOf(report).Where(static row => row[0] is "run" or "soak").Select(static row => row[2]));
    }

    [Fact]
    public async Task Uncommitted_changes_stop_a_run_of_all_parts()
    {
        var run = await RunAsync("echo b >code", "STEP='touch .git/ran' .ci/long");

        Assert.Equal(1, run.ExitCode);
        Assert.False(File.Exists(Path.Combine(_directory, ".git/ran")));
    }

    [Fact]
    public async Task A_failed_build_fails_the_part_and_is_in_its_log()
    {
        var run = await RunAsync("true", """STEP='test "$1" != build || { echo CS1002; false; }' .ci/long gray""");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("CS1002", ReadLines(".ci-results/gray.log"));
    }

    [Fact]
    public async Task The_scheduled_workflow_runs_every_part_that_has_no_other_workflow()
    {
        var parts = RowsOf(await RunAsync("true", Report)).Select(static row => row[0]).Except(["run", "packages"]);

        Assert.Contains(
            $"part: [{string.Join(", ", parts)}]",
            File.ReadLines(Repository.Absolute(".github/workflows/long.yml")).Select(static line => line.Trim()));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static IEnumerable<string[]> RowsOf(ProcessResult report) => report.Out.Split('\n')
        .Where(static line => line.StartsWith("| ", StringComparison.Ordinal)).Skip(1)
        .Select(static line => line[1..].Split('|', StringSplitOptions.TrimEntries));

    private string[] ReadLines(string path) => File.ReadAllLines(Path.Combine(_directory, path));

    private async Task<ProcessResult> RunAsync(string history, string command)
    {
        using var shell = new RunningProgram(
            "/bin/bash", ["-c", Setup, Repository.Root, history, command], directory: _directory);
        return await shell.EndAsync();
    }
}

using System.Text;
using Sched.Tests.Integration.Machines;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>
/// Runs the commands in the README, the shell tutorials and the SDK guide with this build's programs.
/// <see cref="TutorialTests"/> starts from the release files.
/// </summary>
public sealed class GettingStartedTests(ITestOutputHelper output)
{
    private const string Sample = "dotnet run --project docs/samples/dotnet -c Release";
    private const string Build = "make programs\n";
    private const string UntilLed = "until schedctl cluster status; do sleep 0.2; done\n";

    // Manual actions and waits that a reader performs between steps.
    private static readonly (string Step, string Before, string After)[] Between =
    [
        ("members=", "kill $(jobs -p); wait\n", UntilLed),
        ("schedctl job submit --type greet --queue greetings", "", """
            until test $(schedctl job list --queue greetings | grep -c SUCCEEDED) = 3; do sleep 0.2; done

            """),
        ("leader=", "", UntilLed),
        ("start_node ", "schedctl job get third --wait\n", """
            while schedctl cluster status | grep UNREACHABLE; do sleep 0.2; done

            """),
        ("kill ", "", "kill $(jobs -p); wait\n"),
    ];

    // These commands run until stopped, so a reader would use a separate terminal.
    private static readonly string[] OwnTerminals = ["schedd ", "schedctl worker run ", Sample];

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task The_tutorial_goes_from_one_node_to_three_and_survives_a_killed_leader()
    {
        Assert.SkipUnless(NetworkHosts.ArePossible, "It takes root to give the page ports of its own.");
        var quickStart = DocScript.Of("docs/tutorials/quick-start.md");
        var cluster = DocScript.Of("docs/tutorials/three-node-cluster.md");
        string[] steps =
        [
            .. quickStart.Sections.Except(["Install Sched"]).SelectMany(quickStart.Scripts),
            .. DocScript.Of("docs/develop/dotnet-sdk.md").Scripts("Submit a job and run a worker"),
            .. cluster.Sections.SelectMany(cluster.Scripts),
        ];
        var shell = new StringBuilder($"""
            export PATH="{Path.GetDirectoryName(Checkout.Schedd)}:{Path.GetDirectoryName(Checkout.Schedctl)}:$PATH"

            """);
        foreach (var step in steps)
        {
            var (_, before, after) = Between.FirstOrDefault(
                known => step.StartsWith(known.Step, StringComparison.Ordinal));
            shell.Append(before).Append(Type(step)).Append(after);
        }

        using var hosts = new NetworkHosts(1);
        using var reader = hosts.Start(1, "bash", "-ec", shell.ToString());

        // This timeout only detects a hang. The pages start dozens of programs, one after another.
        var end = await reader.EndAsync(TimeSpan.FromMinutes(5));

        Assert.True(end.ExitCode == 0, end.Text);
        Assert.Contains("hello from first, token ", end.Text, StringComparison.Ordinal);
        Assert.Contains("it is done\n", end.Text, StringComparison.Ordinal);
        Assert.Contains("hello from the shell (token ", end.Text, StringComparison.Ordinal);
        Assert.Contains("still here (third)\n", end.Text, StringComparison.Ordinal);
        output.WriteLine($"{steps.Length} steps of the pages were typed. The programs were built before.");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_readme_quick_start_runs_a_job_and_creates_a_schedule()
    {
        Assert.SkipUnless(NetworkHosts.ArePossible, "It takes root to give the page ports of its own.");

        // The last block runs the demo and the tests.
        if (DocScript.Of("README.md").Scripts("Quick start") is not [var start, var job, _])
        {
            throw new InvalidDataException("The quick start has other steps now.");
        }

        Assert.StartsWith(Build, start, StringComparison.Ordinal);
        using var hosts = new NetworkHosts(1);
        using var reader = hosts.Start(1, "bash", "-ec", $"""
            cd $(mktemp --directory)
            trap 'rm -r "$PWD"' EXIT
            ln -s {Checkout.Root}/bin bin
            {start[Build.Length..].TrimEnd()} &
            until bin/schedctl cluster status; do sleep 0.2; done
            {job.TrimEnd()} &
            schedctl job get hello --wait
            kill $!; wait $!
            schedctl schedule get nightly-report
            kill $(jobs -p); wait
            """);
        var end = await reader.EndAsync();

        Assert.True(end.ExitCode == 0, end.Text);
        Assert.Contains("hello from hello\n", end.Text, StringComparison.Ordinal);
    }

    private static string Type(string step) =>
        OwnTerminals.Any(program => step.StartsWith(program, StringComparison.Ordinal))
            ? $"{step.Replace(Sample, Checkout.Built("DotnetSample", "Sched.DotnetSample")).TrimEnd()} &\n{UntilLed}"
            : step;
}

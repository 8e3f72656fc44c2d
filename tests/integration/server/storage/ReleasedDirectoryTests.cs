using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// This version must open the data directory and the backup that each release up to 1.0.0-rc.2 has recorded, at today's
/// time. <c>tests/stored-data</c> has recordings with more kinds of state.
/// </summary>
public sealed class ReleasedDirectoryTests
{
    private const string Look = """
        schedctl job get waits | grep hello
        schedctl job get ended | grep SUCCEEDED
        schedctl schedule get nightly | grep '0 2 \* \* \*'
        """;

    private const string Unfinished = "waits";

    private static readonly string Dir = Path.Combine(Checkout.Root, "tests/integration/server/releases");

    public static TheoryData<string> Releases => [.. Directory.GetFiles(Dir).Select(static it => Path.GetFileName(it))];

    [Theory, MemberData(nameof(Releases))]
    public async Task The_directory_and_backup_of_a_released_version_still_work(string release)
    {
        using var cluster = new ScheddCluster(1);
        var (node, data) = (cluster[0], Path.Combine(Dir, release));
        var levelTwo = release == "0.1.tar.gz" ? null : new LevelTwoData(node.Invoker, release);
        await RunAsync(
            cluster, $"tar -xf {data}\nschedctl backup verify backup\nschedd verify --data-dir {node.Name}");
        node.Start(cluster.Members);
        await cluster.LeaderAsync();
        await RunAsync(cluster, Look);
        if (levelTwo is not null)
        {
            await levelTwo.CheckAsync(Unfinished);
        }

        node.Process.Kill();
        Directory.Delete(node.Directory, recursive: true);
        await RunAsync(cluster, $"schedd restore backup --data-dir {node.Directory}");
        node.Start(cluster.Members);
        await cluster.LeaderAsync();
        await RunAsync(cluster, Look);
        if (levelTwo is not null)
        {
            await levelTwo.CheckAsync(Unfinished);
            await levelTwo.CheckTimedAsync(Unfinished);
        }
    }

    private static async Task RunAsync(ScheddCluster cluster, string script)
    {
        var programs = string.Join(
            ':', [Path.GetDirectoryName(Checkout.Schedd), Path.GetDirectoryName(Checkout.Schedctl), "$PATH"]);
        using var shell = new RunningProgram(
            "sh", ["-ec", $"export PATH={programs}\n{script}"], $"http://{cluster[0].Address}", cluster.PathOf(""));
        var end = await shell.EndAsync();
        Assert.True(end.ExitCode == 0, $"{script}\n{end.Text}");
    }
}

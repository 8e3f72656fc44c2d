using System.Diagnostics;
using Sched.Tests.Integration.Programs;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Machines;

/// <summary>
/// Types the tutorials' commands, unchanged, in a Debian container that has the release files but neither .NET nor the
/// repository. Each test reports the time from the first command to the first job.
/// </summary>
[Trait("Category", "Packages")]
public sealed class TutorialTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const string QuickStart = "docs/tutorials/quick-start.md";
    private const string NodeIsReady = "Press Ctrl-C";

    // The tutorials' prerequisites. The container is offline, so Debian's packages of the wheel's dependencies stand in
    // for PyPI. Those of Debian 12 are too old, and so is its Node.js.
    private static readonly string[] Languages = ["curl", "npm", "python3-venv", "python3-aiohttp", "python3-pydantic"];

    private readonly List<Terminal> _terminals = [];
    private readonly Stopwatch _clock = new();
    private NetworkHosts? _hosts;
    private Machine? _machine;

    public async ValueTask DisposeAsync()
    {
        if (_machine is not null)
        {
            await _machine.DisposeAsync();
        }

        _terminals.ForEach(static terminal => terminal.Dispose());
        _hosts?.Dispose();
    }

    [Fact]
    public async Task The_quick_start_works_on_minimal_Debian()
    {
        if (ScriptsOf(QuickStart) is not [_, _, var start, var submit, var work, var more, var stuck])
        {
            throw new InvalidDataException("The page has other steps now.");
        }

        await StartMinimalDebianAsync();
        var node = await OpenWithSchedAsync();
        node.Type(start);
        await node.WaitForOutputAsync(NodeIsReady);
        var worker = await OpenWithSchedAsync();
        await worker.RunAsync(submit);
        worker.Type(work);
        await WaitForFirstJobAsync(worker, "hello from first, token ");

        var third = await OpenWithSchedAsync();
        Assert.Contains("it is done\n", await third.RunAsync(more), StringComparison.Ordinal);
        await worker.WaitForOutputAsync(" 1000 from ");
        Assert.Matches(@"(?m)^why\b.*letters", await third.RunAsync(stuck));
        await worker.InterruptAsync();
        await node.InterruptAsync();
    }

    [Fact]
    public async Task The_cluster_tutorial_works_on_minimal_Debian()
    {
        const string Status = "schedctl cluster status";
        if (ScriptsOf("docs/tutorials/three-node-cluster.md") is not
            [var start, var submit, var kill, var status, var work, var restart, var cleanUp])
        {
            throw new InvalidDataException("The page has other steps now.");
        }

        await StartMinimalDebianAsync();
        var (first, second) = (await OpenWithSchedAsync(), await OpenWithSchedAsync());
        await first.RunAsync(start);
        await second.RunAsync($"until {Status}; do sleep 0.2; done");
        await second.RunAsync(submit);
        var leader = await second.RunAsync($@"{Status} | sed -nE 's/^n([123]) .* leader .*/\1/p'");
        await first.RunAsync(kill.Replace("leader=1", $"leader={leader[0]}", StringComparison.Ordinal));
        await second.RunAsync($"until {status.Trim()} | grep '^n{leader[0]} .*UNREACHABLE'; do sleep 0.2; done");
        second.Type(work);
        await WaitForFirstJobAsync(second, "still here (third)\n");

        await second.InterruptAsync();
        await first.RunAsync(restart);
        await second.RunAsync($"until {Status} | grep '^n{leader[0]} .* follower '; do sleep 0.2; done");
        await first.RunAsync(cleanUp);
    }

    [Fact]
    public async Task The_readme_schedule_and_job_work_with_the_release_archive()
    {
        // The README builds the programs, which GettingStartedTests covers.
        if (DocScript.Of("README.md").Scripts("Quick start") is not [_, var job, _])
        {
            throw new InvalidDataException("The quick start has other steps now.");
        }

        await StartMinimalDebianAsync();
        var node = await OpenWithSchedAsync();
        node.Type(ScriptsOf(QuickStart)[2]);
        await node.WaitForOutputAsync(NodeIsReady);
        var second = await OpenWithSchedAsync();
        second.Type(job);
        await WaitForFirstJobAsync(second, "hello from hello\n");

        await second.InterruptAsync();
        await second.RunAsync("schedctl schedule get nightly-report");
    }

    [Theory]
    [InlineData("docs/tutorials/python.md", "python", "app.py", "schedclient-*.whl", "small-a.png\n")]
    [InlineData("docs/tutorials/nodejs.md", "js", "jobs.mjs", "schedclient-*.tgz", "")]
    public async Task A_client_tutorial_works(string path, string language, string file, string package, string result)
    {
        if (ScriptsOf(path) is not [var install, var work, var submit])
        {
            throw new InvalidDataException("The page has other steps now.");
        }

        await StartAsync(await DebianRootFs.GetMinimalAsync("trixie", Languages));
        var node = await OpenWithSchedAsync();
        node.Type(ScriptsOf(QuickStart)[2]);
        await node.WaitForOutputAsync(NodeIsReady);
        var (worker, second) = (Open(), Open());
        await worker.RunAsync($"mkdir app; cp {package} app");
        foreach (var terminal in new[] { worker, second })
        {
            // Python buffers its output without a real terminal, and npm would wait for its registry's audit.
            await terminal.RunAsync("""
                cd app
                export PYTHONPATH=/usr/lib/python3/dist-packages PYTHONUNBUFFERED=1 npm_config_offline=true
                """);
        }

        await worker.RunAsync(install);
        await worker.RunAsync($"cat >{file} <<'END'\n{new MarkdownPage(path).Code(language).First()}END");
        worker.Type(work);
        Assert.StartsWith(result, await second.RunAsync(submit), StringComparison.Ordinal);
        await WaitForFirstJobAsync(worker, "a.png in 200 pixels\n");
    }

    private static string[] ScriptsOf(string path) => [.. new MarkdownPage(path).Code("sh")];

    private async Task StartMinimalDebianAsync()
    {
        var machine = await StartAsync(await DebianRootFs.GetMinimalAsync("bookworm"));
        await machine.RunOnlineAsync(ScriptsOf(QuickStart)[0]);
    }

    private async Task<Machine> StartAsync(string files)
    {
        _hosts = new NetworkHosts(1);
        _machine = await Machine.StartWithoutInitAsync(
            files, _hosts.PathOf(1), $"--bind-ro={InstallationTests.Packages}:/srv");
        await _machine.RunAsync("ln -s /srv/* .");
        _clock.Start();
        return _machine;
    }

    private Terminal Open()
    {
        _terminals.Add(new Terminal(_machine!));
        return _terminals[^1];
    }

    // The first terminal unpacks the archive, and the others repeat only the export.
    private async Task<Terminal> OpenWithSchedAsync()
    {
        var install = ScriptsOf(QuickStart)[1];
        var terminal = Open();
        await terminal.RunAsync(
            _terminals.Count == 1 ? install : install[install.IndexOf("export ", StringComparison.Ordinal)..]);
        return terminal;
    }

    private async Task WaitForFirstJobAsync(Terminal worker, string text)
    {
        await worker.WaitForOutputAsync(text);
        output.WriteLine($"From the first command to the first job: {_clock.Elapsed.TotalSeconds:F1} s.");
    }
}

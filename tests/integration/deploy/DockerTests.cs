using Sched.Tests.Integration.Programs;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Machines;

/// <summary>
/// Runs the documented Docker and Compose commands, unchanged. The Docker engine has its own data directory and network
/// namespace, so it does not touch the machine's images, ports or firewall.
/// </summary>
[Trait("Category", "Packages")]
public sealed class DockerTests : IAsyncLifetime
{
    private const string Curl = "curl --silent --show-error --fail";

    private static readonly DocScript Guide = DocScript.Of("docs/operate/containers.md");
    private static readonly string Start = Assert.Single(Guide.Scripts("Run a development node"));
    private static readonly string? Compose = InstalledPrograms.Find("docker-compose");

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-docker-").FullName;
    private NetworkHosts? _hosts;
    private RunningProgram? _engine;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(
            NetworkHosts.ArePossible && InstalledPrograms.Has("dockerd") && Compose is not null,
            "These tests need root, dockerd and docker-compose.");
        _hosts = new NetworkHosts(2);
        _engine = Shell($"""
            mkdir -p $DOCKER_CONFIG/cli-plugins
            ln -s {Compose} $DOCKER_CONFIG/cli-plugins
            ln -s {InstallationTests.Packages}/*-image.tar .
            exec dockerd --host $DOCKER_HOST --data-root $PWD/data --exec-root $PWD/run --pidfile $PWD/pid
            """);
        await _engine.WaitForOutputAsync("API listen on");
    }

    public async ValueTask DisposeAsync()
    {
        if (_engine is not null)
        {
            // The engine stops its containers before it exits.
            _engine.Signal(UnixSignal.Terminate);
            await _engine.EndAsync();
            _engine.Dispose();
        }

        _hosts?.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(7070, 7073)]
    [InlineData(8070, 8073)]
    public async Task A_development_node_serves_the_ports_that_are_published_on_loopback(int api, int dashboard)
    {
        using var node = Shell(Start
            .Replace(":7070:", $":{api}:", StringComparison.Ordinal)
            .Replace(":7073:", $":{dashboard}:", StringComparison.Ordinal));
        await node.PrintsAsync("schedd --dev", "127.0.0.1:7070");
        await node.PrintsAsync("warning", "0.0.0.0:7070", "0.0.0.0:7073");

        var output = await RunAsync($$"""
            export SCHED_ENDPOINTS=http://127.0.0.1:{{api}}
            {{Curl}} $SCHED_ENDPOINTS/v1/jobs -d '{"id": "first", "type": "greet", "payload": "from the host"}'
            {{Checkout.Schedctl}} worker run --queue default -- cat &
            {{Checkout.Schedctl}} job get first --wait >/dev/null
            kill $!; wait $!
            """);

        Assert.EndsWith("from the host", output.TrimEnd(), StringComparison.Ordinal);
        Assert.Contains("<html", await RunAsync($"{Curl} http://localhost:{dashboard}/jobs"), StringComparison.Ordinal);
        await AssertOtherHostCannotConnectAsync(api, dashboard);
    }

    [Fact]
    public async Task The_Compose_project_runs_a_job_and_keeps_it_across_a_restart()
    {
        if (Guide.Scripts("Run a node and a worker with Compose") is not [var up, var submit, var down])
        {
            throw new InvalidDataException("The page has other steps now.");
        }

        // No registry is reachable, so a root file system from Debian's packages stands in for the base image.
        await RunAsync($"""
            {Start.Split('\n')[0]}
            tar --create --directory {await DebianRootFs.GetMinimalAsync("trixie")} . | docker import - debian:13-slim
            cp -r {Checkout.Root}/deploy/compose project
            """);

        var output = await RunAsync($"cd project\n{up}{submit}");

        Assert.Contains("hello from first\n", output, StringComparison.Ordinal);
        Assert.Contains("<html", await RunAsync($"{Curl} http://127.0.0.1:7073/"), StringComparison.Ordinal);
        await AssertOtherHostCannotConnectAsync(7070, 7073);
        var job = await RunAsync($"cd project\n{down}{up}{Curl} http://127.0.0.1:7070/v1/jobs/first\n{down}");
        Assert.Contains("\"SUCCEEDED\"", job, StringComparison.Ordinal);
    }

    private async Task AssertOtherHostCannotConnectAsync(params int[] ports)
    {
        const int CouldNotConnect = 7;
        foreach (var port in ports)
        {
            using var curl = _hosts!.Start(2, "curl", "--noproxy", "*", $"http://10.0.0.1:{port}/health/live");
            Assert.Equal(CouldNotConnect, (await curl.EndAsync()).ExitCode);
        }
    }

    private async Task<string> RunAsync(string script)
    {
        using var shell = Shell(script);
        var end = await shell.EndAsync(TimeSpan.FromMinutes(5));
        Assert.True(end.ExitCode == 0, $"{script}\n{end.Text}");
        return end.Out;
    }

    // 'ip netns exec' would hide the cgroups from the engine.
    private RunningProgram Shell(string script) => new(
        "nsenter", [$"--net={_hosts!.PathOf(1)}", "sh", "-ec", script], directory: _directory,
        environment: [("DOCKER_HOST", $"unix://{_directory}/socket"), ("DOCKER_CONFIG", $"{_directory}/client")]);
}

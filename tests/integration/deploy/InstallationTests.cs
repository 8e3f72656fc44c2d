using System.Diagnostics;
using Sched.Tests.Integration.Programs;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Machines;

/// <summary>
/// Installs the Debian package on bare, offline machines with the documented commands. <c>make dist</c> builds the
/// package and then runs these tests.
/// </summary>
[Trait("Category", "Packages")]
public sealed class InstallationTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Nodes = 3;

    private static readonly DocScript ForSystemd = DocScript.Of("docs/operate/systemd.md");

    /// <summary>The directory with the release artifacts.</summary>
    internal static string Packages { get; } = Path.Combine(
        Checkout.Root, Environment.GetEnvironmentVariable("SCHED_PACKAGES") ?? "artifacts/dist");

    private readonly List<Machine> _machines = [];
    private string? _rejection = DebianRootFs.Rejection;
    private NetworkHosts? _hosts;

    public async ValueTask InitializeAsync()
    {
        if (_rejection is null)
        {
            (var files, _rejection) = await DebianRootFs.MakeAsync();
            _hosts = new NetworkHosts(Nodes);
            for (var host = 1; host <= Nodes; host++)
            {
                var machine = await Machine.StartAsync(
                    files, _hosts.PathOf(host), $"--hostname=n{host}", $"--bind-ro={Packages}:/srv");
                _machines.Add(machine);
                await machine.RunAsync("ln -s /srv/sched_*.deb .");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
        {
            await machine.DisposeAsync();
        }

        _hosts?.Dispose();
    }

    [Fact]
    public async Task The_install_guide_and_the_readme_lead_from_a_bare_machine_to_a_first_job()
    {
        Assert.SkipWhen(_rejection is not null, _rejection ?? "");
        var begin = Stopwatch.GetTimestamp();

        await _machines[0].RunAsync(DocScript.Of("docs/operate/install.md").Scripts("Set up a node")[0]);
        using var worker = _machines[0].Start(DocScript.Of("README.md").Scripts("Quick start")[1]);
        await worker.WaitForOutputAsync("hello from hello\n");

        output.WriteLine($"From nothing to the first job: {Stopwatch.GetElapsedTime(begin).TotalSeconds:F1} s.");
        await RemoveAsync(_machines[0]);
    }

    [Fact]
    public async Task Three_machines_are_installed_and_upgraded_without_downtime()
    {
        Assert.SkipWhen(_rejection is not null, _rejection ?? "");
        if (ForSystemd.Scripts("Set up three nodes") is not
            [var install, var begin, var join, var status, var checkSettings, ..])
        {
            throw new InvalidDataException("The page has other steps now.");
        }

        await _machines[0].RunAsync(install + begin + checkSettings);
        var secret = await _machines[0].RunAsync("cat /etc/sched/secret");
        foreach (var machine in _machines.Skip(1))
        {
            await machine.RunAsync($"{install}echo '{secret.Trim()}' | {join}");
        }

        await _machines[0].RunAsync(
            $"until test $({status.Trim()} | grep -cE '^n[123] .*(leader|follower) ') = 3; do sleep 0.2; done");

        // Keep submitting jobs during the rolling upgrade; every submit must succeed. The upgrade package has a higher
        // version number but the same files.
        using var jobs = _machines[0].Start("""
            schedctl job submit --id first --type t --queue q
            until test -e stop; do schedctl job submit --type t --queue q; done
            """);
        foreach (var machine in _machines)
        {
            var before = await ProcessAsync(machine);
            await machine.RunAsync("""
                dpkg-deb --raw-extract sched_*.deb next
                sed -i 's/^Version: .*/&.1/' next/DEBIAN/control
                dpkg-deb -Znone --build next next.deb
                apt-get install --yes ./next.deb
                """);
            Assert.NotEqual(before, await ProcessAsync(machine));
        }

        await _machines[0].RunAsync("touch stop");
        var end = await jobs.EndAsync();
        Assert.True(end.ExitCode == 0, end.Text);
        await _machines[0].RunAsync("schedctl job get first | grep READY");
    }

    private static async Task RemoveAsync(Machine machine)
    {
        const string Files = "/etc/sched/schedd.json /var/lib/sched/node.json /usr/bin/schedd /usr/lib/sched/schedd";
        await machine.RunAsync("apt-get remove --yes sched");
        Assert.Equal("/etc/sched/schedd.json\n/var/lib/sched/node.json\n", await LeftAsync());

        await machine.RunAsync("apt-get install --yes ./sched_*.deb; schedctl job get hello | grep SUCCEEDED");
        await machine.RunAsync("apt-get purge --yes sched");
        Assert.Equal("/var/lib/sched/node.json\n", await LeftAsync());

        Task<string> LeftAsync() => machine.RunAsync($"ls {Files} 2>/dev/null || true");
    }

    private static Task<string> ProcessAsync(Machine machine) =>
        machine.RunAsync("systemctl show --property MainPID schedd");
}

using Sched.Tests.Integration.Outbox;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Machines;

/// <summary>Checks the server archive, the checksums and the Debian version that <c>make dist</c> wrote.</summary>
[Trait("Category", "Packages")]
public sealed class ReleaseFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-archive-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_unpacked_server_archive_runs_a_job()
    {
        var unpack = DocScript.Of("docs/operate/systemd.md").Scripts("Install without the package")[0];
        await RunAsync(unpack.Replace("/opt", _directory, StringComparison.Ordinal));
        var programs = Path.Combine(_directory, "sched");
        string[] files =
        [
            "schedd.service", "sched-worker@.service", "sched-backup.service", "sched-outbox@.service",
            "libcoreclr.so", "LICENSE", "THIRD-PARTY.txt",
        ];
        Assert.All(files, file => Assert.True(File.Exists(Path.Combine(programs, file)), file));
        var api = $"127.0.0.1:{Ports.Hold()}";

        using var node = new RunningProgram($"{programs}/schedd", ["--dev", "--api", api]);
        await node.WaitForOutputAsync("schedd --dev:");
        using var submit = Schedctl("job", "submit", "--type", "greet", "--payload", "from the archive\n");
        Assert.Equal(0, (await submit.EndAsync()).ExitCode);
        using var worker = Schedctl("worker", "run", "--queue", "default", "--", "cat");
        await worker.WaitForOutputAsync("from the archive");

        // Native AOT removes code that only reflection uses, so the database driver needs a test with this binary.
        await using var postgres = await LocalPostgreSql.StartAsync();
        Assert.SkipWhen(postgres is null, "PostgreSQL is not installed.");
        var database = new RelayDatabase(postgres.ConnectionStringOf("postgres"));
        using var install = Schedctl("outbox", "install", "--database", database.Url);
        Assert.Equal(0, (await install.EndAsync()).ExitCode);
        await database.AddAsync("""{"submit": {"id": "a", "type": "greet", "payload": "from the outbox\n"}}""");
        using var relay = Schedctl("outbox", "relay", "--database", database.Url);
        await worker.WaitForOutputAsync("from the outbox");

        foreach (var program in new[] { relay, worker, node })
        {
            program.Signal(UnixSignal.Terminate);
            Assert.Equal(0, (await program.EndAsync()).ExitCode);
        }

        RunningProgram Schedctl(params string[] words) => new($"{programs}/schedctl", words, $"http://{api}");
    }

    [Fact]
    public async Task The_checksums_cover_every_file() => Assert.Equal(
        await RunAsync("ls | grep --invert-match ^SHA256SUMS- | sort"),
        await RunAsync("sha256sum --check --quiet SHA256SUMS-*; cut --characters=67- SHA256SUMS-* | sort"));

    /// <summary>Otherwise apt would treat the release as a downgrade from its release candidate.</summary>
    [Fact]
    public async Task The_Debian_version_does_not_sort_after_its_release()
    {
        var version = (await RunAsync("dpkg-deb --field sched_*.deb Version")).Trim();

        await RunAsync($"dpkg --compare-versions '{version}' le '{version.Split('~', '-')[0]}'");
    }

    // Runs a script in the directory of the release files, asserts success and returns its stdout.
    private static async Task<string> RunAsync(string script)
    {
        using var shell = new RunningProgram("sh", ["-ec", script], directory: InstallationTests.Packages);
        var end = await shell.EndAsync();
        Assert.True(end.ExitCode == 0, $"{script}\n{end.Text}");
        return end.Out;
    }
}

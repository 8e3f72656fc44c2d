using Sched.Sdk;
using Sched.Tests.Integration.Access;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// Damages each file of a data directory in turn. The node must serve all its data, or exit with a message that names
/// the file and the remedy. <c>schedd verify</c> must predict which. A new file must be harmless or be listed here.
/// </summary>
[Trait("Category", "Scheduled")]
public sealed class DamagedFileTests : IDisposable
{
    private const int Recoverable = 3;

    // The files that can stop a node, by the start of their paths. No other file may.
    private static readonly string[] Essential =
        ["node.json", "secret", "members", "vote", "CURRENT", "INSTALLING", "wal/0", "store/hlog."];

    // Files that exist only after a particular event.
    private static readonly string[] Occasional =
    [
        "outage.json", "failed-entry", "INSTALLING", "admin.sock", "node.json.tmp", "wal/urgent",
        "output/2031-07-01/1", "incoming/store/hlog.0",
    ];

    private readonly ScheddCluster _cluster = new(1);

    private ScheddNode Node => _cluster[0];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("empty")]
    [InlineData("truncated")]
    [InlineData("corrupt")]
    public async Task A_node_recovers_from_a_damaged_file_or_names_it_and_verify_agrees(string damage)
    {
        var whole = await FillAsync();
        string[] files =
        [
            .. Directory.GetFiles(whole, "*", SearchOption.AllDirectories)
                .Select(path => Path.GetRelativePath(whole, path)).Union(Occasional).Order(StringComparer.Ordinal),
        ];
        Assert.Empty(((string[])["api.key", "keyring.json", "restarts.json", "last-backup"]).Except(files));

        var faults = new List<string>();
        foreach (var file in files)
        {
            using (var copy = new RunningProgram("cp", ["-a", "--sparse=always", whole, Node.Directory]))
            {
                Assert.Equal(0, (await copy.EndAsync()).ExitCode);
            }

            Damage(Path.Combine(Node.Directory, file), damage);
            if (await Record.ExceptionAsync(() => CheckAsync(file)) is { } error)
            {
                faults.Add($"{file}: {error.Message}");
            }

            Node.Process.Kill();
            Directory.Delete(Node.Directory, recursive: true);
        }

        Assert.True(faults.Count == 0, string.Join("\n\n", faults));
    }

    [Theory]
    [InlineData("NodeId", 1)]
    [InlineData("Name", 1)]
    [InlineData("Retired", 71)]
    public async Task Verify_and_a_start_reject_valid_JSON_with_another_identity_or_a_retirement(string field, int code)
    {
        Directory.Move(await FillAsync(), Node.Directory);
        var mark = Node.ReadMarker();
        mark[field] = "changed";
        Node.WriteMarker(mark, withHash: field == "Retired");

        Assert.Equal(1, (await ScheddProcess.RunAsync("verify", "--data-dir", Node.Directory)).Code);
        Start();
        Assert.Equal(code, (await Node.Process.EndAsync()).ExitCode);
    }

    private async Task CheckAsync(string file)
    {
        var (code, verified) = await ScheddProcess.RunAsync("verify", "--data-dir", Node.Directory);
        Start();
        if (await Record.ExceptionAsync(() => Node.Process.LogsAsync(LogEvent.Leading)) is null)
        {
            using var client = AuthCluster.AtSocket(Node);
            var early = await client.GetAsync("early", Stop);
            Assert.Equal("kept"u8.ToArray(), early.Payload.ToArray());
            Assert.Equal("late", (await client.GetAsync("late", Stop)).Id);
            var channels = await client.Alerts().ListNotificationChannelsAsync(new(), cancellationToken: Stop);
            Assert.False(Assert.Single(channels.Channels).NeedsReconfiguration);
            Assert.True(code is 0 or Recoverable, $"The node serves, but: {verified}");
            return;
        }

        var end = await Node.Process.EndAsync();
        Assert.True(Essential.Any(start => file.StartsWith(start, StringComparison.Ordinal)), end.Text);
        Assert.True(end.ExitCode == 1 && code == 1, $"{end.Text}\n{verified}");
        Assert.All([end.Error, verified], text =>
        {
            MessageAssert.Has(text, file.StartsWith("wal/", StringComparison.Ordinal) ? "wal" : file);
            Assert.Matches("Replace this node|replace this one|delete the file", text);
        });
    }

    // Listens on all addresses and requires tokens, so that the node generates its secret and its certificate.
    private void Start(params string[] more)
    {
        Node.RequireTokens();
        Node.Start(["--api", $"0.0.0.0:{Node.Address.Split(':')[1]}", .. more]);
    }

    // Returns a stopped node's directory, with two checkpoints and with entries after them.
    private async Task<string> FillAsync()
    {
        Start("--bootstrap");
        await Node.Process.LogsAsync(LogEvent.Leading);
        using (var client = AuthCluster.AtSocket(Node))
        {
            await client.Alerts().PutNotificationChannelAsync(
                new() { Channel = new() { Name = "hook", Webhook = "http://127.0.0.1:1/" } }, cancellationToken: Stop);
            await client.SubmitAsync(new JobRequest { Id = "early", Type = "t", Payload = "kept"u8.ToArray() }, Stop);
            await client.Admin.BackupAsync(Stream.Null, Stop);
            await client.Admin.BackupAsync(Stream.Null, Stop);
            await client.SubmitAsync(new JobRequest { Id = "late", Type = "t" }, Stop);
        }

        var secret = Path.Combine(Node.Directory, "secret");
        var current = (await File.ReadAllTextAsync(secret, Stop)).Trim();
        ScheddCluster.WritePrivate(secret, current, ScheddCluster.NewSecret());
        await Node.Process.LogsAsync(LogEvent.KeysReloaded);
        Node.Process.Signal(UnixSignal.Terminate);
        await Node.Process.EndAsync();
        ScheddCluster.WritePrivate(secret, current);
        File.Delete(Path.Combine(Node.Directory, "admin.sock"));
        Directory.Move(Node.Directory, _cluster.PathOf("whole"));
        return _cluster.PathOf("whole");
    }

    private static void Damage(string path, string damage)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var bytes = File.Exists(path) && File.ReadAllBytes(path) is { Length: > 0 } content
            ? content
            : [.. """{"Id":"unfinished"""u8];
        if (damage == "corrupt")
        {
            // Most of a large file is unused zeros.
            int[] used = [.. bytes.Index().Where(static it => it.Item != 0).Select(static it => it.Index)];
            bytes[used.Length == 0 ? 0 : used[used.Length / 2]] ^= 0x80;
        }

        File.WriteAllBytes(path, bytes[..(damage == "empty" ? 0 : bytes.Length / (damage == "truncated" ? 2 : 1))]);
    }
}

using System.Text;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <summary>All clients with one payload codec, on three nodes.</summary>
public sealed class EncryptionTests : IAsyncLifetime
{
    private const string Marker = "anna@secret.example";
    private const string Key = "customer-17";

    private readonly ConformanceCluster _cluster = new() { HasCodec = true, EncodesErrors = true };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => _cluster.InitializeAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Clients_read_each_others_values_and_no_file_log_or_backup_has_them()
    {
        var drivers = Array.ConvertAll(Driver.Clients, _cluster.DriverOf);
        await Task.WhenAll(drivers.Select(async (driver, i) =>
        {
            var other = drivers[(i + 1) % drivers.Length];
            await ReviewAsync(driver, other);
            await RunFamilyAsync(driver, other);
            await ScheduleAsync(driver, other);
        }));

        using var backup = new MemoryStream();
        await _cluster.Observer.Admin.BackupAsync(backup, Stop);
        foreach (var node in _cluster.Cluster.Nodes)
        {
            node.Kill();
        }

        var nodes = _cluster.Cluster.Nodes;
        byte[][] stored =
        [
            backup.ToArray(),
            .. nodes.Select(static node => Encoding.UTF8.GetBytes(node.Process.Text)),
            .. nodes.SelectMany(static node => Directory.GetFiles(node.Directory, "*", SearchOption.AllDirectories))
                .Where(static path => new FileInfo(path).Length > 0)
                .Select(File.ReadAllBytes),
        ];

        // The key shows that the search finds what is stored in the clear. The others are in errors, results and
        // children's payloads.
        Assert.True(Has(backup.ToArray(), Key));
        Assert.True(stored.Count(static bytes => Has(bytes, Key)) > nodes.Length);
        Assert.All(
            [Marker, "boom-", "\"value\":", "\"a\":"],
            text => Assert.DoesNotContain(stored, bytes => Has(bytes, text)));
    }

    private static bool Has(byte[] bytes, string text) => bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;

    // The payload, a step's value, a signal and the result. Each client's repeat of the other's call is a duplicate.
    private async Task ReviewAsync(Driver driver, Driver other)
    {
        var id = $"review-{driver.Client}";
        var job = new JobOrder("review", new { text = Marker }) { Id = id, Key = Key, Queue = driver.Client };
        await driver.SubmitAsync(job);
        Assert.True((await driver.CallAsync("submit", new { job })).Duplicate);
        var changed = await driver.TryCallAsync("submit", new { job = job with { Payload = new { text = "" } } });
        Assert.Equal(ErrorReasons.JobIdReused, changed.Rejected);
        await Eventually.HoldsAsync(
            async () => (await _cluster.Observer.GetAsync(id, Stop)).Proto.WaitsForSignal == "approval", "a wait");
        await _cluster.Observer.MoveAsync(id, other.Client, cancellationToken: Stop);

        await other.CallAsync("signal", new { id, name = "approval", text = Marker });
        await driver.CallAsync("signal", new { id, name = "approval", text = Marker });

        Assert.Equal($"{driver.Client} {Marker} {Marker}", (await driver.ResultAsync(id)).Trace);
    }

    // Children, a follow-up, a cursor and an error.
    private async Task RunFamilyAsync(Driver driver, Driver other)
    {
        var child = new JobOrder("add", new { a = 2, b = 3 }) { Queue = other.Client };
        var group = new { children = new[] { child, child }, outcomes = false };
        var parent = await driver.SubmitAsync(new("group", group) { Key = Key });
        var first = await driver.SubmitAsync(
            child with { OnSuccess = new("twice", new { }) { Queue = driver.Client } });
        var flaky = await driver.SubmitAsync(new("flaky", new { failures = 1, permanent = true }));

        Assert.Equal(10, (await driver.ResultAsync(parent)).Value);
        await driver.CallAsync("steps", new { id = $"steps-{driver.Client}" });
        await driver.ResultAsync(first);
        var followUp = (await _cluster.Observer.GetAsync(first, Stop)).Proto.FollowedBy;
        var result = (await _cluster.Observer.WaitForPendingAsync(followUp, null, Stop)).EnsureResult();
        Assert.Contains("\"value\":10", Encoding.UTF8.GetString(result.Span), StringComparison.Ordinal);
        Assert.Contains("boom-1", (await driver.ResultAsync(flaky)).Error, StringComparison.Ordinal);
    }

    private async Task ScheduleAsync(Driver driver, Driver other)
    {
        var name = $"digest-{driver.Client}";
        var put = new { name, cron = "0 8 1 1 *", job = new JobOrder("add", new { a = 4, b = 5 }) { Key = Key } };
        await driver.CallAsync("putSchedule", put);
        var etag = (await _cluster.Observer.Schedules.GetAsync(name, Stop)).Proto.Etag;

        await driver.CallAsync("putSchedule", put);

        Assert.Equal(etag, (await _cluster.Observer.Schedules.GetAsync(name, Stop)).Proto.Etag);
        var run = await other.CallAsync("triggerSchedule", new { name, id = "now" });
        var result = (await _cluster.Observer.WaitForPendingAsync(run.Id, null, Stop)).EnsureResult();
        Assert.Matches("\"value\":9\\b", Encoding.UTF8.GetString(result.Span));
    }
}

using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The dashboard says which jobs a bulk cancellation and its undo apply to.</summary>
public sealed class BulkUndoViewTests : IAsyncLifetime
{
    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await VirtualTimeDashboard.StartAsync();
        foreach (var key in (string[])["acme", "globex"])
        {
            await _node.Client.SubmitAsync(new JobRequest { Id = key, Type = "t", Queue = "q", Key = key }, Stop);
        }
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Each_row_and_its_dialog_name_the_filter_and_an_undone_cancel_is_marked()
    {
        var acme = await CancelAsync("acme");
        await CancelAsync("globex");

        Assert.Matches("(key: (acme|globex) .*Undo….*){2}", await ReadAsync(""));
        Assert.Matches(@"Restore 1 job\?.*key: acme", await ReadAsync($"?ask=undo-{acme}"));

        await _node.PressAsync("/jobs", ("do", "undo-cancel"), ("change", acme));
        await Raft.Eventually.HoldsAsync(
            async () => (await ReadAsync("")).Contains("(undone) key: acme", StringComparison.Ordinal), "it is marked");
        Assert.Equal(JobState.Cancelled, (await _node.Client.GetAsync("globex", Stop)).State);
    }

    [Fact]
    public async Task The_undo_is_offered_until_its_window_ends()
    {
        var link = $"/jobs?ask=undo-{await CancelAsync("acme")}";

        await MoveAsync(TimeSpan.FromHours(24) - TimeSpan.FromMinutes(1));
        Assert.Contains(link, DashboardNode.LinksOf(await _node.ReadAsync("/jobs")));

        await MoveAsync(TimeSpan.FromMinutes(2));
        Assert.DoesNotContain(link, DashboardNode.LinksOf(await _node.ReadAsync("/jobs")));
    }

    [Fact]
    public async Task The_cancel_dialog_names_its_filter_and_counts_the_jobs_that_cannot_be_restored()
    {
        var lease = await _node.LeaseAsync("q");

        Assert.Matches(
            $"Filter: key: {lease.Id} .*At least 1 of them cannot be restored",
            await ReadAsync($"?key={lease.Id}&ask=cancel"));
    }

    private async Task MoveAsync(TimeSpan time)
    {
        _node.Node.MoveTo(_node.Node.Now + time);
        await _node.Client.SubmitAsync(new JobRequest { Type = "t", Queue = "clock" }, Stop);
    }

    private async Task<string> CancelAsync(string key)
    {
        var started = await _node.Client.BulkOperations.CancelAsync(new() { Key = key }, cancellationToken: Stop);
        await Raft.Eventually.HoldsAsync(
            async () => (await _node.Client.BulkOperations.GetAsync(started.Id, Stop)).State == BulkOperationState.Done,
            "the cancel is done");
        return started.Id;
    }

    private async Task<string> ReadAsync(string query) => DashboardNode.TextOf(await _node.ReadAsync($"/jobs{query}"));
}

using Microsoft.AspNetCore.Builder;
using Sched.Sdk;
using Xunit;
using static Sched.V1.ChainStepStatus;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>Following one job: its chain in the API and on its page, and the page's links.</summary>
public sealed class ChainTests : IAsyncLifetime
{
    private const string Queue = "orders";

    private static readonly JobRequest Order = new JobRequest { Id = "order", Type = "reserve", Queue = Queue }
        .Then(new JobRequest { Type = "charge", OnDead = new JobRequest { Type = "notify" } })
        .Then(new JobRequest { Type = "ship" });

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _node = await VirtualTimeDashboard.StartAsync(
        new SchedDashboardOptions { TraceLink = "https://traces.example.org/{traceId}" });

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Every_step_returns_the_same_chain_through_a_failure_and_a_requeue()
    {
        await _node.Client.SubmitAsync(Order, Stop);
        Assert.Equal([("reserve", Submitted), ("charge", Pending), ("ship", Pending)], await StepsAsync("order"));

        await _node.RunAsync(Queue);
        var charge = await _node.RunAsync(Queue, "Card <declined>\n   at Charge");
        var notify = await _node.RunAsync(Queue);

        var chain = await ChainAsync("order");
        Assert.Equal(
            [("reserve", Submitted), ("charge", Submitted), ("notify", Submitted), ("ship", Skipped)],
            await StepsAsync("order"));
        Assert.Equal(
            [(0, false), (1, true), (1, false)],
            chain!.Steps.Skip(1).Select(static step => (step.Parent, step.OnDead)));
        Assert.Equal((V1.JobState.Dead, "Card <declined>"), (chain.Steps[1].State, chain.Steps[1].Error));
        Assert.Equal([chain, chain], [await ChainAsync(charge), await ChainAsync(notify)]);
        var html = await _node.ReadAsync("/jobs/order");
        Assert.Superset(
            new HashSet<string> { $"/jobs/{charge}", $"/jobs/{notify}" }, DashboardNode.LinksOf(html).ToHashSet());
        Assert.Contains("Card &lt;declined&gt;", html, StringComparison.Ordinal);

        await _node.Client.RequeueAsync(charge, cancellationToken: Stop);
        await _node.RunAsync(Queue);
        var ship = await _node.RunAsync(Queue);

        Assert.Equal([("reserve", Submitted), ("charge", Submitted), ("ship", Submitted)], await StepsAsync(ship));
        Assert.Equal(["order", charge, notify, ship], (await ChainAsync(notify))!.Steps.Select(static step => step.Id));
    }

    [Fact]
    public async Task A_deleted_step_is_missing_from_both_sides()
    {
        await _node.Client.SubmitAsync(Order, Stop);
        await _node.RunAsync(Queue);
        var charge = await _node.RunAsync(Queue);
        var ship = await _node.RunAsync(Queue);

        await _node.Client.DeleteAsync(charge, Stop);

        Assert.Equal([("reserve", Submitted), ("charge", Missing)], await StepsAsync("order"));
        Assert.Equal([("charge", Missing), ("ship", Submitted)], await StepsAsync(ship));
        Assert.Null(await ChainAsync(charge));
    }

    [Fact]
    public async Task A_forged_parent_header_makes_no_chain()
    {
        await _node.Client.SubmitAsync(Order, Stop);
        var job = new JobRequest { Id = "forged", Type = "other" }.With("sched-parent-state", "SUCCEEDED");
        await _node.Client.SubmitAsync(job.With("sched-parent", "order"), Stop);
        await _node.Client.SubmitAsync(
            job.With("sched-parent", "loop") with { Id = "loop", OnSuccess = new JobRequest { Type = "other" } }, Stop);

        Assert.Null(await ChainAsync("forged"));
        Assert.Equal([("other", Submitted), ("other", Pending)], await StepsAsync("loop"));
    }

    [Fact]
    public async Task A_job_links_to_its_key_its_trace_and_its_replacement()
    {
        const string Trace = "4bf92f3577b34da6a3ce929d0e0e4736";
        var job = new JobRequest
        {
            Type = "remind",
            Key = "acme & co",
            Unique = new UniqueKey { Key = "cart-7", OnConflict = UniqueConflict.Replace },
        }.With("traceparent", $"00-{Trace}-00f067aa0ba902b7-01").With("<locale>", "de-CH");
        await _node.Client.SubmitAsync(job with { Id = "old" }, Stop);
        await _node.Client.SubmitAsync(job with { Id = "new" }, Stop);

        var html = await _node.ReadAsync("/jobs/old");

        Assert.Superset(
            new HashSet<string> { "/jobs/new", "/jobs?key=acme%20%26%20co", $"https://traces.example.org/{Trace}" },
            DashboardNode.LinksOf(html).ToHashSet());
        MessageAssert.Has(DashboardNode.TextOf(html), "cart-7", "<locale>", "de-CH");
    }

    private async Task<V1.JobChain?> ChainAsync(string id) =>
        (await new V1.JobService.JobServiceClient(_node.Client.Invoker)
            .GetJobAsync(new() { Id = id, WithChain = true }, cancellationToken: Stop)).Chain;

    private async Task<IEnumerable<(string, V1.ChainStepStatus)>> StepsAsync(string id) =>
        (await ChainAsync(id))!.Steps.Select(static step => (step.Type, step.Status));
}

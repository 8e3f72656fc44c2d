using System.Net;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>How the dashboard shows steps, parents and children.</summary>
public sealed partial class FamilyViewTests : IAsyncLifetime
{
    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private V1.WorkerService.WorkerServiceClient Workers => new(_node.Node.Connect());

    public async ValueTask InitializeAsync()
    {
        _node = await VirtualTimeDashboard.StartAsync();
        await _node.Client.SubmitAsync(new JobRequest { Id = "doc", Type = "t", Queue = "docs" }, Stop);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_waiting_parent_shows_its_steps_and_its_children_and_cannot_be_run_now()
    {
        var parent = await _node.LeaseAsync("docs");
        var state = ByteString.CopyFromUtf8("""{"steps":[["upload","done",7]]}""");
        await Workers.SaveStateAsync(
            new() { Lease = parent.Lease, Number = 1, State = state }, cancellationToken: Stop);
        await RunChildrenAsync(parent, "ocr", 4);
        await _node.RunAsync("ocr");
        var dead = await _node.RunAsync("ocr", "torn page");
        await _node.Client.Admin.PauseQueueAsync("ocr", cancellationToken: Stop);

        var page = await _node.ReadAsync("/jobs/doc");

        var text = DashboardNode.TextOf(page);
        Assert.Matches(@"ocr 4 children 1 dead .*2 ready.* ocr\[1\] Dead: torn page .*'ocr' is paused", text);
        Assert.Contains("upload finished", text, StringComparison.Ordinal);
        Assert.Contains($"/jobs/{Uri.EscapeDataString(dead)}", DashboardNode.LinksOf(page));
        Assert.Contains("/jobs/doc?ask=cancel", DashboardNode.LinksOf(page));
        Assert.DoesNotMatch("value=\"now\"|reschedule", page);
        Assert.DoesNotMatch("value=\"now\"|Due", RowsOf(await _node.ReadAsync("/jobs?state=scheduled")));
    }

    [Fact]
    public async Task A_job_that_waits_for_a_signal_takes_one_from_its_page_as_text()
    {
        var step = new V1.Step { Name = "<ok>", State = V1.StepState.StepWaiting };
        await Workers.SaveStepAsync(
            new() { Lease = (await _node.LeaseAsync("docs")).Lease, Number = 1, Step = step, Signal = new() },
            cancellationToken: Stop);
        Assert.Contains("/jobs/doc?ask=signal", DashboardNode.LinksOf(await _node.ReadAsync("/jobs/doc")));

        await _node.PressAsync("/jobs/doc", ("do", "signal"), ("signal", "<ok>"), ("value", "[\"<blink>\"]"));

        var page = await _node.ReadAsync("/jobs/doc");
        Assert.Equal(JobState.Ready, (await _node.Client.GetAsync("doc", Stop)).State);
        Assert.Contains("&lt;blink&gt;", page, StringComparison.Ordinal);
        Assert.DoesNotMatch("<ok>|<blink>|ask=signal", page);
    }

    [Fact]
    public async Task A_finished_child_links_to_its_parent_and_a_finished_parent_to_its_family()
    {
        await RunChildrenAsync(await _node.LeaseAsync("docs"), "ocr", 1);
        var child = await _node.RunAsync("ocr");
        await _node.RunAsync("docs");

        foreach (var path in (string[])[$"/jobs/{Uri.EscapeDataString(child)}", "/jobs?queue=ocr"])
        {
            var page = await _node.ReadAsync(path);
            Assert.Contains("ocr[0]", DashboardNode.TextOf(page), StringComparison.Ordinal);
            Assert.Contains("/jobs/doc", DashboardNode.LinksOf(page));
        }

        Assert.Contains("/jobs?parent=doc", DashboardNode.LinksOf(await _node.ReadAsync("/jobs/doc")));
    }

    [Fact]
    public async Task The_tree_is_paged_and_expands_one_level_at_a_time()
    {
        await RunChildrenAsync(await _node.LeaseAsync("docs"), "part", 1);
        var part = await _node.LeaseAsync("part");
        await RunChildrenAsync(part, "ocr", 25);

        var closed = await _node.ReadAsync("/jobs/doc");
        var opened = await _node.ReadAsync(LinkWith(closed, "open="));
        var first = await _node.ReadAsync(LinkWith(opened, "#tree"));
        var second = await _node.ReadAsync(LinkWith(first, "after="));

        Assert.Equal(["part[0]"], NamesOf(closed));
        Assert.Equal(21, NamesOf(opened).Length);
        Assert.Equal(
            Enumerable.Range(0, 25).Select(static i => $"ocr[{i}]").Order(),
            NamesOf(first).Concat(NamesOf(second)).Order());
    }

    [Fact]
    public async Task The_parent_filter_selects_descendants_for_lists_and_bulk_actions()
    {
        await RunChildrenAsync(await _node.LeaseAsync("docs"), "part", 1);
        await RunChildrenAsync(await _node.LeaseAsync("part"), "ocr", 2);

        Assert.Equal(["ocr[0]", "ocr[1]", "part[0]"], NamesOf(await _node.ReadAsync("/jobs?parent=doc")).Order());
        Assert.Equal(["part[0]"], NamesOf(await _node.ReadAsync("/jobs?parent=doc&direct-children=yes")));
        Assert.Matches(
            "Cancel 1 job.*descendants.*schedctl job cancel --direct-children .*--parent doc ",
            DashboardNode.TextOf(await _node.ReadAsync("/jobs?parent=doc&direct-children=yes&ask=cancel")));
        Assert.Contains("role=\"alert\"", await _node.ReadAsync("/jobs?direct-children=yes"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("requeue", true)]
    [InlineData("over", false)]
    public async Task A_parent_that_died_of_its_child_can_be_requeued_with_it_or_start_over(
        string action, bool requeuesChild)
    {
        await RunChildrenAsync(await _node.LeaseAsync("docs"), "ocr", 1);
        var child = await _node.RunAsync("ocr", "torn page");
        var parent = await _node.LeaseAsync("docs");
        await Workers.RunChildrenAsync(
            new() { Lease = parent.Lease, Name = "ocr", Count = 1, Uncaught = true }, cancellationToken: Stop);
        await _node.AckAsync(parent, "a child failed");

        Assert.Contains("also requeues its dead child", await _node.ReadAsync("/jobs/doc"), StringComparison.Ordinal);
        foreach (var question in (string[])["delete", "over"])
        {
            var dialog = await _node.ReadAsync($"/jobs/doc?ask={question}");
            Assert.Contains("descendants are cancelled", dialog, StringComparison.Ordinal);
        }

        await _node.PressAsync("/jobs/doc", ("do", action));

        var expected = requeuesChild ? JobState.Ready : JobState.Cancelled;
        await Raft.Eventually.HoldsAsync(
            async () => (await _node.Client.GetAsync(child, Stop)).State == expected, $"the child is {expected}");
    }

    private async Task RunChildrenAsync(V1.LeasedJob parent, string name, int count)
    {
        var request = new V1.RunChildrenRequest { Lease = parent.Lease, Name = name, Count = count };
        request.Jobs.Add(Enumerable.Range(0, count).Select(_ => new V1.JobSpec { Type = "t", Queue = name }));
        var response = await Workers.RunChildrenAsync(request, cancellationToken: Stop);
        Assert.Equal(V1.ChildrenState.ChildrenSuspended, response.State);
    }

    private static string RowsOf(string html) => html[html.IndexOf("<tbody", StringComparison.Ordinal)..];

    private static string LinkWith(string html, string part) =>
        DashboardNode.LinksOf(html).Single(link => link.Contains(part, StringComparison.Ordinal));

    private static string[] NamesOf(string html) =>
        [.. Name().Matches(html).Select(static name => WebUtility.HtmlDecode(name.Groups[1].Value))];

    [GeneratedRegex("""<a class="name"[^>]*>([^<]*)""")]
    private static partial Regex Name();
}

using System.Net;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The forms of queues and keys, the audit log, and the filters of short lists.</summary>
public sealed partial class QueueViewTests : IAsyncLifetime
{
    private const string Key = "/keys/acme?queue=q";

    private static readonly Dictionary<string, Func<int, string>> QueueTexts = new()
    {
        ["rate"] = static n => $"{n}/s",
        ["burst"] = static n => $"{n}",
        ["flight"] = static n => $"{n}",
        ["keyrate"] = static n => $"{n}/10m",
        ["keyburst"] = static n => $"{n}",
        ["keyflight"] = static n => $"{n}",
        ["attempts"] = static n => $"{n}",
        ["maxrun"] = static n => $"{n}m",
        ["keep"] = static n => $"{n}h",
        ["keepfailed"] = static n => $"{n}d",
        ["backoff"] = static n => $"{n}s",
        ["backoffmax"] = static n => $"{n}h",
        ["maxage"] = static n => $"{n}d",
        ["aging"] = static n => $"{n}m",
        ["handlerpause"] = static n => $"{n}m",
    };

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await VirtualTimeDashboard.StartAsync();
        await _node.Client.Admin.PutQueueAsync("q", cancellationToken: Stop);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task For_random_queues_an_unchanged_form_changes_nothing_and_one_edit_changes_one_setting()
    {
        var random = new Random(1);
        foreach (var (i, edited) in QueueTexts.Keys.Concat(QueueTexts.Keys).Index())
        {
            var (name, path) = ($"q{i}", $"/queues/q{i}");
            await _node.Client.Admin.PutQueueAsync(name, cancellationToken: Stop);
            await SaveAsync(path, await ReadFormAsync(path), [.. QueueTexts
                .Where(each => each.Key.EndsWith("rate", StringComparison.Ordinal) || random.Next(4) > 0)
                .Select(each => (each.Key, each.Value(random.Next(2, 11))))]);
            var (form, queue) = (await ReadFormAsync(path), await ReadQueueAsync(name));

            await SaveAsync(path, form);
            Assert.Equal(queue, await ReadQueueAsync(name));

            var text = QueueTexts[edited](random.Next(11, 20));
            await SaveAsync(path, form, (edited, text));
            Assert.Equal(
                [KeyValuePair.Create(edited, text)],
                (await ReadFormAsync(path)).Except(form).Where(static each => QueueTexts.ContainsKey(each.Key)));
        }
    }

    [Fact]
    public async Task The_form_of_a_key_keeps_a_colleagues_limits_asks_on_a_conflict_and_can_remove_the_override()
    {
        var opened = await ReadFormAsync(Key);
        await SaveAsync(Key, opened, ("flight", "3"), ("weight", "5"));

        await SaveAsync(Key, opened, ("rate", "10/s"));
        var conflict = await _node.PressAsync(Key, [("do", "put"), .. With(opened, ("weight", "2"))]);

        Assert.Contains("changed this to '5'", DashboardNode.TextOf(conflict), StringComparison.Ordinal);
        var saved = await ReadFormAsync(Key);
        Assert.Equal(("10/s", "3", "5"), (saved["rate"], saved["flight"], saved["weight"]));

        await SaveAsync(Key, saved, ("rate", ""), ("flight", ""), ("weight", ""));
        Assert.DoesNotContain("(override)", await ReadAsync(Key), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_paused_key_says_so_while_its_queue_is_at_a_limit()
    {
        await _node.Client.Admin.PutQueueAsync("q", new() { Limits = new() { MaxConcurrency = 1 } }, Stop);
        await _node.PressAsync(Key, ("do", "pause"));
        foreach (var key in (string[])["acme", "other"])
        {
            await _node.Client.SubmitAsync(new JobRequest { Type = "t", Queue = "q", Key = key }, Stop);
        }

        await _node.LeaseAsync("q");

        var text = await ReadAsync(Key);
        Assert.Contains("the key to be resumed", text, StringComparison.Ordinal);
        Assert.DoesNotContain("concurrency limit", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_audit_log_is_paged_and_filtered()
    {
        await _node.PressAsync("/queues/q", ("do", "pause"));
        for (var i = 0; i < 105; i++)
        {
            await _node.PressAsync($"/keys/k{i}?queue=q", ("do", "put"), ("weight", "2"));
        }

        var first = await _node.ReadAsync("/access");
        var older = DashboardNode.LinksOf(first)
            .Single(static link => link.Contains("after=", StringComparison.Ordinal));

        Assert.DoesNotContain("paused the queue", first, StringComparison.Ordinal);
        Assert.Contains("paused the queue", await ReadAsync(older), StringComparison.Ordinal);
        Assert.Single(Event().Matches(await ReadAsync("/access?kind=PauseQueue")));
        Assert.Single(Event().Matches(await ReadAsync("/access?name=k7")));
    }

    [Theory]
    [InlineData("/workers?name=zzz", "No worker matches this filter.")]
    [InlineData("/workers?queue=zz", "No worker matches this filter.")]
    [InlineData("/queues?name=zzz", "No queue matches this filter.")]
    [InlineData("/job-types?queue=mial", "'mial'")]
    [InlineData("/jobs?until=now", "No jobs match this filter.")]
    [InlineData("/queues/q?do=put&keep=90m", "Enter whole hours")]
    public async Task A_filter_without_a_match_and_a_wrong_value_are_explained(string path, string text) =>
        Assert.Contains(text, await ReadAsync(path), StringComparison.Ordinal);

    private static (string, string)[] With(Dictionary<string, string> form, params (string, string)[] edits) =>
        [.. form.Select(each => edits.FirstOrDefault(edit => edit.Item1 == each.Key, (each.Key, each.Value)))];

    private async Task SaveAsync(string path, Dictionary<string, string> form, params (string, string)[] edits) =>
        Assert.Contains(
            "Saved: ", DashboardNode.TextOf(await _node.PressAsync(path, [("do", "put"), .. With(form, edits)])),
            StringComparison.Ordinal);

    private async Task<Dictionary<string, string>> ReadFormAsync(string path) =>
        Input().Matches(await _node.ReadAsync(path)).Where(static input => input.Groups[1].Value != "q").ToDictionary(
            static input => input.Groups[1].Value, static input => WebUtility.HtmlDecode(input.Groups[2].Value));

    private async Task<V1.Queue> ReadQueueAsync(string name) =>
        (await _node.Client.Admin.ListQueuesAsync(Stop)).Single(queue => queue.Name == name).Proto;

    private async Task<string> ReadAsync(string path) => DashboardNode.TextOf(await _node.ReadAsync(path));

    [GeneratedRegex("<input [^>]*name=\"([^\"]*)\" value=\"([^\"]*)\"")]
    private static partial Regex Input();

    [GeneratedRegex("(paused|set the override of|created) the ")]
    private static partial Regex Event();
}

using System.Net;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The forms that edit schedules and queue policies.</summary>
public sealed class FormTests(DashboardNode node) : IClassFixture<DashboardNode>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_new_schedule_shows_its_next_runs_before_it_is_saved()
    {
        var form = Fields(
            ("name", "hello"), ("often", "day"), ("at", "02:30"), ("time_zone", "Asia/Tokyo"), ("type", "greet"),
            ("queue", "mail"), ("etag", "none"));

        var text = DashboardNode.TextOf(await node.ReadAsync($"/edit?do=look&{form}"));

        Assert.Contains("Every day at 02:30, Asia/Tokyo.", text, StringComparison.Ordinal);
        Assert.Matches(" 17:30 [A-Z][a-z]{2} 02:30 its usual time ", text);
        Assert.Contains(
            "schedctl schedule put --cron '30 2 * * *' --timezone Asia/Tokyo --type greet --queue mail hello", text,
            StringComparison.Ordinal);
        await Assert.ThrowsAsync<SchedException>(() => node.Client.Schedules.GetAsync("hello", Stop));

        await node.PressAsync($"/edit?{form}", [("do", "save"), .. PairsOf(form)]);
        Assert.Equal("greet", (await node.Client.Schedules.GetAsync("hello", Stop)).Request.Job.Type);

        var again = await node.ReadAsync($"/edit?do=look&{form.Replace("greet", "other")}");
        Assert.Contains("""<small id="in-name-is" class="bad">""", again, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("plain", "application/json", true)]
    [InlineData("call", JobContentTypes.HttpCall, false)]
    public async Task A_changed_payload_is_shown_as_a_command_unless_it_is_an_HTTP_call(
        string name, string contentType, bool hasCommand)
    {
        var job = new JobRequest { Type = "t", ContentType = contentType, Payload = "{}"u8.ToArray() };
        var put = await node.Client.Schedules.PutAsync(
            new() { Name = name, Times = new() { Manual = true }, Job = job }, Stop);
        var form = Fields(
            ("often", "pattern"), ("when", "manual"), ("time_zone", "UTC"), ("type", "t"), ("queue", "default"),
            ("etag", put.Etag), ("input", """{"body": "b"}"""));

        var text = DashboardNode.TextOf(await node.ReadAsync($"/edit/{name}?do=look&{form}"));

        Assert.Equal(hasCommand, text.Contains("--payload", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Saving_preserves_fields_that_the_form_does_not_show()
    {
        var before = new ScheduleRequest
        {
            Name = "full",
            Times = new ScheduleTimes
            {
                TimeZone = "Europe/Berlin",
                Cron = ["30 2 * * *"],
                Exclude = ["2031-12-24"],
                DstGap = DstGapPolicy.Skip,
                End = new DateTimeOffset(2099, 1, 1, 0, 0, 0, TimeSpan.Zero),
            },
            Job = new JobRequest
            {
                Type = "backup",
                Queue = "db",
                Key = "k",
                Priority = 1,
                Payload = new byte[] { 0, 255 },
                Labels = new Dictionary<string, string> { ["of"] = "job" },
                Retry = new RetryPolicy { MaxAttempts = 5, Delays = [TimeSpan.FromSeconds(7)] },
                RunTimeout = TimeSpan.FromHours(1),
                OnDead = new JobRequest { Type = "tell" },
            },
            Policy =
                new SchedulePolicy { MaxConcurrency = 3, PauseAfterFailures = 4, LateAfter = TimeSpan.FromHours(2) },
            Labels = new Dictionary<string, string> { ["team"] = "data" },
        };
        await node.Client.Schedules.PutAsync(before, Stop);
        var old = (await node.Client.Schedules.GetAsync("full", Stop)).Request;
        (string, string)[] typed =
        [
            ("do", "save"), ("when", "30 3 * * *"), ("time_zone", "Europe/Berlin"),
            ("type", "backup"),
            ("queue", "db"), ("missed", "Latest"), ("overlap", "Skip"), ("late", "2h"), ("jitter", ""),
            ("except", "2031-12-24"), ("attempts", "5"),
        ];

        await node.PressAsync("/edit/full", typed);

        var changed = (await node.Client.Schedules.GetAsync("full", Stop)).Request;
        Assert.Equal("30 3 * * *", changed.Times.Cron.Single());
        Assert.Equivalent(old with { Etag = "", Times = old.Times with { Cron = [] } }, changed with
        {
            Etag = "",
            Times = changed.Times with { Cron = [] },
        });
    }

    [Theory]
    [InlineData("when", "0 25 * * *", "0-23")]
    [InlineData("when", "every month at 17:00", "")]
    [InlineData("when", "sunrise at 06:00", "")]
    [InlineData("time_zone", "Atlantis", "Atlantis")]
    [InlineData("late", "soon", "1h30m")]
    [InlineData("except", "Christmas", "Christmas")]
    [InlineData("attempts", "many", "1,000")]
    [InlineData("type", "", "")]
    public async Task An_invalid_field_shows_the_expected_format(string field, string typed, string text)
    {
        var fields = new Dictionary<string, string>
        {
            ["do"] = "save",
            ["name"] = "wrong",
            ["when"] = "@daily",
            ["time_zone"] = "UTC",
            ["type"] = "t",
            ["queue"] = "q",
        };
        fields[field] = typed;

        var next = await node.PressAsync("/edit", [.. fields.Select(static each => (each.Key, each.Value))]);
        var html = await node.ReadAsync(next);

        Assert.Matches($"""<small id="in-{field}-is" class="bad">[^<]*{text}[^<]*\.""", WebUtility.HtmlDecode(html));
        await Assert.ThrowsAsync<SchedException>(() => node.Client.Schedules.GetAsync("wrong", Stop));
    }

    [Fact]
    public async Task Queue_policy_fields_can_be_changed_individually()
    {
        await node.Client.Admin.PutQueueAsync("ruled", new QueuePolicy { RunTimeout = TimeSpan.FromMinutes(1) }, Stop);
        (string, string)[] typed =
            [("do", "put"), ("attempts", "5"), ("maxrun", "1m"), ("keep", "1d"), ("keepfailed", "14d")];

        await node.PressAsync("/queues/ruled", [.. typed, ("rate", "50/s"), ("burst", "9"), ("aging", "1 h")]);

        var rules = (await node.Client.Admin.FindQueuesAsync("ruled", Stop)).Single().Policy;
        Assert.Equal(new RateLimit { Count = 50, Burst = 9 }, rules.Limits?.Rate);
        Assert.Equal(
            (5, 60, 3_600), (rules.Retry?.MaxAttempts, rules.RunTimeout?.TotalSeconds, rules.Aging?.TotalSeconds));

        await node.PressAsync("/queues/ruled", [.. typed, ("rate", "fast")]);
        Assert.Equal(50, (await node.Client.Admin.FindQueuesAsync("ruled", Stop)).Single().Policy.Limits?.Rate?.Count);
        var html = await node.ReadAsync("/queues/ruled?do=put&rate=fast");
        Assert.Contains("""value="fast""", html, StringComparison.Ordinal);
        Assert.Matches("""<small id="in-rate-is" class="bad">[^<]*50/s""", WebUtility.HtmlDecode(html));
    }

    [Fact]
    public async Task Saving_a_queue_policy_keeps_what_another_caller_has_changed_since_the_form_was_opened()
    {
        var (admin, minute) = (node.Client.Admin, TimeSpan.FromMinutes(1));
        var limits = new QueueLimits { MaxConcurrency = 5, MaxConcurrencyPerKey = 2 };
        await admin.PutQueueAsync("shared", new() { Aging = minute, Limits = limits }, Stop);
        var html = await node.ReadAsync("/queues/shared");
        var form = Regex.Matches(html, """<input [^>]*name="([^"]+)"(?: value="([^"]*)")?""")
            .Where(static input => input.Value.Contains("id=\"in-", StringComparison.Ordinal)
                || input.Groups[1].Value.StartsWith("was-", StringComparison.Ordinal))
            .ToDictionary(static input => input.Groups[1].Value, static input => input.Groups[2].Value);
        await admin.PutQueueAsync("shared", new() { RunTimeout = minute, Limits = new() { MaxConcurrency = 9 } }, Stop);

        (form["do"], form["attempts"], form["keyflight"]) = ("put", "3", "");
        await node.PressAsync("/queues/shared", [.. form.Select(static field => (field.Key, field.Value))]);

        var queue = (await admin.FindQueuesAsync("shared", Stop)).Single();
        Assert.Equal(
            (3, minute, minute, new QueueLimits { MaxConcurrency = 9 }),
            (queue.Retry?.MaxAttempts, queue.RunTimeout, queue.Aging, queue.Limits));
    }

    private static string Fields(params (string Name, string Value)[] fields) =>
        string.Join('&', fields.Select(static field => $"{field.Name}={Uri.EscapeDataString(field.Value)}"));

    private static (string, string)[] PairsOf(string query) =>
        [.. query.Split('&').Select(static pair => (pair.Split('=')[0], Uri.UnescapeDataString(pair.Split('=')[1])))];
}

using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>A manual schedule in an application and on the dashboard.</summary>
public sealed partial class ManualScheduleTests
{
    private const string Page = "/schedules/s";

    private static readonly DateTimeOffset Start = VirtualTimeDashboard.Start;
    private static readonly ScheduleTimes Manual = new() { Manual = true };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_application_triggers_with_a_message_of_the_schedules_type()
    {
        var (application, seen) = (Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "a" }), new Seen());
        application.Services.AddSingleton(seen);
        application.AddSched(new JobCatalog().Add<Reindexer, Reindex>());
        await using var sched = await SchedTest.StartAsync(application, Start);
        var jobs = sched.Services.GetRequiredService<IJobClient>();
        await jobs.PutScheduleAsync("s", Manual, new Reindex("all"), cancellationToken: Stop);

        await jobs.TriggerScheduleAsync("s", new Reindex("acme"), cancellationToken: Stop);
        await sched.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal(["acme"], seen.Tenants);
        Assert.Empty(Manual.Between(Start, Start.AddYears(1)));
        await Assert.ThrowsAsync<ArgumentException>(() => jobs.TriggerScheduleAsync("s", new Other(1), null, Stop));
    }

    [Fact]
    public async Task Only_an_edited_payload_is_an_override_and_it_keeps_its_line_breaks()
    {
        await using var node = await VirtualTimeDashboard.StartAsync();
        (string Stored, string Typed, string Expected)[] cases =
        [
            ("\n<a>\r\nb\rc\n ", "", "\n<a>\r\nb\rc\n "), ("a\n", "b\r\n", "a\nb\n"), ("a\r\n", "b", "a\r\nb"),
        ];
        foreach (var (stored, typed, expected) in cases)
        {
            await PutAsync(node, Encoding.UTF8.GetBytes(stored));
            await node.PressAsync(Page, await FillAsync(node, typed));
            Assert.Equal(expected, await RunAsync(node));
        }

        var untouched = await FillAsync(node, "");
        await PutAsync(node, "newer"u8.ToArray());
        await node.PressAsync(Page, untouched);
        Assert.Equal("newer", await RunAsync(node));
    }

    [Theory]
    [InlineData(JobContentTypes.HttpCall, """{"url":"https://a.test/","method":"PUT","body":"old"}""")]
    [InlineData(JobContentTypes.Command, """{"command":["cat"],"input":"old"}""")]
    public async Task A_trigger_replaces_only_the_input_of_an_HTTP_call_or_command(string contentType, string stored)
    {
        await using var node = await VirtualTimeDashboard.StartAsync();
        await PutAsync(node, Encoding.UTF8.GetBytes(stored), contentType);

        await node.Client.Schedules.TriggerWithPayloadAsync("s", """{"url":"b"}"""u8.ToArray(), null, Stop);
        Assert.Equal(stored.Replace("old", """{\"url\":\"b\"}""", StringComparison.Ordinal), await RunAsync(node));

        await node.PressAsync(Page, await FillAsync(node, "er"));
        Assert.Equal(stored.Replace("old", "older", StringComparison.Ordinal), await RunAsync(node));
    }

    [Theory]
    [InlineData(JobContentTypes.KubernetesJob, "{}", 'a')]
    [InlineData(JobContentTypes.HttpCall, "{}", 0xFF)]
    [InlineData(JobContentTypes.HttpCall, "[]", 'a')]
    [InlineData(JobContentTypes.Command, """{"a":1,"a":2}""", 'a')]
    public async Task A_payload_that_cannot_become_the_input_is_rejected(string contentType, string stored, int input)
    {
        await using var node = await VirtualTimeDashboard.StartAsync();
        await PutAsync(node, Encoding.UTF8.GetBytes(stored), contentType);

        var error = await Assert.ThrowsAsync<SchedException>(
            () => node.Client.Schedules.TriggerWithPayloadAsync("s", new[] { (byte)input }, null, Stop));

        Assert.Equal(ErrorReasons.InvalidField, error.Reason);
        await node.ReadAsync(DialogPath);
    }

    [Fact]
    public async Task A_manual_schedule_is_never_late_and_offers_no_backfill_and_no_binary_payload()
    {
        await using var node = await VirtualTimeDashboard.StartAsync();
        await PutAsync(node, [0xFF, 0]);
        await node.PressAsync(Page, ("do", "trigger"));

        node.Node.MoveTo(Start.AddDays(2));

        var schedule = await node.Client.Schedules.GetAsync("s", Stop);
        Assert.Equal((ScheduleState.Active, null), (schedule.State, schedule.LateSince));
        var page = await node.ReadAsync(Page);
        Assert.DoesNotContain("backfill", page, StringComparison.Ordinal);
        Assert.Contains("value=\"trigger\"", page, StringComparison.Ordinal);
        Assert.DoesNotContain("<textarea", await node.ReadAsync(DialogPath), StringComparison.Ordinal);
        Assert.Contains(">manual<", await node.ReadAsync("/schedules"), StringComparison.Ordinal);
        await node.ReadAsync("/timeline");
    }

    [Fact]
    public async Task The_editor_creates_a_manual_schedule()
    {
        await using var node = await VirtualTimeDashboard.StartAsync();

        await node.PressAsync(
            "/edit", ("do", "save"), ("name", "s"), ("often", "manual"), ("type", "t"), ("time_zone", "UTC"));

        Assert.Equal(Manual, (await node.Client.Schedules.GetAsync("s", Stop)).Request.Times);
        Assert.Matches("value=\"manual\" selected", await node.ReadAsync("/edit/s"));
    }

    private static string DialogPath => Sched.Dashboard.Links.Ask(Page, "trigger");

    private static Task<ScheduleResult> PutAsync(
        VirtualTimeDashboard node, byte[] payload, string contentType = "application/json") =>
        node.Client.Schedules.PutAsync(
            new()
            {
                Name = "s",
                Times = Manual,
                Job = new() { Type = "t", Payload = payload, ContentType = contentType },
            },
            Stop);

    // Returns what a browser sends after the user has typed at the end of the dialog's text area.
    private static async Task<(string, string)[]> FillAsync(VirtualTimeDashboard node, string typed)
    {
        var html = await node.ReadAsync(DialogPath);
        var shown = WebUtility.HtmlDecode(TextArea().Match(html).Groups[1].Value);
        shown = shown.StartsWith('\n') ? shown[1..] : shown;
        return
        [
            ("do", "trigger"), ("payload", shown.ReplaceLineEndings("\r\n") + typed),
            .. Hidden().Matches(html).Select(static field => (field.Groups[1].Value, field.Groups[2].Value)),
        ];
    }

    private static async Task<string> RunAsync(VirtualTimeDashboard node)
    {
        var job = await node.LeaseAsync("default");
        await node.AckAsync(job, error: null);
        return job.Payload.ToStringUtf8();
    }

    [GeneratedRegex("<textarea[^>]*>([^<]*)</textarea>")]
    private static partial Regex TextArea();

    [GeneratedRegex("name=\"(shown|newline)\" value=\"([^\"]*)\"")]
    private static partial Regex Hidden();

    internal sealed record Reindex(string Tenant);

    internal sealed record Other(int Number);

    internal sealed class Seen
    {
        public List<string> Tenants { get; } = [];
    }

    internal sealed class Reindexer(Seen seen) : IJob<Reindex>
    {
        public Task RunAsync(Reindex message, JobContext job, CancellationToken cancellationToken)
        {
            seen.Tenants.Add(message.Tenant);
            return Task.CompletedTask;
        }
    }
}

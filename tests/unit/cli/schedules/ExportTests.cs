using Sched.Tests.Fakes;
using Sched.V1;
using Sched.Wire.Api.Json;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>The output of <c>schedule export</c> round-trips through <c>apply</c>.</summary>
public sealed class ExportTests
{
    private const string All = """
        set: nightly
        schedules:
          - name: all
            time_zone: Europe/Berlin
            cron: [30 2 * * *, "@daily"]
            every: 90s
            phase: 2026-01-01T00:00:00.250Z
            every_days: {days: 2, at: ["09:00", "10:00"], anchor: 2026-01-01}
            rrule: FREQ=DAILY;BYHOUR=7
            at: 2026-03-01T10:00
            exclude: [2026-12-24/2026-12-26]
            calendar: holidays
            non_business_day: skip
            dst_gap: next-valid
            dst_repeat: first
            start: 2026-01-01T00:00:00Z
            end: 2027-01-01T00:00:00Z
            overlap: BUFFER_ONE
            max_concurrency: 2
            misfire: ALL
            max_missed: 7
            max_runs: 9
            catchup_window: 1d2h
            missed_interval: 5s
            late_after: 2h
            misfire_threshold: 30s
            jitter: 1m30s
            catch_up: true
            pause_after_failures: 3
            description: "yes"
            runbook: https://example.org/runbook
            labels: {team: "12"}
            job:
              type: report
              queue: reports
              key: k
              priority: 1
              payload: "two\nlines: \"all\""
              content_type: text/plain
              headers: {trace: "#1"}
              labels: {kind: full}
              max_attempts: 9
              backoff: 2s
              backoff_max: 10m
              max_age: 1d
              run_timeout: 2h
              start_deadline: 1h
              on_success: next
              on_dead: {type: tell, queue: alerts, payload_base64: AP8=, content_type: bytes}
          - name: command
            every: 5m
            job:
              shell_command: echo "$A" | cat
              user: deploy
              input: text
              variables: {A: b c}
              like_cron: true
              delivery: AT_MOST_ONCE
              delays: [1s, 1m]
          - name: plain
            every: 5m
            job: {type: t}
          - name: delayed
            fixed_delay: 5m
            job: {type: t}
          - name: third-business-day
            cron: 0 9 * * *
            calendar: holidays
            business_day: 3
            job: {type: t}
          - name: on-demand
            manual: true
            job: {type: t}
        """;

    private readonly FakeScheduleStore _store = new();

    [Fact]
    public async Task Applying_an_export_changes_nothing()
    {
        await RunAsync("calendar put holidays --weekend none");
        await RunAsync("apply --file -", All);

        var exported = await RunAsync("schedule export");
        var applied = await RunAsync("apply --file - --prune -o json", exported);

        var changes = applied.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(7, changes.Length);
        Assert.All(changes, change => Assert.Contains("\"result\":\"unchanged\"", change, StringComparison.Ordinal));

        // The sample covers every field except "paused", which depends on the current state, and the output "build".
        Assert.All(
            JsonShape.Of(ScheduleSpec.Descriptor).Names.Except(["paused", "build", "times", "policy"]),
            key => Assert.Contains($" {key}:", exported, StringComparison.Ordinal));
        Assert.Contains("      command: [\"/bin/sh\", \"-c\", \"echo", exported, StringComparison.Ordinal);
        Assert.Contains("      user: deploy", exported, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schedule_is_shown_with_all_its_fields()
    {
        await RunAsync("apply --file -", All);

        var all = await RunAsync("schedule get all");
        Assert.Matches("job payload +two\n +lines: \"all\"", all);
        Assert.Matches("job max attempts +9", all);
        Assert.Matches("job on dead +type=tell, queue=alerts", all);
        Assert.Matches("max missed +7", all);
        Assert.Matches("runbook +https://example.org/runbook", all);
        Assert.Matches("job command +/bin/sh; -c; echo", await RunAsync("schedule get command"));
        Assert.Contains(
            "\"max_attempts\":9", await RunAsync("schedule get all -o json"), StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(string line, string input = "")
    {
        var terminal = new Terminal { Input = input };
        terminal.Cluster.Serve = _store.Serve;
        Assert.Equal((0, ""), (await terminal.RunAsync(line), terminal.Error));
        return terminal.Out;
    }
}

using System.Text;
using Microsoft.Extensions.Primitives;
using Sched.Dashboard;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Unit.Dashboard;

/// <summary>The schedule editor changes only what its user has edited.</summary>
public sealed class ScheduleFormTests
{
    private static readonly DateOnly Today = new(2031, 7, 1);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static readonly ScheduleRequest Daily = new()
    {
        Name = "s",
        Times = new ScheduleTimes { Cron = ["0 4 * * *"] },
        Job = new JobRequest { Type = "t" },
    };

    [Fact]
    public void A_field_that_both_have_changed_shows_the_other_value_and_a_second_save_replaces_it()
    {
        var current = Daily with { Policy = new() { LateAfter = 2 * Hour } };

        var conflict = Save(Open(Daily), current, ("late", "1h"));

        Assert.Contains("'2h'", conflict.Fields.WrongIn("late"), StringComparison.Ordinal);
        var again = Save(conflict, current);
        Assert.Equal((true, Hour), (again.Fields.AreValid, again.Result.Policy.LateAfter));
        Assert.True(Save(Open(Daily), current, ("late", "2h")).Fields.AreValid);
    }

    [Fact]
    public void The_parts_of_a_recurrence_conflict_as_a_whole()
    {
        var current = Daily with { Times = new() { Every = ["15m"] } };

        var conflict = Save(Open(Daily), current, ("at", "05:00"));

        Assert.Contains("'every 15m'", conflict.Fields.WrongIn("when"), StringComparison.Ordinal);
        var again = Save(conflict, current);
        Assert.Equal((true, "0 5 * * *"), (again.Fields.AreValid, RecurrenceText.Of(again.Result.Times)));
    }

    [Fact]
    public void Clearing_the_attempts_keeps_the_other_retry_settings()
    {
        var retry = new RetryPolicy { Backoff = Hour, BackoffMax = 2 * Hour, MaxAge = 3 * Hour };
        var schedule = Daily with { Job = Daily.Job with { Retry = retry with { MaxAttempts = 4 } } };

        var result = Save(Open(schedule), schedule, ("attempts", "")).Result;

        Assert.Equivalent(retry, result.Job.Retry, strict: true);
        Assert.Equal("", Open(result).Fields["attempts"]);
    }

    [Theory]
    [InlineData("a,b\r\n1,2\r\n", "a,b\r\n1,3\r\n")]
    [InlineData("a,b\n1,2\n", "a,b\n1,3\n")]
    [InlineData("a,b\n1,3", "a,b\n1,3\n")]
    public void An_edited_payload_keeps_its_line_ends(string before, string after)
    {
        var schedule = WithPayload(before);

        var result = Save(Open(schedule), schedule, ("input", "a,b\n1,3\n")).Result;

        Assert.Equal(after, Encoding.UTF8.GetString(result.Job.Payload.Span));
    }

    [Fact]
    public void An_edit_of_a_payload_that_has_become_too_long_to_edit_is_reported() =>
        Assert.False(Save(Open(WithPayload("a")), WithPayload(new('x', 900)), ("input", "b")).Fields.AreValid);

    [Fact]
    public void A_diff_shows_a_change_at_the_end_of_a_long_payload() => Assert.NotEqual(
        ScheduleProperties.Of(WithPayload(new string('x', 467) + "a")),
        ScheduleProperties.Of(WithPayload(new string('x', 467) + "b")));

    [Fact]
    public void The_diff_lists_the_settings_that_a_switch_to_manual_removes()
    {
        var end = new DateTimeOffset(2032, 1, 1, 0, 0, 0, TimeSpan.Zero);
        var schedule = Daily with
        {
            Times = Daily.Times with { End = end, DstGap = DstGapPolicy.NextValid },
            Policy = new() { MaxRuns = 9 },
        };

        var manual = Save(Open(schedule), schedule, ("often", "manual")).Result;

        Assert.Superset(
            new HashSet<(string, string)>
            {
                ("End", "2032-01-01 00:00:00 UTC"), ("DST gap", "next-valid"), ("Max runs", "9"),
            },
            ScheduleProperties.Of(schedule).Except(ScheduleProperties.Of(manual)).ToHashSet());
    }

    private static ScheduleRequest WithPayload(string text) =>
        Daily with { Job = Daily.Job with { Payload = Encoding.UTF8.GetBytes(text) } };

    internal static ScheduleForm Open(ScheduleRequest schedule) => new(schedule, new FormFields([]), Today);

    // Submits a rendered form as a browser does, which sends every line end as CRLF.
    internal static ScheduleForm Save(ScheduleForm shown, ScheduleRequest current, params (string, string)[] edits)
    {
        var sent = new Dictionary<string, StringValues> { ["do"] = "save" };
        foreach (var (hidden, hash) in shown.Fields.Originals)
        {
            var name = hidden["was-".Length..];
            (sent[hidden], sent[name]) = (hash, shown.Fields[name].ReplaceLineEndings("\r\n"));
        }

        foreach (var (name, text) in edits)
        {
            sent[name] = text.ReplaceLineEndings("\r\n");
        }

        return new ScheduleForm(current, new FormFields(sent), Today);
    }
}

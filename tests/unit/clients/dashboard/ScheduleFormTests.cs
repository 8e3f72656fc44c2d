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
    public void An_unchanged_form_changes_nothing_and_one_edit_changes_one_setting_whatever_others_have_saved()
    {
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var (opened, current) = (NewSchedule(random), NewSchedule(random));
            current = current with { Job = current.Job with { Type = opened.Job.Type } };

            Assert.Equivalent(opened, Save(Open(opened), opened).Result, strict: true);
            var edited = Save(Open(opened), current, ("type", "new"));
            Assert.True(edited.Fields.AreValid);
            Assert.Equivalent(current with { Job = current.Job with { Type = "new" } }, edited.Result, strict: true);
            Assert.Equal(current.Job.Payload.ToArray(), edited.Result.Job.Payload.ToArray());
        }
    }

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

    private static ScheduleRequest WithPayload(string text) =>
        Daily with { Job = Daily.Job with { Payload = Encoding.UTF8.GetBytes(text) } };

    private static ScheduleRequest NewSchedule(Random random)
    {
        T Pick<T>(params T[] values) => values[random.Next(values.Length)];
        var times = Pick<ScheduleTimes>(
            new() { Cron = ["0 4 * * *"] },
            new() { Cron = ["30 17 * * TUE#2"], Calendar = "de", NonBusinessDay = NonBusinessDayPolicy.Next },
            new() { Cron = ["0 9 * * *"], Calendar = "de", BusinessDay = -1 },
            new() { Cron = ["1 2 3 4 *", "@daily"], Exclude = ["2031-12-24", "2032-01-01/2032-01-06"] },
            new() { RRule = ["DTSTART:20260105T090000\r\nRRULE:FREQ=WEEKLY;INTERVAL=2;BYDAY=MO"] },
            new() { EveryDays = new(14, ["09:00"], "2031-03-01"), DstGap = DstGapPolicy.Skip },
            new() { FixedDelay = "5m" },
            new() { Manual = true });
        return Daily with
        {
            Times = times with { TimeZone = Pick("UTC", "Europe/Berlin") },
            Job = WithPayload(Pick("", "a\r\nb\r\n", "\n a\rb\u2028 ", "\0", new string('x', 900))).Job with
            {
                Queue = Pick("", "mail"),
                Retry = Pick<RetryPolicy?>(null, new() { MaxAttempts = 12 }, new() { Backoff = Hour }),
            },
            Policy = new()
            {
                Misfire = Pick(Enum.GetValues<Misfire>()),
                Overlap = Pick(Enum.GetValues<Overlap>()),
                LateAfter = Pick<TimeSpan?>(null, Hour),
                Jitter = Pick<TimeSpan?>(null, TimeSpan.FromMilliseconds(1_500)),
            },
        };
    }

    private static ScheduleForm Open(ScheduleRequest schedule) => new(schedule, new FormFields([]), Today);

    // Submits a rendered form as a browser does, which sends every line end as CRLF.
    private static ScheduleForm Save(ScheduleForm shown, ScheduleRequest current, params (string, string)[] edits)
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

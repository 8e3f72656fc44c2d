using System.Text;
using FsCheck.Xunit;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Sched.Dashboard;
using Sched.Sdk;
using Xunit;
using static Sched.Tests.Unit.Dashboard.ScheduleFormTests;

namespace Sched.Tests.Unit.Dashboard;

/// <summary>The editor, the definition and the diff, for random schedules with every option.</summary>
public sealed class ScheduleFormProperties
{
    private static readonly TimeSpan Typed = TimeSpan.FromMinutes(7);

    // Each field, a text that no random schedule has, and the one setting that it changes.
    private static readonly (string Field, string Text, Action<V1.ScheduleSpec> Change)[] Edits =
    [
        ("time_zone", "Asia/Tokyo", static spec => spec.Times.TimeZone = "Asia/Tokyo"),
        ("type", "new", static spec => spec.Job.Type = "new"),
        ("queue", "new", static spec => spec.Job.Queue = "new"),
        ("missed", "All", static spec => spec.Policy.Misfire = V1.Misfire.All),
        ("overlap", "BufferAll", static spec => spec.Policy.Overlap = V1.Overlap.BufferAll),
        ("late", "7m", static spec => spec.Policy.LateAfter = Typed.ToDuration()),
        ("late", "", static spec => spec.Policy.LateAfter = null),
        ("jitter", "7m", static spec => spec.Policy.Jitter = Typed.ToDuration()),
        ("jitter", "", static spec => spec.Policy.Jitter = null),
        ("except", "", static spec => spec.Times.Exclude.Clear()),
        ("calendar", "new", static spec => spec.Times.Calendar = "new"),
        ("non_business_day", "Previous", static spec => spec.Times.NonBusinessDay = V1.NonBusinessDayPolicy.Previous),
        ("business_day", "7", static spec => spec.Times.BusinessDay = 7),
        ("attempts", "7", static spec => (spec.Job.Retry ??= new()).MaxAttempts = 7),
    ];

    [Property(MaxTest = 300)]
    public void An_unchanged_form_changes_nothing_whatever_others_have_saved(int seed)
    {
        var random = new Random(seed);
        var (opened, current) = (NewSchedule(random), NewSchedule(random));

        AssertSaves(opened.ToMessage(), Save(Open(opened), opened));
        AssertSaves(current.ToMessage(), Save(Open(opened), current));
    }

    [Property(MaxTest = 300)]
    public void Editing_one_field_changes_only_its_setting(int seed)
    {
        var schedule = NewSchedule(new Random(seed));
        var form = Open(schedule);
        foreach (var (field, text, change) in Edits)
        {
            Check(field, text, change);
        }

        if (form.CanShowInput)
        {
            Check("input", "new", static spec => spec.Job.Payload = ByteString.CopyFromUtf8("new"));
        }

        if (schedule.Times.EveryDays is not null)
        {
            Check("at", "07:07", static spec => spec.Times.EveryDays.At[0] = "07:07");
        }
        else if (schedule.Times.Cron is [var cron])
        {
            Check("at", "07:07", spec => spec.Times.Cron[0] = $"7 7 {cron.Split(' ', 3)[2]}");
        }

        void Check(string field, string text, Action<V1.ScheduleSpec> change)
        {
            var expected = schedule.ToMessage();
            change(expected);
            AssertSaves(expected, Save(form, schedule, (field, text)));
        }
    }

    [Property(MaxTest = 300)]
    public void An_edit_keeps_what_others_have_saved_in_the_other_fields(int seed)
    {
        var random = new Random(seed);
        var (opened, current) = (NewSchedule(random), NewSchedule(random));
        var expected = current.ToMessage();
        expected.Job.Type = "new";

        AssertSaves(expected, Save(Open(opened), current, ("type", "new")));
    }

    [Property(MaxTest = 100)]
    public void The_diff_shows_the_removal_of_any_setting(int seed)
    {
        var schedule = NewSchedule(new Random(seed));
        var (spec, shown) = (schedule.ToMessage(), ScheduleProperties.Of(schedule).ToArray());
        var before = ScheduleRequest.Of(spec).ToMessage();

        // These policies do not apply without fixed times, and a calendar's options not together or without it.
        string[] unused =
        [
            "name", .. ScheduleProperties.HasFixedTimes(schedule) ? [] : (string[])["misfire", "overlap"],
            .. schedule.Times is { Calendar: not null, BusinessDay: 0 } ? [] : (string[])["non_business_day"],
        ];
        foreach (var (message, field) in ListFields(spec).Where(each => !unused.Contains(each.Field.Name)).ToArray())
        {
            var value = field.Accessor.GetValue(message);
            field.Accessor.Clear(message);
            var after = ScheduleRequest.Of(spec);
            Assert.True(
                after.ToMessage().Equals(before) || !shown.SequenceEqual(ScheduleProperties.Of(after)),
                $"{field.FullName} = {value} is not shown.");
            (before, shown) = (after.ToMessage(), [.. ScheduleProperties.Of(after)]);
        }
    }

    private static IEnumerable<(IMessage Message, FieldDescriptor Field)> ListFields(IMessage message) =>
        message.Descriptor.Fields.InFieldNumberOrder().Reverse().SelectMany(field =>
            field.Accessor.GetValue(message) is IMessage inner and not (Duration or Timestamp)
                ? ListFields(inner)
                : [(message, field)]);

    private static void AssertSaves(V1.ScheduleSpec expected, ScheduleForm form)
    {
        Assert.True(form.Fields.AreValid);
        Assert.Equal(expected, form.Result.ToMessage());
    }

    private static T Pick<T>(Random random, params T[] values) => values[random.Next(values.Length)];

    private static TimeSpan? NewSpan(Random random) =>
        Pick<TimeSpan?>(random, null, TimeSpan.FromHours(1), TimeSpan.FromMilliseconds(1_500));

    private static Dictionary<string, string>? NewMap(Random random) =>
        Pick<Dictionary<string, string>?>(random, null, new() { ["team"] = "pay", ["a"] = "b" });

    private static ScheduleRequest NewSchedule(Random random) => new()
    {
        Name = "s",
        Times = NewTimes(random),
        Job = NewJob(random, depth: 0),
        Labels = NewMap(random),
        Runbook = Pick(random, null, "Call Anna."),
        Set = Pick(random, null, "shop"),
        Policy = new()
        {
            Misfire = Pick(random, System.Enum.GetValues<Misfire>()),
            Overlap = Pick(random, System.Enum.GetValues<Overlap>()),
            MaxConcurrency = Pick(random, 1, 3),
            MisfireThreshold = NewSpan(random),
            CatchupWindow = NewSpan(random),
            MaxMissed = Pick<int?>(random, null, 5),
            MissedInterval = NewSpan(random),
            LateAfter = NewSpan(random),
            Jitter = NewSpan(random),
            MaxRuns = Pick<int?>(random, null, 9),
            PauseAfterFailures = Pick<int?>(random, null, 2),
            CatchUp = Pick(random, false, true),
        },
    };

    private static ScheduleTimes NewTimes(Random random)
    {
        var time = new DateTimeOffset(2032, 2, 3, 4, 5, 6, 7, TimeSpan.Zero);
        var rules = Pick<ScheduleTimes>(
            random,
            new() { Cron = ["0 4 * * *"] },
            new() { Cron = ["30 17 * * TUE#2"], Calendar = "de", NonBusinessDay = NonBusinessDayPolicy.Next },
            new() { Cron = ["5 6 LW * *"], Calendar = "de", NonBusinessDay = NonBusinessDayPolicy.Previous },
            new() { Cron = ["0 9 * * *"], Calendar = "de", BusinessDay = -1 },
            new() { Cron = ["1 2 3 4 *", "@daily"], At = ["2033-01-01T09:00"] },
            new() { Every = ["90s", "PT6H"], Phase = time },
            new() { RRule = ["DTSTART:20260105T090000\r\nRRULE:FREQ=WEEKLY;INTERVAL=2;BYDAY=MO"] },
            new() { EveryDays = new(14, ["09:00"], Pick(random, "2031-03-01", "2033-03-01")) },
            new() { FixedDelay = "5m" },
            new() { Manual = true });
        return rules with
        {
            TimeZone = Pick(random, "UTC", "Europe/Berlin"),
            Exclude = Pick<string[]>(random, [], ["2031-12-24", "2032-01-01/2032-01-06"]),
            DstGap = Pick<DstGapPolicy?>(random, null, DstGapPolicy.Skip),
            DstRepeat = Pick<DstRepeatPolicy?>(random, null, DstRepeatPolicy.Both),
            Start = Pick<DateTimeOffset?>(random, null, time),
            End = Pick<DateTimeOffset?>(random, null, time.AddYears(5)),
        };
    }

    private static JobRequest NewJob(Random random, int depth) => new()
    {
        Type = "t",
        Queue = Pick(random, "sms", "mail"),
        Key = Pick(random, null, "acme"),
        Priority = Pick<int?>(random, null, 0, 5),
        Payload = Encoding.UTF8.GetBytes(Pick(random, "", "a\r\nb\r\n", "\n a\rb\u2028 ", "\0", new string('x', 900))),
        ContentType = Pick(random, null, "text/csv"),
        Headers = NewMap(random),
        Labels = NewMap(random),
        Runbook = Pick(random, null, "Call Ben."),
        Delivery = Pick(random, System.Enum.GetValues<Delivery>()),
        StartDeadline = NewSpan(random),
        RunTimeout = NewSpan(random),
        Retry = Pick<RetryPolicy?>(
            random, null, new() { MaxAttempts = 12 }, new() { Delays = [Typed, Typed * 2], MaxAge = NewSpan(random) },
            new() { MaxAttempts = 4, Backoff = Typed, BackoffMax = Typed * 9 }),
        OnSuccess = depth < 2 && random.Next(2) == 0 ? NewJob(random, depth + 1) : null,
        OnDead = depth < 2 && random.Next(2) == 0 ? NewJob(random, depth + 1) : null,
    };
}

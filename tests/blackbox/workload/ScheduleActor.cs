using System.Globalization;
using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Changes one schedule between all kinds of definitions.</summary>
internal sealed class ScheduleActor(Application app, JobGenerator generator, string name)
{
    public const string EveryOtherSecond = "*/2 * * * * *";
    public const string DeleteMethod = "DeleteSchedules";

    /// <summary>The interval of all schedules between rounds.</summary>
    public const string RareInterval = "21600s";

    /// <summary>The most consecutive non-business days of the calendar.</summary>
    public const int MaxHolidaysInRow = 3;

    // The calendar lists the first days of 1970, which the simulator repeats with this period.
    private const int CalendarDays = 16;

    // A schedule retains its last 100 changes, the checker needs all of them, and a step makes up to three.
    private const int StepsPerListing = 25;

    private readonly List<string> _revisions = [];
    private int _stepCount;
    private long _version;

    public string Name => name;

    /// <summary>Parses an interval in whole seconds, such as <c>2s</c>.</summary>
    public static TimeSpan Parse(string interval) =>
        TimeSpan.FromSeconds(int.Parse(interval.TrimEnd('s'), CultureInfo.InvariantCulture));

    public async Task RunAsync()
    {
        await PutAsync(await NewTimesAsync());
        while (app.IsBusy)
        {
            await app.PauseAsync(200, 4_000);
            await (app.Random.Next(8) switch
            {
                0 when app.Has(Feature.SchedulePauses) => PauseAsync(),
                1 when app.Has(Feature.ScheduleDeletes) => DeleteAndRestoreAsync(),
                2 when app.Has(Feature.OtherFireTimes) => RevertAsync(app.Pick(_revisions)),
                3 => app.CallAsync(new TriggerScheduleRequest { Name = name, OperationId = app.NewName("t") }),
                4 when HasCalendar => PutCalendarAsync(),
                _ => PutAsync(await NewTimesAsync()),
            });
            if (++_stepCount % StepsPerListing == 0)
            {
                await app.RetryAsync(new ListScheduleChangesRequest { Name = name, PageSize = 1_000 });
            }
        }

        // Let the moved occurrences pass. Then fire rarely, so that the totals hold still and a month is cheap.
        if (HasCalendar)
        {
            await PutAsync(Daily());
            await app.WaitAsync((MaxHolidaysInRow + 1) * app.History.CalendarDay);
        }

        await PutAsync(new ScheduleTimes { Every = { RareInterval } });
    }

    private bool HasCalendar => app.Calendar is not null && app.Has(Feature.Calendars);

    private static ScheduleTimes Daily() => new() { Every = { "1s" } };

    private async Task<ScheduleTimes> NewTimesAsync()
    {
        if (HasCalendar && app.OneIn(2))
        {
            await PutCalendarAsync();
            var policy = app.Pick(NonBusinessDayPolicy.Next, NonBusinessDayPolicy.Previous);
            return new ScheduleTimes { Cron = { "@daily" }, Calendar = app.Calendar, NonBusinessDay = policy };
        }

        var soon = app.History.Now().AddSeconds(2).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        return app.Uses(Feature.FixedDelays, 2) ? new ScheduleTimes { FixedDelay = app.Pick("1s", "2s") }
            : !app.Uses(Feature.OtherFireTimes, 2) ? Daily()
            : app.Pick<ScheduleTimes>(
                new() { Every = { "3s" } }, new() { Cron = { EveryOtherSecond } }, new() { Manual = true },
                new() { At = { soon, "2099-01-01T00:00:00Z" } });
    }

    private SchedulePolicy? NewPolicy(ScheduleTimes times) => times.Manual || times.FixedDelay.Length > 0 ? null : new()
    {
        Overlap = (Overlap)app.Random.Next(1, 7),
        MaxConcurrency = app.Pick(1, 1, 2),
        Misfire = (Misfire)app.Random.Next(1, 4),
        MisfireThreshold = app.OneIn(4) ? null : JobGenerator.Ms(1_000),
        Jitter = times.Calendar.Length == 0 && app.OneIn(4) ? JobGenerator.Ms(900) : null,
        CatchUp = app.OneIn(3),
    };

    // The version keeps a delayed copy of this put from replacing a later definition.
    private Task PutAsync(ScheduleTimes times)
    {
        var job = generator.NewBasic(Queues.Plain);
        job.Labels[Labels.Definition] = app.NewName("definition-");
        var spec = new ScheduleSpec { Name = name, Times = times, Job = job, Policy = NewPolicy(times) };
        var put = new PutSchedule { Schedule = spec, Version = ++_version };
        return ChangeAsync(new PutSchedulesRequest { Schedules = { put } });
    }

    private async Task ChangeAsync(PutSchedulesRequest request)
    {
        var call = await app.RequireQuotaAsync(request);
        if (call.Response is not ChangeSchedulesResponse { Results: [{ Changed: { } changed }] })
        {
            throw new InvalidOperationException($"Unexpected rejection: {call.Describe()}");
        }

        // The repetition of a put that was applied is superseded, and returns no etag.
        _revisions.Add(changed.Etag is { Length: > 0 } etag
            ? etag
            : (await app.RequireAsync<Schedule>(new GetScheduleRequest { Name = name })).Etag);
    }

    private async Task PauseAsync()
    {
        await app.RetryAsync(new ChangeSchedulesRequest { Names = { name } }, "PauseSchedules");
        await app.PauseAsync(0, 3_000);
        if (app.OneIn(2))
        {
            await PutAsync(await NewTimesAsync());
        }

        await app.RetryAsync(new ChangeSchedulesRequest { Names = { name } }, "ResumeSchedules");
    }

    private async Task DeleteAndRestoreAsync()
    {
        await app.RetryAsync(
            new ChangeSchedulesRequest { Names = { name }, Versions = { ++_version } }, DeleteMethod);
        await RevertAsync(_revisions[^1]);
    }

    private Task<Call> RevertAsync(string revision) => app.RequireQuotaAsync(
        new RevertSchedulesRequest { Schedules = { new RevertSchedule { Name = name, Revision = revision } } });

    // The first day is a business day, so that no run of holidays spans two periods.
    private Task<PutCalendarResponse> PutCalendarAsync()
    {
        var calendar = new CalendarSpec { Name = app.Calendar, Weekend = { "none" } };
        for (var (day, inRow) = (2, 0); day <= CalendarDays; day++)
        {
            inRow = inRow < MaxHolidaysInRow && app.OneIn(2) ? inRow + 1 : 0;
            calendar.Dates.Add(inRow > 0 ? [$"1970-01-{day:00}"] : Array.Empty<string>());
        }

        return app.RequireAsync<PutCalendarResponse>(new PutCalendarRequest { Calendar = calendar });
    }
}

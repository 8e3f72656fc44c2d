using System.Globalization;
using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

/// <summary>The requests for schedules that are created at run time.</summary>
internal sealed class CustomerSchedules(IJobClient jobs)
{
    public async Task<object> RunAsync(Request request)
    {
        var (name, times) = (request.Name, new ScheduleTimes { Cron = [request.Cron], TimeZone = "Asia/Tokyo" });
        switch (request.Op)
        {
            case "putSchedule":
                var options = new ScheduleOptions { Key = request.Job.Key };
                options = request.Paused is { } paused ? options with { Paused = paused } : options;
                await jobs.PutScheduleAsync(name, times, Driver.MessageOf(request.Job), options);
                return new { };
            case "getSchedule":
                var schedule = await jobs.GetScheduleAsync(name);
                return new
                {
                    State = schedule.State.ToString().ToUpperInvariant(),
                    Results = Describe(schedule.Description, schedule.Next),
                    Value = schedule.RecentRuns.Count(static run => run.State == JobState.Succeeded),
                };
            case "listSchedules":
                var listed = jobs.ListSchedulesAsync(new() { Key = request.Key, NamePrefix = name });
                return new { Results = await listed.Select(static each => each.Name).ToListAsync() };
            case "previewSchedule":
                var preview = await jobs.PreviewScheduleAsync(times);
                return new { Results = Describe(preview.Description, preview.Next) };
            case "triggerSchedule":
                var run = await jobs.TriggerScheduleAsync(name, operationId: request.Id);
                return new { run.Id, Duplicate = run.IsDuplicate };
            case "backfillSchedule":
                var range = Array.ConvertAll(
                    request.Names, static time => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture));
                return new { Id = await jobs.BackfillScheduleAsync(name, range[0], range[1], request.Id) };
            default:
                await (request.Op == "pauseSchedule" ? jobs.PauseScheduleAsync(name)
                    : request.Op == "resumeSchedule" ? jobs.ResumeScheduleAsync(name)
                    : jobs.DeleteScheduleAsync(name));
                return new { };
        }
    }

    private static string[] Describe(string description, IEnumerable<UpcomingOccurrence> next) =>
        [description, .. next.Select(static each => each.Local)];
}

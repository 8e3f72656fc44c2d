using System.Globalization;

namespace Sched.Sdk.Internal;

/// <content>Conversions for schedule requests and responses.</content>
internal static partial class Messages
{
    public static V1.PutSchedule ToPut(ScheduleRequest request) => new()
    {
        Schedule = request.ToMessage(),
        Etag = request.Etag,
        Version = request.Version,
        Resume = request is { IsPausedSet: true, Paused: false },
    };

    public static ScheduleResult ToSchedule(string name, V1.ScheduleResult result) =>
        result.ResultCase == V1.ScheduleResult.ResultOneofCase.Changed
            ? new ScheduleResult
            {
                Name = name,
                Etag = result.Changed.Etag,
                IsUnchanged = result.Changed.Unchanged,
                IsCreated = result.Changed.Created,
                Existed = result.Changed.Existed,
                Superseded = result.Changed.Superseded,
                Change = result.Changed.Change,
                Next = ToNext(result.Changed.Next),
                Description = result.Changed.Description,
            }
            : new ScheduleResult { Name = name, Error = ToError(result.Error) };

    public static ScheduleDay ToDay(V1.DaySummary day) => new(
        DateOnly.ParseExact(day.Date, "yyyy-MM-dd", CultureInfo.InvariantCulture),
        day.Worst == 0 ? null : (DayOutcome)day.Worst,
        day.Runs,
        day.LongestRun?.ToTimeSpan());

    public static DayInterval? ToDays(V1.DayInterval? interval) =>
        interval is null ? null : new DayInterval(interval.Days, interval.At, interval.Anchor);

    public static V1.DayInterval? ToDays(DayInterval? interval) => interval is null
        ? null
        : new V1.DayInterval { Days = interval.Days, At = { interval.At }, Anchor = interval.Anchor };

    public static IReadOnlyList<UpcomingOccurrence> ToNext(IEnumerable<V1.UpcomingOccurrence> occurrences) =>
    [
        .. occurrences.Select(static next => new UpcomingOccurrence(
            ToTime(next.ScheduledFireTime) ?? default, ToTime(next.Due) ?? default, next.Local, next.Reason)),
    ];
}

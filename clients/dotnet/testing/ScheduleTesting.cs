using Sched.Calendar;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Server.Schedules;

namespace Sched.Testing;

/// <summary>Computes when schedules fire, without a node.</summary>
public static class ScheduleTesting
{
    extension(ScheduleTimes times)
    {
        /// <summary>Reads the <see cref="CronAttribute"/> or <see cref="FixedDelayAttribute"/> of a job.</summary>
        /// <typeparam name="TJob">The class of the handler.</typeparam>
        /// <returns>The times of the job's schedule.</returns>
        /// <exception cref="ArgumentException">The class has no such attribute.</exception>
        public static ScheduleTimes Of<TJob>()
            where TJob : IJob =>
            AttributeSchedule.Of(typeof(TJob))?.Times
                ?? throw new ArgumentException(
                    $"{typeof(TJob)} has no schedule. Add [Cron(\"PATTERN\", \"ZONE\")] or [FixedDelay] to it.");

        /// <summary>
        /// Lists the occurrences in a time range. With a fixed delay, these are the earliest possible times, as if the
        /// first run were due at <paramref name="from"/> and runs took no time. A manual schedule has none.
        /// </summary>
        /// <param name="from">The start of the range, inclusive.</param>
        /// <param name="to">The end of the range, exclusive.</param>
        /// <returns>The times in order, each with the offset of the schedule's zone.</returns>
        /// <exception cref="ArgumentException">The schedule is not valid, or has a calendar.</exception>
        public IEnumerable<DateTimeOffset> Between(DateTimeOffset from, DateTimeOffset to)
        {
            ArgumentNullException.ThrowIfNull(times);
            if (times.Calendar is { } name)
            {
                throw new ArgumentException($"The schedule uses calendar '{name}'. Pass it as the third argument.");
            }

            try
            {
                return ScheduleTimesCompiler.Compile(times.Proto, "default/test", ZoneData.Embedded)
                    .Explain(MsOf(from), MsOf(to), includeSkipped: false)
                    .Select(static time => DateTimeOffset.FromUnixTimeMilliseconds(time.FireTimeMs!.Value)
                        .ToOffset(TimeSpan.FromSeconds(time.OffsetSeconds)));
            }
            catch (CalendarException e)
            {
                throw new ArgumentException(e.Message, e);
            }
        }

        /// <summary>Lists the times at which a schedule with a calendar is due, once its runs are moved.</summary>
        /// <param name="from">The start of the range, inclusive.</param>
        /// <param name="to">The end of the range, exclusive.</param>
        /// <param name="calendar">The calendar that the schedule names.</param>
        /// <returns>The times in order, each with the offset of the schedule's zone.</returns>
        /// <exception cref="ArgumentException">The schedule or the calendar is invalid, or they differ.</exception>
        public IEnumerable<DateTimeOffset> Between(DateTimeOffset from, DateTimeOffset to, CalendarDefinition calendar)
        {
            ArgumentNullException.ThrowIfNull(times);
            ArgumentNullException.ThrowIfNull(calendar);
            if (times.Calendar != calendar.Name)
            {
                throw new ArgumentException($"The schedule does not use calendar '{calendar.Name}'.", nameof(calendar));
            }

            try
            {
                var days = BusinessCalendar.Parse(calendar.Dates, calendar.ToProto().Weekend);
                return DueTimes(
                    ScheduleTimesCompiler.Compile(times.Proto, "default/test", ZoneData.Embedded, null, days),
                    from, to);
            }
            catch (CalendarException e)
            {
                throw new ArgumentException(e.Message, e);
            }
        }
    }

    private static IEnumerable<DateTimeOffset> DueTimes(CompiledSchedule times, DateTimeOffset from, DateTimeOffset to)
    {
        for (var ms = MsOf(from) - 1; times.TryGetNextMoved(ms, out ms) && ms < MsOf(to);)
        {
            yield return times.ToLocalTime(ms);
        }
    }

    private static long MsOf(DateTimeOffset time) => time.ToUnixTimeMilliseconds();
}

using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Compares queue and namespace stats, for current and closed periods, with the reference model.</summary>
internal sealed class StatsChecks(JobEngine engine, ModelState state, InMemoryJobStore store)
{
    private const long HourMs = 3_600_000;
    private const long DayMs = 24 * HourMs;

    public void Check()
    {
        foreach (var queue in state.Queues.Where(static queue => queue.Number is not null))
        {
            Check(PeriodOwner.Queue, queue.Number!.Value, queue.Work);
        }

        foreach (var space in state.Namespaces.Values)
        {
            Assert.True(engine.Namespaces.TryGetNumber(space.Name, out var number));
            Check(PeriodOwner.Namespace, number, space.Work);
        }
    }

    private void Check(PeriodOwner kind, uint owner, ModelWork done)
    {
        CheckTotals(kind, owner, done);

        // Skip the per-period check after a clock rewind, because an hour can then occur twice and its record holds
        // only the second occurrence.
        if (state.Rewinds == 0)
        {
            CheckPeriods(kind, owner, done);
        }
    }

    private void CheckTotals(PeriodOwner kind, uint owner, ModelWork done)
    {
        var view = engine.Queues.GetStats(kind, owner);
        var work = done.Between(0, long.MaxValue).ToList();
        AssertSame(work, view.AllTime);
        Assert.Equal(
            work.LastOrDefault(static each => each.What == ModelWork.Succeeded).AtMs, view.LastSucceededMs);
    }

    private void CheckPeriods(PeriodOwner kind, uint owner, ModelWork done)
    {
        var open = engine.Queues.GetCurrentStatsPeriods(kind, owner).ToDictionary(static period => period.Key);
        var times = done.Between(0, long.MaxValue).Select(static each => each.AtMs).ToList();
        foreach (var hour in times.Select(static atMs => atMs / HourMs).Distinct())
        {
            var period = Find(PeriodLength.Hour, hour);
            AssertSame(done.Between(hour * HourMs, (hour + 1) * HourMs), period.Totals);
            for (var i = 0; i < 4; i++)
            {
                var fromMs = (hour * HourMs) + (i * HourMs / 4);
                Assert.Equal(CountsOf(done.Between(fromMs, fromMs + (HourMs / 4))), period.Quarters[i]);
            }
        }

        foreach (var day in times.Select(static atMs => atMs / DayMs).Distinct())
        {
            AssertSame(done.Between(day * DayMs, (day + 1) * DayMs), Find(PeriodLength.Day, day).Totals);
        }

        var lastHour = engine.Clock.NowMs / HourMs;
        AssertSame(
            done.Between((lastHour - 1) * HourMs, long.MaxValue),
            engine.Queues.GetStats(kind, owner).LastTwoHours);

        PeriodStats Find(PeriodLength length, long period)
        {
            var key = new PeriodKey(kind, owner, length, (int)period);
            return PeriodStats.Decode(
                (open.TryGetValue(key, out var now) ? now : store.Periods[key]).SerializedStats.Span);
        }
    }

    private static void AssertSame(IEnumerable<(string What, long AtMs, long Value)> work, JobStats stats)
    {
        var events = work.ToList();
        Assert.Equal(CountsOf(events), stats.Counts);
        AssertSame(events, ModelWork.Started, 1, stats.StartDelays);
        AssertSame(events, ModelWork.RunTime, 1_000, stats.RunTimesUs);
    }

    private static void AssertSame(
        List<(string What, long AtMs, long Value)> work, string what, int unitsPerMs, Histogram histogram)
    {
        long[] bounds = [-1, .. Histogram.BucketBoundsMs, long.MaxValue];
        var values = work.Where(each => each.What == what).Select(static each => each.Value).ToList();
        Assert.Equal(values.Sum(), histogram.DurationSum);
        Assert.Equal(
            bounds.Skip(1).Zip(bounds, (to, from) => values.LongCount(
                value => value / unitsPerMs > from && value / unitsPerMs <= to)),
            histogram.BucketCounts.ToArray());
    }

    private static WorkCounts CountsOf(IEnumerable<(string What, long AtMs, long Value)> work)
    {
        var counts = work.CountBy(static each => each.What).ToDictionary();
        return new WorkCounts
        {
            StartedAttempts = counts.GetValueOrDefault(ModelWork.Started),
            Succeeded = counts.GetValueOrDefault(ModelWork.Succeeded),
            FailedAttempts = counts.GetValueOrDefault(ModelWork.Failed),
            Dead = counts.GetValueOrDefault(ModelWork.Dead),
            Expired = counts.GetValueOrDefault(ModelWork.Expired),
        };
    }
}

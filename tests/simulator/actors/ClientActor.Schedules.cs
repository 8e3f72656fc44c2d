using System.Globalization;
using System.Text;
using Sched.Sdk;
using Sched.Tests.Checker.Log;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <content>Schedule operations.</content>
internal sealed partial class ClientActor
{
    // Each period divides a day evenly, so the expected fire times are easy to compute.
    private static readonly int[] PeriodsMs = [1_000, 1_500, 2_500, 8_000];

    /// <summary>
    /// Deletes all schedules repeatedly, because other clients may still be creating them. A remaining schedule would
    /// keep starting runs, and the test would never finish.
    /// </summary>
    public void EndSchedules() => _process.Scheduler.Post(async () =>
    {
        var time = _process.Clock;
        while (true)
        {
            await RetryAsync(async () =>
            {
                var names = new List<string>();
                await foreach (var schedule in _client.Schedules.ListAsync())
                {
                    names.Add(schedule.Name);
                }

                Check(names.Count == 0 ? [] : await _client.Schedules.DeleteManyAsync(names));
            });
            await Task.Delay(TimeSpan.FromSeconds(1), time);
        }
    });

    /// <summary>
    /// Installs the built-in time zone data. This recomputes all planned runs without changing their times.
    /// </summary>
    public void InstallTimeZoneData(Action done) => _process.Scheduler.Post(async () =>
    {
        try
        {
            await RetryAsync(() => Cluster.InstallTimeZoneDataAsync(new()).ResponseAsync);
            done();
        }
        catch (Exception error)
        {
            _world.Fail(error);
        }
    });

    private static string ScheduleOf(int number) => $"schedule-{number % 2}";

    // The definition is derived from the schedule number alone, so retries are idempotent.
    private async Task PutScheduleAsync(int number)
    {
        var random = new SeededRandom(_world.Options.Seed, $"schedule {number}");
        var periodMs = PeriodsMs[random.Below(PeriodsMs.Length)];
        var period = periodMs.ToString(CultureInfo.InvariantCulture);
        var request = new ScheduleRequest
        {
            Name = ScheduleOf(number),
            Times = new ScheduleTimes { Every = [$"{period}ms"] },
            Job = new JobRequest
            {
                Type = "simulated",
                Queue = World.Queues[random.Below(World.Queues.Length)],
                Key = random.Happens(1, 4) ? "key-0" : null,
                Labels = new Dictionary<string, string> { [ScheduleReader.PeriodLabel] = period },
                Delivery = random.Happens(1, 6) ? Delivery.AtMostOnce : Delivery.AtLeastOnce,
            },
            Policy = new SchedulePolicy
            {
                Overlap = (Overlap)(random.Below(6) + 1),
                MaxConcurrency = random.Below(3) + 1,
                Misfire = (Misfire)(random.Below(3) + 1),
                MisfireThreshold = random.Happens(7, 8) ? TimeSpan.FromSeconds(1) : null,
                Jitter = random.Happens(1, 3) ? TimeSpan.FromMilliseconds(400) : null,
                CatchUp = random.Happens(1, 3),
                MissedInterval = random.Happens(1, 4) ? TimeSpan.FromMilliseconds(300) : null,
                LateAfter = random.Happens(1, 2) ? TimeSpan.FromSeconds(2) : null,
            },
        };
        Check(await _client.Schedules.PutManyAsync([random.Happens(1, 4) ? WithFixedDelay(request, period) : request]));
    }

    private static ScheduleRequest WithFixedDelay(ScheduleRequest request, string delayMs) => request with
    {
        Times = new ScheduleTimes { FixedDelay = $"{delayMs}ms" },
        Job = request.Job with { Labels = new Dictionary<string, string> { [ScheduleReader.DelayLabel] = delayMs } },
        Policy = new SchedulePolicy { LateAfter = request.Policy.LateAfter },
    };

    private async Task PauseScheduleAsync(string name, int number)
    {
        var time = _process.Clock;
        Check(await _client.Schedules.PauseManyAsync([name]));
        await Task.Delay(TimeSpan.FromMilliseconds(_process.Random() % 3_000), time);
        Check(await _client.Schedules.ResumeManyAsync([name], catchUp: number % 3 == 0));
    }

    private async Task DeleteScheduleAsync(int number) =>
        Check(await _client.Schedules.DeleteManyAsync([ScheduleOf(number)], cancelRunning: number % 3 == 0));

    // Triggers a schedule manually. It is not an error if the schedule is missing or at its concurrency limit, or if
    // the run finishes before jobs can be added to it.
    private async Task RunScheduleAsync(int number)
    {
        await RunManualScheduleAsync(number);
        try
        {
            var run = await TriggerAsync(ScheduleOf(number), $"{(number % 4 < 2 ? "own" : "")}{number}");
            for (var part = 0; part <= number % 3; part++)
            {
                await SubmitAsync(new JobRequest
                {
                    Id = $"part-{part}",
                    Type = "simulated",
                    Queue = World.Queues[part % World.Queues.Length],
                    Batch = run.Id,
                });
                _world.Counts.PartsOfRuns++;
            }
        }
        catch (SchedException error) when (error.Reason is ErrorReasons.ScheduleNotFound or ErrorReasons.InvalidState
            or ErrorReasons.BatchNotFound or ErrorReasons.BatchDone)
        {
        }
    }

    private async Task RunManualScheduleAsync(int number)
    {
        Check(await _client.Schedules.PutManyAsync([new ScheduleRequest
        {
            Name = TriggerRules.ManualSchedule,
            Times = new ScheduleTimes { Manual = true },
            Job = new JobRequest
            {
                Type = "simulated",
                Queue = World.Queues[number % World.Queues.Length],
                Payload = Encoding.UTF8.GetBytes(TriggerRules.StoredPayload),
            },
            Policy = new SchedulePolicy { MaxConcurrency = (number % 4) + 1 },
        }]));
        foreach (var kind in (string[])["own", "", "own", "empty"])
        {
            try
            {
                await TriggerAsync(TriggerRules.ManualSchedule, $"{kind}{number}");
            }
            catch (SchedException error) when (
                error.Reason is ErrorReasons.ScheduleNotFound or ErrorReasons.InvalidState)
            {
                // The schedule was deleted, or is at its concurrency limit.
            }
        }
    }

    private Task<SubmittedJob> TriggerAsync(string name, string operation) =>
        TriggerRules.OverrideOf(operation) is { } payload
            ? _client.Schedules.TriggerWithPayloadAsync(name, Encoding.UTF8.GetBytes(payload), operation)
            : _client.Schedules.TriggerAsync(name, operation);

    // Throws on any error except a missing schedule, because the schedule may already have been deleted.
    private static void Check(IReadOnlyList<ScheduleResult> results)
    {
        foreach (var result in results)
        {
            if (result.Error is { Reason: not ErrorReasons.ScheduleNotFound } error)
            {
                throw error;
            }
        }
    }
}

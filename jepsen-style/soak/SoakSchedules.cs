using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.JepsenStyle.Soak;

/// <summary>The schedules of the soak, one per customer. Each is a group of its own.</summary>
internal sealed class SoakSchedules(SoakClient client)
{
    private const int Count = 1_000;
    private const int Callers = 16;

    // Intervals from 30 to 129 s spread the runs, and let some of them coincide.
    private const int MinIntervalSeconds = 30;
    private const int Intervals = 100;

    public Task StartAsync(CancellationToken cancellation) => ForEachAsync(
        static (app, index) => PutAsync(
            app, index, new ScheduleTimes { Every = { $"{MinIntervalSeconds + (index % Intervals)}s" } }, version: 1),
        cancellation);

    /// <summary>Ends the occurrences, so that the totals no longer change.</summary>
    public Task StopAsync(CancellationToken cancellation) => ForEachAsync(
        static (app, index) => PutAsync(app, index, new ScheduleTimes { Manual = true }, version: 2), cancellation);

    /// <summary>Makes the final reads. Call this when all runs have finished.</summary>
    public Task ReadAsync(CancellationToken cancellation) => ForEachAsync(
        static async (app, index) =>
        {
            await app.RequireAsync<Schedule>(new GetScheduleRequest { Name = NameOf(index) });
            await app.RequireAsync<ListScheduleChangesResponse>(
                new ListScheduleChangesRequest { Name = NameOf(index) });
        },
        cancellation);

    private static string NameOf(int index) => $"schedule-{index}";

    // The version keeps a delayed copy of the first put from replacing the second.
    private static async Task PutAsync(Application app, int index, ScheduleTimes times, long version)
    {
        var job = new JobSpec(JobGroup.NewBasic()) { Key = $"tenant-{index}" };
        var spec = new ScheduleSpec { Name = NameOf(index), Times = times, Job = job };
        var response = await app.RequireAsync<ChangeSchedulesResponse>(
            new PutSchedulesRequest { Schedules = { new PutSchedule { Schedule = spec, Version = version } } });
        if (response.Results[0].Error is { } error)
        {
            throw new InvalidOperationException($"The schedule {spec.Name} was rejected: {error}");
        }
    }

    private Task ForEachAsync(Func<Application, int, Task> callAsync, CancellationToken cancellation) =>
        Parallel.ForAsync(
            0,
            Count,
            new ParallelOptions { MaxDegreeOfParallelism = Callers, CancellationToken = cancellation },
            async (index, stop) =>
                await client.RecordAsync(NameOf(index), app => callAsync(app, index)).WaitAsync(stop));
}

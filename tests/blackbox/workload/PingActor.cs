using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Tests.BlackBox;

/// <summary>An external job that reports its runs with pings, at times that differ from its schedule's.</summary>
internal sealed class PingActor(Application app, JobGenerator generator, Func<bool, Task<Reply>> ping)
{
    public const string Schedule = "external";

    /// <summary>The method name of a final ping in the history.</summary>
    public const string Method = "Ping";

    public static string Queue { get; } = PingQueue.Of(Schedule);

    public async Task RunAsync()
    {
        await PutAsync("2s", version: 1);
        for (; app.IsBusy; await app.PauseAsync(300, 3_000))
        {
            if (app.OneIn(2))
            {
                await ping(true);
                await app.PauseAsync(0, 2_500);
            }

            await app.History.CallAsync(Schedule, Method, new Empty(), () => ping(false));
        }

        await PutAsync(ScheduleActor.RareInterval, version: 2);
    }

    private Task<Call> PutAsync(string interval, long version) => app.RequireQuotaAsync(new PutSchedulesRequest
    {
        Schedules =
        {
            new PutSchedule
            {
                Schedule = new ScheduleSpec
                {
                    Name = Schedule,
                    Times = new ScheduleTimes { Every = { interval } },
                    Job = new(generator.NewBasic(Queue)) { Labels = { [Labels.Definition] = interval } },
                    Policy = new SchedulePolicy { Overlap = Overlap.CancelOther },
                },
                Version = version,
            },
        },
    });
}

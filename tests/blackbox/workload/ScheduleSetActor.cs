using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Deploys two builds of each of its applications. The older build keeps applying its schedules.</summary>
internal sealed class ScheduleSetActor(Application app, JobGenerator generator)
{
    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(3_000, 10_000))
        {
            var set = app.NewName("set-");
            var older = NewBuild(set, 1, "dropped", "changed");
            foreach (var request in (ApplyScheduleSetRequest[])[older, NewBuild(set, 2, "changed", "added"), older])
            {
                while ((await app.RequireQuotaAsync(request)).Response
                    is ApplyScheduleSetResponse { IsOwner: true, Settled: false })
                {
                    await app.WaitAsync(TimeSpan.FromMilliseconds(200));
                }
            }

            foreach (var name in (string[])["dropped", "changed", "added"])
            {
                await app.RetryAsync(new GetScheduleRequest { Name = $"{set}-{name}" });
            }
        }
    }

    private ApplyScheduleSetRequest NewBuild(string set, int number, params string[] names) => new()
    {
        Set = set,
        Build = $"build-{number}",
        Process = number,
        Schedules =
        {
            names.Select(name => new ScheduleSpec
            {
                Name = $"{set}-{name}",
                Times = new ScheduleTimes { Manual = true },
                Job = new(generator.NewBasic(Queues.Plain)) { Labels = { [Labels.Definition] = $"{number}" } },
            }),
        },
    };
}

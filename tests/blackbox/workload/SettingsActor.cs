using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Changes one setting of a queue, and submits failing jobs that set only their delays.</summary>
internal sealed class SettingsActor(Application app, JobGenerator generator)
{
    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(2_000, 8_000))
        {
            var job = new JobSpec(generator.NewBasic(app.Pick(Queues.Shared)))
            {
                Id = app.NewName("job-"),
                Payload = new Script([new Behavior($"{HandlerOutcome.Retry}", 0)]).ToPayload(),
                Retry = new RetryPolicy { Delays = { JobGenerator.Ms(100) } },
            };
            await app.RetryAsync(new PutQueueRequest { Name = job.Queue, Aging = JobGenerator.Ms(3_600_000) });
            await app.RetryAsync(new SubmitJobsRequest { Jobs = { job } });
        }
    }
}

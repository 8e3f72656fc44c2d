namespace Sched.Tests.BlackBox;

/// <summary>Commits and rolls back transactions on random application instances, one after the other.</summary>
internal sealed class OutboxActor(Application app, JobGenerator generator)
{
    public static string[] Schedules { get; } = ["outbox-1", "outbox-2"];

    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(0, app.OneIn(10) ? 1_000 : 20))
        {
            var (client, commits) = (app.Pick(app.Outboxes), !app.OneIn(8));
            OutboxStep[] steps = [.. Enumerable.Range(0, app.Random.Next(1, 3)).Select(_ => NewStep())];
            var transaction = app.History.Begin(client.Name, steps, commits);
            if (await client.WriteAsync(steps, commits) && commits)
            {
                transaction.Committed = app.History.Now();
            }
        }
    }

    private OutboxStep NewStep()
    {
        var job = generator.NewBasic(Queues.Outbox);
        (job.Id, job.Payload) = (app.NewName("outbox-job-"), new Script([new("Success", 0)]).ToPayload());

        // A unique key is used for a few seconds, so that its last operation is sometimes the one before an outage.
        var uniqueKey = $"reminder-{app.History.Now().ToUnixTimeSeconds() / 4}-{app.Random.Next(8)}";
        switch (app.Random.Next(10))
        {
            case 0:
                return new OutboxStep(app.OneIn(3) ? null : job, Schedule: app.Pick(Schedules));
            case 1 or 2:
                return new OutboxStep(null, uniqueKey);
            case 3 or 4 or 5:
                job.Delay = JobGenerator.Ms(app.Random.Next(4) * 1_000);
                return new OutboxStep(job, uniqueKey);
            default:
                job.Key = generator.NewKey();
                return new OutboxStep(job);
        }
    }
}

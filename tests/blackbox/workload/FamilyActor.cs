using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>
/// Submits nested families, cancels them or starts them over halfway, and requeues those that have failed. Under a job
/// or byte quota, it also keeps the namespace full, until after the final reads.
/// </summary>
internal sealed class FamilyActor(Application app, JobGenerator generator)
{
    // Outlasts a round and its final reads, but not the jump to the next round.
    private const int HourMs = 3_600_000;

    private const int CrowdingFamilies = 4;

    // Enough to reach either quota.
    private const int MaxFillers = 32;
    private const int FillerBytes = 4_000;

    private readonly FamilyGenerator _families = new(app);

    private bool HasQuota => app.Quotas is { Jobs: > 0 } or { Bytes: > 0 };

    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(500, 3_000))
        {
            await CrowdAsync(app.Random.Next(1_000, 4_000));
            await (app.OneIn(3) ? InterruptAsync() : RepairAsync());
        }

        await CrowdAsync(HourMs);
    }

    // Only a cancellation ends the delayed grandchildren before the final reads.
    private async Task InterruptAsync()
    {
        var id = await SubmitAsync(_families.NewNestedScript(app.OneIn(2) ? HourMs : 0));
        await app.PauseAsync(50, 1_500);
        if (app.Uses(Feature.StartOvers, 2))
        {
            await app.CallAsync(new RequeueJobsRequest { Ids = { id }, StartOver = true });
            await app.PauseAsync(50, 1_500);
        }

        await app.RetryAsync(new CancelJobsRequest { Ids = { id }, Force = app.OneIn(3) });
    }

    private async Task RepairAsync()
    {
        await SubmitAsync(_families.NewNestedScript());
        var filter = new JobFilter { States = { JobState.Dead } };
        var page = await app.CallAsync(new ListJobsRequest { Filter = filter }, app.Clients[0]);
        foreach (var job in (page.Response as ListJobsResponse)?.Jobs ?? [])
        {
            if (job is { HasChildren: true, ChildOf: null } && app.OneIn(2))
            {
                await app.CallAsync(new RequeueJobsRequest { Ids = { job.Spec.Id } });
            }
        }
    }

    // Submits families that start together, and meanwhile fills the namespace with jobs that are due after a delay.
    private async Task CrowdAsync(int delayMs)
    {
        for (var i = 0; HasQuota && i < CrowdingFamilies; i++)
        {
            await SubmitAsync(_families.NewNestedScript(), delayMs: 700);
        }

        var success = new Behavior(nameof(HandlerOutcome.Success), 0);
        var filler = new Script([success]) { Padding = app.Quotas?.Bytes > 0 ? new string('x', FillerBytes) : null };
        for (var i = 0; HasQuota && i < MaxFillers; i++)
        {
            var request = new SubmitJobsRequest { Jobs = { NewJob(filler, delayMs) } };
            if (!new Submission(await app.CallAsync(request, app.Clients[0]), 0).IsAccepted)
            {
                return;
            }
        }
    }

    private async Task<string> SubmitAsync(Script script, int delayMs = 0)
    {
        var job = NewJob(script, delayMs);
        (job.Key, job.Priority) = (app.NewName("family-"), app.Random.Next(8));
        await app.RetryAsync(new SubmitJobsRequest { Jobs = { job } });
        return job.Id;
    }

    private JobSpec NewJob(Script script, int delayMs) => new(generator.NewBasic(Queues.Plain))
    {
        Id = app.NewName("job-"),
        Payload = script.ToPayload(),
        Delay = delayMs > 0 ? JobGenerator.Ms(delayMs) : null,
    };
}

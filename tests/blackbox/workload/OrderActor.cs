using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Keeps ordered keys in the states in which a lost response or a wrong clock could reorder them.</summary>
internal sealed class OrderActor(Application app, JobGenerator generator)
{
    /// <summary>Submits two jobs in one call. The first is rejected, but a retry would find its key free.</summary>
    public async Task ContestKeysAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(100, 1_000))
        {
            var key = app.NewName("contested-");
            var (holder, first) = (NewJob(key: ""), NewJob(key));
            holder.Unique = first.Unique = new UniqueKey { Key = key, OnConflict = UniqueConflict.Reject };
            holder.Delay = JobGenerator.Ms(200);
            await app.CallAsync(new SubmitJobsRequest { Jobs = { holder } });
            await app.CallAsync(new SubmitJobsRequest { Jobs = { first, NewJob(key) } });
        }
    }

    /// <summary>Holds jobs with one due time until the round ends. They are ready while the clocks are ahead.</summary>
    public async Task HoldLineAsync()
    {
        var (key, due) = (app.NewName("held-"), Timestamp.FromDateTimeOffset(app.History.Now().AddSeconds(40)));
        await app.RequireQuotaAsync(new PauseKeyRequest { Queue = Queues.Continue, Key = key, Version = 1 });
        await app.RetryAsync(new SubmitJobsRequest
        {
            Jobs = { Enumerable.Range(0, 3).Select(_ => new JobSpec(NewJob(key)) { Due = due }) },
        });
        while (app.IsBusy)
        {
            await app.PauseAsync(500, 1_000);
        }

        await app.RequireQuotaAsync(new ResumeKeyRequest { Queue = Queues.Continue, Key = key, Version = 2 });
    }

    private JobSpec NewJob(string key) =>
        new(generator.NewBasic(Queues.Continue)) { Id = app.NewName("job-"), Key = key };
}

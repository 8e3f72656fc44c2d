using Google.Protobuf;
using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>
/// Fills and deletes queues and namespaces of its own, because the others have workers, which prevent a deletion.
/// </summary>
internal sealed class DeletionActor(Application app, JobGenerator generator)
{
    /// <summary>Starts the names of those queues and namespaces.</summary>
    public const string Prefix = "scratch-";

    /// <summary>The namespace of a request, if this actor or <see cref="ErasureActor"/> created it.</summary>
    public static string? ScratchNamespaceOf(IMessage request) => request switch
    {
        PutNamespaceRequest put => put.Name,
        DeleteNamespaceRequest delete => delete.Name,
        SubmitJobsRequest submit => submit.Namespace,
        GetJobRequest get => get.Namespace,
        ListAuditRequest list => list.Namespace,
        PutSchedulesRequest put => put.Namespace,
        ListScheduleChangesRequest list => list.Namespace,
        StartBulkOperationRequest start => start.Namespace,
        GetBulkOperationRequest get => get.Namespace,
        _ => "",
    } is var name && name.StartsWith(Prefix, StringComparison.Ordinal) ? name : null;

    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(1_000, 6_000))
        {
            await (app.OneIn(2) ? UseQueueAsync(app.NewName(Prefix)) : UseNamespaceAsync(app.NewName(Prefix)));
        }
    }

    // The job is not due, so that a late copy of its submission leaves nothing that waits for a worker.
    private JobSpec NewJob(string queue) =>
        new(generator.NewBasic(queue)) { Id = app.NewName("job-"), Delay = JobGenerator.FarDelay };

    private async Task UseQueueAsync(string name)
    {
        JobSpec[] jobs = [NewJob(name), NewJob(name)];
        var call = await app.RetryAsync(new SubmitJobsRequest { Jobs = { jobs } });
        if (new Submission(call, 0).IsAccepted)
        {
            await app.CallAsync(new RescheduleJobsRequest { Ids = { jobs[0].Id }, Delay = JobGenerator.Ms(0) });
        }

        await app.RetryAsync(new DeleteQueueRequest { Name = name });
        await DeleteAsync(new DeleteQueueRequest { Name = name, Force = true });
    }

    private async Task UseNamespaceAsync(string name)
    {
        var (put, job) = (new PutNamespaceRequest { Name = name }, NewJob(Queues.Plain));
        var read = new GetJobRequest { Namespace = name, Id = job.Id };
        await app.RequireAsync<PutNamespaceResponse>(put);
        await app.RetryAsync(new SubmitJobsRequest { Namespace = name, Jobs = { job } });
        await app.RetryAsync(read);
        await app.RetryAsync(new DeleteNamespaceRequest { Name = name });
        await DeleteAsync(new DeleteNamespaceRequest { Name = name, Force = true });
        await app.RetryAsync(read);

        // A new namespace with the same name starts empty.
        await app.RetryAsync(put);
        await app.RetryAsync(read);
        await app.RetryAsync(new ListAuditRequest { Namespace = name });
    }

    private async Task DeleteAsync(IMessage request)
    {
        while (!(await app.RequireAsync<Deletion>(request)).IsDone)
        {
            await app.WaitAsync(TimeSpan.FromMilliseconds(200));
        }
    }
}

using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>A worker can add jobs to the batches it works on, but cannot manage those batches.</summary>
[Collection(nameof(AuthNamespace))]
public sealed class BatchAccessTests(AuthCluster cluster, AuthNamespace space)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_worker_adds_to_a_schedule_run_of_its_queue_but_cannot_cancel_or_accept_it()
    {
        using var owner = space.Connect(await space.TokenAsync("run-owner", V1.Role.Operate));
        using var worker = await ConnectWorkerAsync("run-worker", "reports");
        using var outsider = await ConnectWorkerAsync("run-outsider", "thumbs");
        var job = new JobRequest { Type = "t", Queue = "reports" };
        await owner.Schedules.PutAsync(
            new ScheduleRequest { Name = "yearly", Times = new ScheduleTimes { Cron = ["0 0 1 1 *"] }, Job = job },
            Stop);
        var run = (await owner.Schedules.TriggerAsync("yearly", cancellationToken: Stop)).Id;
        var part = job with { Id = "a", Batch = run };

        await RejectedAsync(ErrorReasons.BatchNotFound, outsider.SubmitAsync(part, Stop));
        await RejectedAsync(ErrorReasons.BatchNotFound, owner.Batches.GetAsync(run, Stop));

        await worker.SubmitAsync(part, Stop);
        Assert.Equal(2, (await worker.Batches.GetAsync(run, Stop)).Jobs);
        await RejectedAsync(ErrorReasons.BatchNotFound, outsider.SubmitAsync(part with { Id = "b" }, Stop));
        await RejectedAsync(ErrorReasons.BatchNotFound, worker.Batches.CancelAsync(run, Stop));
        await RejectedAsync(ErrorReasons.BatchNotFound, worker.Batches.CloseAsync(run, Stop));
        await RejectedAsync(ErrorReasons.BatchNotFound, worker.Batches.AcceptAsync(run, Stop));
    }

    [Fact]
    public async Task Only_the_command_role_can_steer_or_release_a_command_follow_up()
    {
        using var owner = space.Connect(await space.TokenAsync("shell-owner", V1.Role.Submit, V1.Role.Command));
        using var operate = space.Connect(await space.TokenAsync("shell-operator", V1.Role.Operate));
        using var worker = await ConnectWorkerAsync("shell-worker", "shell");
        await owner.Batches.OpenAsync("shell", new JobRequest { Type = "command" }, cancellationToken: Stop);
        var first = new JobRequest { Id = "a", Batch = "shell", Type = "t", Queue = "shell" };

        await RejectedAsync(ErrorReasons.BatchNotFound, worker.SubmitAsync(first, Stop));
        await RejectedAsync(ErrorReasons.PermissionDenied, operate.SubmitAsync(first, Stop));
        await RejectedAsync(ErrorReasons.PermissionDenied, operate.Batches.CloseAsync("shell", Stop));
        await RejectedAsync(ErrorReasons.PermissionDenied, operate.Batches.AcceptAsync("shell", Stop));

        await owner.SubmitAsync(first, Stop);
        await worker.SubmitAsync(first with { Id = "b" }, Stop);
        Assert.Equal(2, (await owner.Batches.CloseAsync("shell", Stop)).Jobs);
    }

    [Fact]
    public async Task A_job_for_another_callers_batch_is_rejected_with_its_dependent_but_no_other_job()
    {
        using var owner = space.Connect(await space.TokenAsync("mixed-owner", V1.Role.Submit));
        using var outsider = space.Connect(await space.TokenAsync("mixed-outsider", V1.Role.Submit));
        await owner.Batches.OpenAsync("mixed", cancellationToken: Stop);
        var job = new JobRequest { Type = "t" };

        var results = await outsider.TrySubmitManyAsync(
            [
                job with { Id = "a", Batch = "mixed" },
                job with { Id = "a", Batch = "missing" },
                job with { Id = "mixed-dependent", After = new() { Jobs = ["mixed/a"] } },
                job with { Id = "mixed-other" },
            ],
            Stop);

        Assert.Equal([true, true, true, false], results.Select(static result => result.Error is not null));
        Assert.All(results.Take(2), static result => Assert.Equal(ErrorReasons.BatchNotFound, result.Error!.Reason));
        Assert.Equal(0, (await owner.Batches.GetAsync("mixed", Stop)).Jobs);
    }

    private async Task<SchedClient> ConnectWorkerAsync(string name, string queue) =>
        space.Connect((await cluster.Admin.CreateTokenAsync(new V1.CreateTokenRequest
        {
            Name = name,
            Grants =
            {
                new V1.RoleBinding { Role = V1.Role.Submit, Namespace = space.Name },
                new V1.RoleBinding { Role = V1.Role.Work, Namespace = space.Name, Queues = { queue } },
            },
        })).Secret);

    private static async Task RejectedAsync(string reason, Task call) =>
        Assert.Equal(reason, (await Assert.ThrowsAsync<SchedException>(() => call)).Reason);
}

using System.Collections.Concurrent;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>A killed leader, hung handlers and SIGTERM.</content>
public sealed partial class ConformanceTests
{
    private const int CallersPerClient = 3;
    private const int JobsPerPhase = 10;

    [Fact, Trait(Feature, "Survive a leader crash while submitting, working and waiting")]
    public async Task No_job_is_lost_or_doubled_when_the_leader_is_killed()
    {
        Driver[] drivers = [.. Driver.Clients.Select(cluster.DriverOf)];
        var held = await Task.WhenAll(drivers.Select(driver => driver.SubmitAsync(Hold)));
        await Task.WhenAll(drivers.Zip(held, static (driver, id) => driver.WaitForRunAsync(id)));
        var waits = Task.WhenAll(drivers.Zip(held, static (driver, id) => driver.ResultAsync(id)));
        var completed = new ConcurrentQueue<(Driver Driver, string Id)>();
        using var enough = new CancellationTokenSource();
        Task[] callers =
        [
            .. drivers.SelectMany(static driver => Enumerable.Repeat(driver, CallersPerClient))
                .Select(driver => SubmitAndWaitAsync(driver, completed, enough.Token)),
        ];

        try
        {
            await CompleteMoreJobsAsync(drivers, completed, callers);
            var leader = await cluster.Cluster.LeaderAsync();
            await leader.Process.KillAsync();
            await CompleteMoreJobsAsync(drivers, completed, callers);
            leader.Start(cluster.Settings);
        }
        finally
        {
            await enough.CancelAsync();
            await Task.WhenAll(drivers.Select(driver => driver.OpenGateAsync(_tag)));
        }

        await Task.WhenAll(callers);
        Assert.Equal(Driver.Clients, (await waits).Select(static result => result.Client));

        // The clients generated the IDs, so a submission that was repeated with a new ID would be an additional job.
        var stored = await FindAsync("add", completed.Count);
        Assert.Equal(completed.Select(static each => each.Id).Order(), stored.Select(static job => job.Id).Order());
        foreach (var (driver, id) in completed.Concat(drivers.Zip(held)))
        {
            Assert.Equal(
                (driver.Client, JobState.Succeeded, 1), (driver.Client, (await GetAsync(id)).State, driver.RunsOf(id)));
        }
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Replace the slot of a hung handler")]
    public async Task A_job_runs_although_hung_handlers_have_taken_all_slots(string client)
    {
        var driver = cluster.DriverOf(client);
        var hang = Job("hang", new { gate = _tag });
        try
        {
            var hung = await Task.WhenAll(driver.SubmitAsync(hang), driver.SubmitAsync(hang));
            await Task.WhenAll(hung.Select(driver.WaitForRunAsync));

            var next = await FinishedAsync(await driver.SubmitAsync(Add(1, 1)));

            Assert.Equal(JobState.Succeeded, next.State);

            // A job with one attempt is UNKNOWN if the cluster revokes its lease before a slow worker reports it.
            Assert.All(
                await Task.WhenAll(hung.Select(FinishedAsync)),
                static job => Assert.True(job.State is JobState.Dead or JobState.Unknown, $"{job.State}"));
        }
        finally
        {
            await driver.OpenGateAsync(_tag);
        }
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Finish running jobs after SIGTERM")]
    public async Task After_SIGTERM_a_worker_finishes_its_running_jobs_and_exits(string client)
    {
        var driver = cluster.DriverOf(client);
        var running = await Task.WhenAll(driver.SubmitAsync(Hold), driver.SubmitAsync(Hold));
        await Task.WhenAll(running.Select(driver.WaitForRunAsync));
        var waiting = await driver.SubmitAsync(Add(1, 1));

        driver.Process.Signal(UnixSignal.Terminate);
        await driver.Process.WaitForOutputAsync("stopping\n");
        await driver.OpenGateAsync(_tag);

        var end = await driver.Process.EndAsync();
        Assert.True(end.ExitCode == 0, end.Text);
        Assert.All(
            await Task.WhenAll(running.Select(GetAsync)),
            static job => Assert.Equal((JobState.Succeeded, 1), (job.State, job.Attempts)));

        // The worker may have received the waiting job just before it stopped, but must not have kept its lease.
        var left = await GetAsync(waiting);
        Assert.True(left is { State: JobState.Ready, Attempts: 0 } or { State: JobState.Succeeded }, $"{left.Proto}");
    }

    // Waits until each client has completed more jobs. A failed caller ends the wait, and reports its error later.
    private static Task CompleteMoreJobsAsync(
        Driver[] drivers, ConcurrentQueue<(Driver Driver, string Id)> completed, Task[] callers)
    {
        var before = completed.Count;
        return Eventually.Holds(
            () => callers.Any(static caller => caller.IsCompleted)
                || drivers.All(driver => completed.Skip(before).Count(each => each.Driver == driver) >= JobsPerPhase),
            $"each client has completed {JobsPerPhase} more jobs");
    }

    private async Task SubmitAndWaitAsync(
        Driver driver, ConcurrentQueue<(Driver Driver, string Id)> completed, CancellationToken enough)
    {
        // The pace bounds the work of the clients that recover first.
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var number = 0; !enough.IsCancellationRequested; number++)
        {
            var id = await driver.SubmitAsync(Add(number, 1));
            Assert.Equal(number + 1, (await driver.ResultAsync(id)).Value);
            completed.Enqueue((driver, id));
            await pace.WaitForNextTickAsync(Stop);
        }
    }
}

using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// Tests how jobs are distributed to workers: a job must not wait while a worker is idle, nor wait behind another
/// namespace's jobs.
/// </summary>
public sealed class GrantTests
{
    [Fact]
    public void A_job_does_not_wait_behind_one_workers_handlers_while_another_has_a_free_slot()
    {
        using var leader = new FaultFreeLeader();
        var workers = new List<FixedDurationWorker>();
        var dues = new Dictionary<long, TimeSpan>();
        leader.Run(async () =>
        {
            for (var i = 0; i < 4; i++)
            {
                workers.Add(await leader.OpenAsync("default", "mail", 4, 64, TimeSpan.FromSeconds(1)));
            }

            // Submit jobs at a rate that keeps ten of the sixteen slots busy.
            for (var i = 0; i < 100; i++)
            {
                var due = leader.Time.Elapsed + TimeSpan.FromMilliseconds(100);
                dues.Add((await leader.SubmitAsync("default", "mail", 1, delayMs: 100))[0], due);
                await leader.PauseAsync(due - leader.Time.Elapsed);
            }

            await leader.PauseAsync(TimeSpan.FromSeconds(2));
        });

        Assert.All(dues, due =>
        {
            var started = workers.Single(worker => worker.Started.ContainsKey(due.Key)).Started[due.Key];
            Assert.InRange((started - due.Value).TotalMilliseconds, -1, 50);
        });
        Assert.All(workers, worker => Assert.InRange(worker.Started.Count, 20, 30));
    }

    [Fact]
    public void Grants_of_another_namespace_delay_a_job_by_at_most_one_entry()
    {
        const int Jobs = 20;
        const int MaxGrantsOfAnEntry = 64 * Limits.MaxRunsPerGrant;
        using var leader = new FaultFreeLeader();
        var monitor = new GrantMonitor();
        leader.Applied += monitor.Note;
        leader.Run(async () =>
        {
            await leader.PutNamespaceAsync("large");
            await leader.PutNamespaceAsync("small");
            var small = await leader.OpenAsync("small", "single", 1, 0, TimeSpan.Zero);
            monitor.Session = small.Session.SessionNumber;
            await leader.SubmitAsync("small", "single", 1);
            for (var i = 0; i < 200; i++)
            {
                await leader.SubmitAsync("large", "spike", 1_000);
            }

            for (var i = 0; i < 100; i++)
            {
                await leader.OpenAsync("large", "spike", Limits.MaxRunsPerGrant, 0, TimeSpan.FromMilliseconds(100));
            }

            for (var i = 0; i < Jobs; i++)
            {
                await leader.SubmitAsync("small", "single", 1, delayMs: 5 * (i % 2));
                await leader.PauseAsync(TimeSpan.FromMilliseconds(15));
            }
        });

        Assert.Equal(Jobs, monitor.Waits.Count);
        Assert.InRange(monitor.Waits.Max(), 0, MaxGrantsOfAnEntry);
    }
}

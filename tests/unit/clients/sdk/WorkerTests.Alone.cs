using Sched.Sdk;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <content>A job runs in isolation after two workers were lost while running it.</content>
public sealed partial class WorkerTests
{
    [Fact]
    public void Nothing_runs_concurrently_with_a_job_that_may_crash_the_process()
    {
        var ends = new Dictionary<long, TaskCompletionSource>();
        var worker = Run(async (job, _) =>
        {
            var end = new TaskCompletionSource();
            ends.Add(job.FencingToken, end);
            await end.Task;
            return JobResult.Success();
        });
        var stream = NextLivingStream();
        var leases = Leases(1, 3);
        leases.Leases.Leases[1].Isolate = true;
        stream.Send(leases);

        for (var token = 1; token <= 3; token++)
        {
            Assert.Equal(token, stream.Next(Kind.Started).Started.Tokens.Single());
            _pump.RunAll();
            Assert.Equal(token, ends.Count);
            ends[token].SetResult();
        }

        Kill(worker);
    }

    [Fact]
    public void A_worker_that_ignores_isolation_starts_all_jobs_together()
    {
        var worker = Run(
            static async (_, cancelled) =>
            {
                await Task.Delay(Timeout.Infinite, cancelled);
                return JobResult.Success();
            },
            static options => options with { IgnoreIsolation = true });
        var stream = NextLivingStream();
        var leases = Leases(1, 3);
        leases.Leases.Leases[1].Isolate = true;
        stream.Send(leases);
        Assert.Equal([1, 2, 3], stream.Next(Kind.Started).Started.Tokens);
        Kill(worker);
    }

    [Fact]
    public void A_job_that_runs_alone_does_not_hold_up_a_busy_worker_for_long()
    {
        var worker = Run(static async (_, cancelled) =>
        {
            await Task.Delay(Timeout.Infinite, cancelled);
            return JobResult.Success();
        });
        var stream = NextLivingStream();
        var leases = Leases(1, 3);
        leases.Leases.Leases[1].Isolate = true;
        stream.Send(leases);
        stream.Next(Kind.Started);

        Pass(31);

        Assert.Equal(V1.AckKind.AckSnooze, stream.Next(Kind.Ack).Ack.Items.Single().Kind);
        Kill(worker);
    }
}

using Sched.Sdk;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <content>Handlers that fail while their worker stops.</content>
public sealed partial class WorkerTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_retryable_failure_after_the_stop_signal_releases_the_started_job(bool throws)
    {
        var outcome = new TaskCompletionSource<JobResult>();
        var worker = Run(async (_, _) => await outcome.Task);
        var stream = NextLivingStream();
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);
        _stop.Cancel();
        _pump.RunAll();

        if (throws)
        {
            outcome.SetException(new IOException("The subprocess was killed."));
        }
        else
        {
            outcome.SetResult(JobResult.Retry("Killed by signal 15"));
        }

        var release = stream.Next(Kind.Release).Release;
        Assert.True(release.Items.Single().Started);
        Assert.False(release.Prefetched);
        stream.Next(Kind.Goodbye);
        stream.End();
        _pump.Run(worker);
    }

    [Theory]
    [InlineData(false, V1.AckKind.AckFail)]
    [InlineData(true, V1.AckKind.AckRetry)]
    public void A_permanent_failure_after_the_stop_signal_and_a_failure_during_a_drain_are_acked(
        bool isDrain, V1.AckKind expected)
    {
        var outcome = new TaskCompletionSource<JobResult>();
        var worker = Run(async (_, _) => await outcome.Task);
        var stream = NextLivingStream();
        stream.Send(Leases(1, 1));
        stream.Next(Kind.Started);
        if (isDrain)
        {
            stream.Send(new V1.ServerMessage { Drain = new V1.Drain() });
        }
        else
        {
            _stop.Cancel();
        }

        _pump.RunAll();
        outcome.SetResult(isDrain ? JobResult.Retry("busy") : JobResult.Fail("bad address"));

        var ack = stream.Next(Kind.Ack).Ack;
        Assert.Equal(expected, ack.Items.Single().Kind);
        stream.Answer(ack);
        stream.Next(Kind.Goodbye);
        stream.End();
        _pump.Run(worker);
    }
}

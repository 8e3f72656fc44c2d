using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Tests which workers must return their unstarted jobs after a pause.</summary>
public sealed class RecallTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new();

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void Pausing_a_key_recalls_only_the_workers_with_an_unstarted_job_of_that_key()
    {
        var (waiting, running, other) = (Hold("acme"), Hold("acme"), Hold("globex"));
        running.Session.ReportStarted([running.Leases[0].Token.Value]);

        Pause("acme");

        Assert.Equal(["mail"], waiting.RecalledQueues);
        Assert.Empty(running.RecalledQueues);
        Assert.Empty(other.RecalledQueues);
    }

    [Fact]
    public void A_keys_recall_lists_only_its_unstarted_leases_and_a_queues_recall_lists_none()
    {
        var worker = new HoldingWorker(_leader, "mail");
        long[] acme = [];
        _leader.Run(async () => acme = await _leader.SubmitAsync("default", "mail", jobs: 2, key: "acme"));
        _leader.Run(() => _leader.SubmitAsync("default", "mail", jobs: 1, key: "globex"));
        _leader.Run(() => worker.ConnectAsync(slots: 3));
        var tokens = Array.ConvertAll(acme, seq => worker.Leases.Single(lease => lease.Run.Seq == seq).Token.Value);
        worker.Session.ReportStarted([tokens[0]]);

        Pause("acme");
        Pause("");

        Assert.Equal(["mail", "mail"], worker.RecalledQueues);
        Assert.Equal([tokens[1]], worker.RecalledTokens);
    }

    [Theory]
    [InlineData("acme", true)]
    [InlineData("", true)]
    [InlineData("globex", false)]
    public void A_resumed_session_is_recalled_if_its_key_or_queue_is_paused(string pausedKey, bool isRecalled)
    {
        var worker = Hold("acme");
        _leader.ChangeTerm();
        Pause(pausedKey);
        Assert.Empty(worker.RecalledQueues);

        _leader.Run(() => worker.ConnectAsync(slots: 1));

        Assert.Equal(isRecalled ? "mail" : "", string.Join(' ', worker.RecalledQueues));
    }

    private HoldingWorker Hold(string key)
    {
        var worker = new HoldingWorker(_leader, "mail");
        _leader.Run(() => _leader.SubmitAsync("default", "mail", jobs: 1, key: key));
        _leader.Run(() => worker.ConnectAsync(slots: 1));
        Assert.Single(worker.Leases);
        return worker;
    }

    private void Pause(string key) => _leader.Run(async () =>
    {
        var pause = new SetPause("default", "mail", key, PauseSource.Application, long.MaxValue);
        Assert.Equal(ResultCode.Done, (await _leader.Runtime.ProposeAsync("test", pause)).Result.Code);
        await _leader.PauseAsync(TimeSpan.FromSeconds(1));
    });
}

using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>An alert fires when all jobs in a queue fail.</summary>
public sealed class FailingQueueTests : IDisposable
{
    private readonly ModelCheckedEngine _engine = new();
    private long _clockMs;
    private uint _session;

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void A_queue_alerts_from_the_fifth_consecutive_failure_until_a_job_succeeds()
    {
        _engine.Apply(0, ModelCheckedEngine.Genesis);
        _engine.Apply(0, new PutQueue("default", "mail", new RunPolicy(2, 1, 1)));
        var open = new OpenSession(new SessionId(1, 1), "default", ["mail"], Limits.MaxSessionTtlMs, "worker");
        _session = (uint)_engine.Apply(0, open)[0].ReturnValue;
        _engine.Apply(0, new SubmitJobs("default", ["mail"], new NewJob[5]));

        Run(4, AckType.Retry);
        Assert.False(Find()!.Value.IsFailing);

        Run(1, AckType.Retry);
        _engine.Restart();
        Assert.Equal(("mail", true), (Find()!.Value.Name, Find()!.Value.IsFailing));

        Run(1, AckType.Success);
        _engine.CheckViews();
        Assert.False(Find()!.Value.IsFailing);
    }

    private QueueView? Find()
    {
        var found = new List<QueueView>();
        Assert.Equal(0u, _engine.Engine.Queues.ListAlertCandidates(0, 10, found));
        return found.Count == 0 ? null : Assert.Single(found);
    }

    private void Run(int attempts, AckType ackType)
    {
        for (; attempts > 0; attempts--)
        {
            _clockMs += 10;
            _engine.Apply(_clockMs, new AdvanceTime(_clockMs), new GrantLeases(_session, 1, 1, 1_000));
            var block = _engine.Effects.GrantedLeases[0];
            var item = new AckItem(block.Runs[0].Seq, block.FirstToken, ackType, default);
            _engine.Apply(_clockMs, new AckRuns(_session, default, 0, default, [item]));
        }
    }
}

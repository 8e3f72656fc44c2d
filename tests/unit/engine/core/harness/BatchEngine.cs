using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>
/// Drives a model-checked engine with scenario commands. Provides a worker for queue <c>q</c> and collects pending
/// follow-ups.
/// </summary>
internal sealed class BatchEngine : IDisposable
{
    private const long HourMs = 3_600_000;

    private readonly ModelCheckedEngine _engine = new();
    private readonly List<FollowUp> _owed = [];
    private long _clockMs = 10;

    public BatchEngine() => Apply("genesis; open w q");

    public JobEngine Engine => _engine.Engine;

    /// <summary>The batch named <c>b</c>; null if it does not exist.</summary>
    public BatchView? Batch => Engine.Batches.Find(1, "b");

    /// <summary>The batch follow-ups triggered so far, in order.</summary>
    public FollowUpKind[] Callbacks =>
        [.. _owed.Where(static owed => owed.IsForBatch).Select(static owed => owed.Kind)];

    /// <summary>Applies each command in a separate entry and returns the last result.</summary>
    public ResultCode Apply(string commands)
    {
        var code = ResultCode.None;
        foreach (var text in commands.Split(';'))
        {
            var result = _engine.Apply(_clockMs, ScenarioLanguage.Parse(text, _engine))[0];
            code = result.Items is [var only] ? only.Code : result.Code;
            _owed.AddRange(_engine.Effects.FollowUpsToSubmit);
            _engine.CheckViews();
        }

        return code;
    }

    /// <summary>Leases the next job, and acks it.</summary>
    public void RunNext(string ack) => Apply($"ack 1 {LeaseNext()} {ack}");

    /// <summary>Leases the next job, and returns it as <c>job@token</c>.</summary>
    public string LeaseNext()
    {
        Apply($"grant 1 slots={Engine.Sessions.LeasedCount + 1}");
        var block = _engine.Effects.GrantedLeases.Single();
        return $"{block.Runs[0].Seq}@{block.FirstToken.Value}";
    }

    /// <summary>Submits the most recently triggered follow-up of this kind, as the leader would.</summary>
    public ResultCode SubmitFollowUp(FollowUpKind kind, string settings = "")
    {
        var owed = _owed.Last(owed => owed.Kind == kind);
        return Apply($"submit q follows={owed.ParentSeq}/{owed.OutcomeNumber}/{kind} {settings}");
    }

    /// <summary>
    /// Creates a schedule and starts a run that has on-success and on-dead follow-ups. Opens the run's batch and
    /// returns the run's lease.
    /// </summary>
    public string StartScheduleRun()
    {
        Apply("schedule s queue=q; submit q id=run schedule=s on-success=s on-dead=d attempts=2");
        var lease = LeaseNext();
        Apply($"open-batch b run={lease.Split('@')[0]}");
        return lease;
    }

    /// <summary>Advances time, and then drops the records that a store would compact.</summary>
    public void PassHours(double hours)
    {
        _clockMs += (long)(hours * HourMs);
        Apply("advance");
        _engine.Compact();
    }

    /// <summary>Restores a new engine from a snapshot and starts a new term.</summary>
    public void Restart()
    {
        _engine.Restart();
        Apply("term");
    }

    public void Dispose() => _engine.Dispose();
}

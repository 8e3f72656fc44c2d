using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>An engine with an in-memory store and a reference model that checks every log entry.</summary>
internal sealed class ModelCheckedEngine : IDisposable
{
    private const int EntriesPerForget = 20;

    // The last run sequence number after a restore from backup: 64 * (milliseconds from 2020 to the cluster epoch).
    private const long RestoredLastSeq = 12_120_883_200_000;

    private readonly InMemoryJobStore _store = new();
    private readonly ReferenceModel _check;
    private long _index;
    private long _term = 1;
    private int _applied;

    // An earlier snapshot, and the bytes it serialized to when it was taken.
    private (Func<SnapshotBytes> Write, SnapshotBytes AsItWas)? _cut;

    public ModelCheckedEngine()
    {
        Engine = new JobEngine(_store);
        _check = new ReferenceModel(_store);
    }

    public JobEngine Engine { get; private set; }
    public InMemoryJobStore Store => _store;
    public ModelState State => _check.State;
    public ReferenceModel Model => _check;
    public Effects Effects { get; } = new();

    /// <summary>The commands of the last entry.</summary>
    public IReadOnlyList<Command> Commands { get; private set; } = [];

    /// <summary>The results of <see cref="Commands"/>.</summary>
    public IReadOnlyList<Result> Results { get; private set; } = [];

    /// <summary>Number of jobs that the engine has accepted.</summary>
    public long Submitted { get; private set; }

    /// <summary>The feature level in the header of each new entry.</summary>
    public int FeatureLevel { get; set; } = FeatureLevels.MaxSupported;

    public static Genesis Genesis { get; } = new(
        1_767_225_600_000, new HashKey(0x0123456789abcdef, 0xfedcba9876543210), new Guid(1, 2, 3, new byte[8]),
        FeatureLevels.MaxSupported);

    /// <summary>Applies an entry and checks it against the reference model.</summary>
    public Result[] Apply(long clockMs, params Command[] commands) => Apply(NextEntry(clockMs, commands));

    /// <param name="tamper">Modifies the engine's results before the model checks them.</param>
    public Result[] Apply(Entry entry, Action<Result[], Effects, InMemoryJobStore>? tamper = null)
    {
        Commands = entry.Commands;
        var results = new Result[entry.Commands.Length];
        Engine.Apply(entry.Header, entry.Commands, results, Effects);
        Results = results;
        tamper?.Invoke(results, Effects, _store);
        Submitted += entry.Commands.Zip(results)
            .Where(pair => pair.First is SubmitJobs or SubmitBlock)
            .Sum(pair => pair.Second.Items.Count(item => item.Code == ResultCode.Done));
        _check.Check(entry.Header, entry.Commands, results, Effects, EngineFacts.Of(Engine));
        LookAtCut();
        if (_applied % EntriesPerForget == 0)
        {
            Compact();
        }

        return results;
    }

    /// <summary>Deletes the records that the engine no longer needs.</summary>
    public void Compact() => _store.Forget(Engine);

    /// <summary>Creates the next entry of the log.</summary>
    public Entry NextEntry(long clockMs, Command[] commands)
    {
        _term += commands.Any(command => command is NewTerm) ? 1 : 0;
        var header = new EntryHeader(++_index, _term, clockMs, FeatureLevel) { ClockRewindCount = (byte)State.Rewinds };
        return new Entry(header, commands);
    }

    /// <summary>Replaces the engine with a new one restored from a snapshot.</summary>
    public void Restart()
    {
        EndCut();
        var snapshot = SnapshotBytes.Of(Engine);
        Engine.Dispose();
        Engine = snapshot.Restore(_store);
    }

    /// <summary>
    /// Continues as a new cluster restored from a backup: run numbers and fencing tokens jump, and all sessions must
    /// expire. The cluster is not paused, because the reference model has no such state.
    /// </summary>
    public void RestoreAsNewCluster()
    {
        Restart();
        Engine.RestoreAsNewCluster(new Guid(4, 5, 6, new byte[8]), Genesis.EpochUnixMs, isPaused: false);
        Restart();
        State.LastSeq = RestoredLastSeq;
        foreach (var session in State.Sessions.Values)
        {
            session.IsExpiring = true;
        }
    }

    /// <summary>Compares every run, lease and counter with the engine's views.</summary>
    public void CheckViews()
    {
        new ViewChecks(Engine, State).Check();
        new WaitChecks(Engine, State, _store).Check();
        new UndoChecks(Engine, _check).Check();
        new FamilyChecks(Engine, State).Check();
        new HistoryChecks(Engine, State, _store).Check();
        new StatsChecks(Engine, State, _store).Check();
        new DayChecks(Engine, State, _store).Check();
    }

    /// <summary>The state of a run, live or final.</summary>
    public RunState StateOf(long seq)
    {
        var outcome = new OutcomeRecord[1];
        _store.ReadOutcomes([seq], outcome);
        var live = FindState(seq);
        return live == RunState.None ? outcome[0].State : live;
    }

    public JobRecord RecordOf(long seq)
    {
        var found = new JobRecord[1];
        _store.ReadJobs([seq], found);
        return found[0];
    }

    public void Dispose()
    {
        EndCut();
        Engine.Dispose();
    }

    // Takes a snapshot every eighth entry, and checks a few entries later that it still serializes to the same bytes.
    private void LookAtCut()
    {
        switch (++_applied % 8)
        {
            case 2:
                var write = SnapshotBytes.Begin(Engine);
                _cut = (write, write());
                break;
            case 7:
                EndCut();
                break;
        }
    }

    private void EndCut()
    {
        if (_cut is var (write, asItWas))
        {
            _cut = null;
            Assert.Null(asItWas.FirstDifference(write()));
            Engine.ReleaseSnapshot();
        }
    }

    private RunState FindState(long seq) => Engine.Runs.Find(seq)?.State ?? RunState.None;
}

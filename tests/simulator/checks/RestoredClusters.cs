using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Tests.Checker;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Simulator.Clock;
using Sched.Tests.Simulator.Store;

namespace Sched.Tests.Simulator.Checks;

/// <summary>
/// At random times, restores new clusters from the simulated cluster's checkpoints, sometimes twice from the same one.
/// Checks that no two clusters issue the same fencing token or run sequence number.
/// </summary>
internal sealed class RestoredClusters(ulong seed, Timeline timeline, Counts counts) : IDisposable
{
    private const int MaxGroups = 5;
    private const int MaxJobs = 40;

    // The maximum number of jobs per restored cluster. Restores are at least 100 ms apart, so their first sequence
    // numbers differ by at least 6,400. Staying below that keeps the numbers unique.
    private const int JobsPerGroup = 6_000;

    // Minimum duration of a restore, which starts a process and reads and writes the backup file.
    private const long RestoreTime = 100 * Timeline.Millisecond;

    private readonly SeededRandom _random = new(seed, "restores");
    private readonly List<Restored> _groups = [];

    // The cluster that first issued each fencing token or run sequence number. The simulated cluster is 0.
    private readonly Dictionary<long, int> _tokens = [];
    private readonly Dictionary<long, int> _runs = [];
    private Func<Restored>? _backup;
    private long _restoredAt = -RestoreTime;

    /// <summary>Called when a node in the simulated cluster applies an entry.</summary>
    public void Note(AppliedEntry applied) => Note(0, applied.Entry.Commands, applied.Results, applied.Effects);

    /// <summary>
    /// Called when the simulated cluster takes a checkpoint. Randomly keeps it as the backup for later restores.
    /// </summary>
    public void Offer(byte[] snapshot, ListStore store)
    {
        var length = store.Length;
        if (_backup is null || _random.Happens(1, 3))
        {
            _backup = () => new Restored(snapshot, store.Copy(length));
        }

        if (_groups.Count < MaxGroups && timeline.Now - _restoredAt >= RestoreTime && _random.Happens(1, 2))
        {
            _restoredAt = timeline.Now;
            var group = _backup();
            _groups.Add(group);
            counts.Restores++;
            group.Begin(new Guid(_groups.Count, 0, 0, new byte[8]), ProcessClock.Start.AddTicks(timeline.Now));
            if (_random.Happens(1, 2))
            {
                _backup = group.BackUp();
            }
        }

        for (var i = 0; i < _groups.Count; i++)
        {
            var jobs = Math.Min(1 + _random.Below(MaxJobs), JobsPerGroup - _groups[i].Jobs);
            var (commands, results, effects) = _groups[i].Work(jobs);
            Note(i + 1, commands, results, effects);
        }
    }

    public void Dispose() => _groups.ForEach(static group => group.Dispose());

    private void Note(int group, Command[] commands, Result[] results, Effects effects)
    {
        foreach (var block in effects.GrantedLeases)
        {
            for (var i = 0; i < block.Runs.Length; i++)
            {
                MustBeFirst(_tokens, block.FirstToken.Value + i, group, "token");
            }
        }

        foreach (var submitted in commands.Zip(results)
            .Where(static pair => pair.First is SubmitJobs or SubmitBlock)
            .SelectMany(static pair => pair.Second.Items).Where(static item => item.Code == ResultCode.Done))
        {
            MustBeFirst(_runs, submitted.RunSeq, group, "run");
        }
    }

    private static void MustBeFirst(Dictionary<long, int> seen, long number, int group, string what)
    {
        seen.TryAdd(number, group);
        Rule.Hold("P14", seen[number] == group,
            $"Group {group} gives out {what} {number}, which group {seen[number]} has given out.");
    }

    // A restored single-node cluster without a log or leader. The test applies the commands that a leader would
    // propose.
    private sealed class Restored : IDisposable
    {
        private const uint Slots = 1_000;

        private readonly EngineHost _host;
        private readonly ListStore _store;
        private uint _session;

        public Restored(byte[] snapshot, ListStore store)
        {
            _store = store;
            _host = new EngineHost(store);
            using var bytes = new MemoryStream(snapshot);
            _host.RestoreSnapshot(bytes);
        }

        public void Begin(Guid id, DateTimeOffset now)
        {
            _host.RunLocked(engine => engine.RestoreAsNewCluster(id, now.ToUnixTimeMilliseconds(), isPaused: true));
            Apply(new ResumeCluster(0));
            var open = new OpenSession(
                new SessionId(1, 1), "default", [World.Queues[0]], Limits.MaxSessionTtlMs, "restored");
            _session = (uint)Apply(open).Results[0].ReturnValue;
        }

        public Func<Restored> BackUp()
        {
            using var snapshot = new MemoryStream();
            _host.WriteSnapshot(snapshot);
            var length = _store.Length;
            return () => new Restored(snapshot.ToArray(), _store.Copy(length));
        }

        /// <summary>Number of jobs submitted to the cluster.</summary>
        public int Jobs { get; private set; }

        public (Command[] Commands, Result[] Results, Effects Effects) Work(int jobs)
        {
            Jobs += jobs;
            return Apply(
                new SubmitJobs("default", [World.Queues[0]], new NewJob[jobs]),
                new GrantLeases(_session, (int)Slots, (int)Slots, long.MaxValue));
        }

        public void Dispose() => _host.Dispose();

        private (Command[] Commands, Result[] Results, Effects Effects) Apply(params Command[] commands)
        {
            var (results, effects) = (new Result[commands.Length], new Effects());
            _host.RunLocked(engine => engine.Apply(
                new EntryHeader(
                    engine.LastAppliedIndex + 1, engine.LastAppliedTerm, engine.Clock.NowMs, engine.FeatureLevel)
                {
                    ClockRewindCount = (byte)engine.Clock.RewindCount,
                },
                commands, results, effects));
            _store.EndEntry();
            return (commands, results, effects);
        }
    }
}

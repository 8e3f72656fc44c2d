using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Answers;
using Sched.Server.Group;
using Sched.Server.Machine;

namespace Sched.Server.Troubles;

/// <summary>
/// Opens, changes and closes the troubles of the group's namespaces. Only the leader does this. A trouble opens when
/// its cause has lasted for a while, and closes when the cause has been gone for a while. So it comes and goes once.
/// </summary>
internal sealed class TroubleWatch(NodeContext node) : IWatch
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // Workers are away for half a minute when they are updated. With the time until their session has expired, their
    // trouble opens within a minute.
    private static readonly TimeSpan OpensAfter = TimeSpan.FromSeconds(35);
    private static readonly TimeSpan ClosesAfter = TimeSpan.FromSeconds(30);

    // If a trouble comes back within an hour, its cause comes and goes: every second run fails, for example.
    private static readonly TimeSpan ComesBackWithin = TimeSpan.FromHours(1);
    private static readonly TimeSpan ClosesAfterReturn = TimeSpan.FromMinutes(15);

    // Counts change all the time, and each change is an entry of the log.
    private static readonly TimeSpan ChangesAfter = TimeSpan.FromMinutes(1);

    // Troubles and their messages must fit into an entry of the log.
    private const int MessagesPerEntry = 25;

    // Only the leader raises these, for the group. If they had its name, they would begin anew with each leader.
    private static readonly string[] OfGroup =
    [
        NodeTroubles.MemberAway, NodeTroubles.MemberEmpty, NodeTroubles.MemberBehind, NodeTroubles.ClockWrong,
        NodeTroubles.ClocksDiffer, NodeTroubles.TimeAhead, NodeTroubles.ClockJump, NodeTroubles.NoLeader,
        NodeTroubles.DiskFull,
    ];

    private readonly MessageTargets _targets = new(node);
    private readonly Dictionary<TroubleKey, Sight> _seen = [];
    private readonly Dictionary<TroubleKey, long> _closed = [];
    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;

    private AlertChecks Checks { get; } = new(node.Troubles, node.Loggers.CreateLogger<AlertChecks>());

    private TroubleFinder Finder => field ??= new TroubleFinder(node, Checks);

    public void Start() => _loop = node.Scheduler.RunAsync(RunAsync);

    public async ValueTask DisposeAsync()
    {
#pragma warning disable CA1849 // What waits for this token only puts a task into a queue.
        _stopping.Cancel();
#pragma warning restore CA1849
        await _loop;
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            await LookOnceAsync();
            try
            {
                await Task.Delay(Interval, node.Time, _stopping.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task LookOnceAsync()
    {
        if (node.Shell.IsLeading && !node.Shell.IsHeld)
        {
            await Checks.RunAsync("alert list", LookAsync);
        }
        else
        {
            _seen.Clear();
            Finder.Forget();
        }

        Checks.EndRound();
    }

    private async Task LookAsync()
    {
        var open = node.Host.Read(static engine => engine.Troubles).ToDictionary(static trouble => trouble.Key);
        FoundTrouble[] found = [.. await Finder.FindAsync(), .. OfNodes(), .. OfLostNodes(open.Keys)];
        var now = node.Time.GetTimestamp();
        var news = new List<Trouble>();
        foreach (var trouble in found.Where(trouble => !trouble.IsHidden || open.ContainsKey(trouble.Key)))
        {
            var sight = _seen[trouble.Key] = _seen.GetValueOrDefault(trouble.Key, new Sight(now, node.Shell.NowMs)) with
            {
                LastAt = now,
            };
            var isDue = open.TryGetValue(trouble.Key, out var known)
                ? sight.LacksCause || node.Time.GetElapsedTime(sight.ToldAt) >= ChangesAfter
                : node.Time.GetElapsedTime(sight.FirstAt) >= OpensAfter;
            if (isDue && !trouble.IsHidden)
            {
                // An alert whose cause cannot be read is raised without it.
                var cause = new Cause(known?.Cause, known?.UntilMs ?? 0);
                var hasCause = await Checks.RunAsync("alert causes", async () => cause = await trouble.Explain());
                _seen[trouble.Key] = sight with { ToldAt = now, LacksCause = !hasCause };
                var next = Describe(trouble, cause, sight.SinceMs);
                if (known is null || (next.Count, next.Cause) != (known.Count, known.Cause))
                {
                    news.Add(next);
                }
            }
        }

        // A new leader has not seen the open troubles yet.
        foreach (var key in open.Keys)
        {
            _seen.TryAdd(key, new Sight(now, 0) { LastAt = now });
        }

        foreach (var (key, _) in _closed.Where(each => node.Time.GetElapsedTime(each.Value) > ComesBackWithin))
        {
            _closed.Remove(key);
        }

        // A cause that was gone for a moment begins anew, unless its trouble is open already. A trouble that is not
        // listed any more may be among those that are only counted.
        var counted = found.Where(static trouble => !trouble.IsHidden).Select(static trouble => trouble.Key)
            .Where(static key => key.Object.Length == 0).ToHashSet();
        var gone = _seen.Where(pair => pair.Value.LastAt != now && (!open.ContainsKey(pair.Key)
            || (!counted.Contains(pair.Key with { Object = "" })
                && node.Time.GetElapsedTime(pair.Value.LastAt) >= PatienceFor(pair.Key, pair.Value))))
            .Select(static pair => pair.Key).ToArray();
        var over = Array.FindAll(gone, open.ContainsKey);
        await WriteAsync(over, news, open);
        foreach (var key in gone)
        {
            _seen.Remove(key);
        }

        foreach (var key in over)
        {
            _closed[key] = now;
        }
    }

    private async Task WriteAsync(TroubleKey[] over, List<Trouble> news, Dictionary<TroubleKey, Trouble> open)
    {
        var perEntry = Math.Max(1, MessagesPerEntry / Math.Max(1, _targets.All.Count));
        HashSet<TroubleKey> changed =
            [.. over, .. news.Select(static trouble => trouble.Key).Where(key => !open.ContainsKey(key))];

        // If the labels cannot be read, a needless notification is better than a missing one.
        HashSet<(string Target, TroubleKey Trouble)>? labelled = null;
        await Checks.RunAsync(
            "labels", async () => labelled = await LabelledTroubles.FindAsync(node, _targets.All, changed));
        foreach (var some in over.Chunk(perEntry))
        {
            var ended = Array.ConvertAll(some, key => open[key]);
            await node.Shell.ProposeAsync(EntryHeader.LeaderName, new ChangeTroubles([], some)
            {
                Notices = NoticesOf(ended, isOver: true, labelled),
            });
        }

        // The engine keeps no more. A trouble without a place would be told at each look.
        var room = Limits.TroublesMax - open.Count + over.Length;
        news.RemoveAll(trouble => !open.ContainsKey(trouble.Key) && --room < 0);
        foreach (var some in news.Chunk(perEntry))
        {
            var begun = Array.FindAll(some, trouble => !open.ContainsKey(trouble.Key));
            await node.Shell.ProposeAsync(EntryHeader.LeaderName, new ChangeTroubles(some, [])
            {
                Notices = NoticesOf(begun, isOver: false, labelled),
            });
        }
    }

    /// <summary>
    /// The troubles of the nodes, without a namespace. Each node knows its own. They are here to be told, too.
    /// </summary>
    private IEnumerable<FoundTrouble> OfNodes() =>
    [
        .. node.Peers.Away().Except(node.Peers.Empty()).Select(static name =>
            Of(NodeTroubles.MemberAway, name, $"{name} does not answer.")),
        .. node.Troubles.All.Where(static own => own.Name != NodeTroubles.MemberAway)
            .Select(own => Of(
                own.Name, OfGroup.Contains(own.Name) && own.Object == node.Settings.Name ? "" : own.Object, own.Text)),

        // The last report of a member that is away still counts: its trouble is not over.
        .. node.Peers.Others.SelectMany(static link => link.Report?.Troubles ?? [])
            .Where(static told => !OfGroup.Contains(told.Name))
            .Select(static told => Of(told.Name, told.Object, told.Text)),
    ];

    /// <summary>
    /// The open troubles of members that are away and have not reported to this leader yet. They are not over.
    /// </summary>
    private IEnumerable<FoundTrouble> OfLostNodes(IEnumerable<TroubleKey> open)
    {
        var lost = node.Peers.Others.Where(static link => link.Report is null).Select(static link => link.Member.Name)
            .ToHashSet();
        return open.Where(key => key.Namespace.Length == 0 && !OfGroup.Contains(key.Name) && lost.Contains(key.Object))
            .Select(static key => new FoundTrouble(key, 0) { IsHidden = true });
    }

    private static FoundTrouble Of(string name, string what, string text) =>
        new(new TroubleKey("", name, what), 0) { Explain = () => Task.FromResult(new Cause(text)) };

    /// <summary>One message for each target that wants to know. Troubles that are known need none.</summary>
    private NewNotice[] NoticesOf(
        Trouble[] troubles, bool isOver, HashSet<(string Target, TroubleKey Trouble)>? labelled)
    {
        var epochUnixMs = node.Host.Read(static engine => engine.EpochUnixMs);
        var (targets, now) = (_targets.All, Times.ToTimestamp(epochUnixMs, node.Shell.NowMs));
        var text = new TroubleText(new RelativeTimes(epochUnixMs, node.Shell.NowMs));
        return
        [
            .. from trouble in troubles where !trouble.IsQuiet
               let message = text.Of(trouble)
               from target in targets
               where MessageTargets.Wants(target, message, labelled?.Contains((target.Name, trouble.Key)) ?? true)
               select new NewNotice(
                   target.Name, new V1.TroubleNotice { Trouble = message, IsOver = isOver, At = now }.ToByteArray()),
        ];
    }

    // A new leader finds some troubles only after a while: for a stuck queue, no job must have ended for ten minutes.
    private TimeSpan PatienceFor(TroubleKey key, Sight sight) =>
        _closed.ContainsKey(key) || sight.LastAt == sight.FirstAt ? ClosesAfterReturn : ClosesAfter;

    private static Trouble Describe(FoundTrouble found, Cause cause, long firstSeenMs)
    {
        var text = cause.Text ?? "";
        return new Trouble(found.Key, found.SinceMs > 0 ? found.SinceMs : firstSeenMs, found.Count)
        {
            Cause = ErrorKind.Cut(text, Limits.CauseCharsMax),
            UntilMs = cause.UntilMs,
        };
    }

    /// <summary>When a cause was seen first and last, by the node's clock.</summary>
    /// <param name="FirstAt">When the first look found it.</param>
    /// <param name="SinceMs">The same on the group's clock.</param>
    private readonly record struct Sight(long FirstAt, long SinceMs)
    {
        public long LastAt { get; init; }

        /// <summary>When the trouble was last written into the log.</summary>
        public long ToldAt { get; init; } = FirstAt;

        /// <summary>True if reading the cause has failed. It is retried in each round.</summary>
        public bool LacksCause { get; init; }
    }
}

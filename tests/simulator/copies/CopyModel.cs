using Sched.Server.Membership;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Simulator.Clock;
using Sched.V1;

namespace Sched.Tests.Simulator.Copies;

/// <summary>
/// Models a member whose data directory was copied several times. Processes with the same node ID start and stop at
/// different addresses, and ask the other members to admit them. Messages are delivered one per step, in random order.
/// At most one process may be active, because they would all vote as the same member.
/// </summary>
internal sealed class CopyModel
{
    private const string NodeId = "x";
    private const int CalmSteps = 2_000;

    private readonly SeededRandom _random;
    private readonly DisabledRule _disabledRule;
    private readonly Other[] _others;
    private readonly Copy[] _copies;

    public CopyModel(ulong seed, DisabledRule disabledRule)
    {
        (_random, _disabledRule) = (new SeededRandom(seed, "copies"), disabledRule);
        _others = [.. Enumerable.Range(0, 1 + _random.Below(4)).Select(static _ => new Other())];
        _copies = [.. Enumerable.Range(0, 2 + _random.Below(2)).Select(static place => new Copy(place))];
    }

    /// <summary>The number of times a process had to wait for another process with the same node ID.</summary>
    public int Waits { get; private set; }

    /// <summary>Runs the model. Throws if a property is violated.</summary>
    public void Run()
    {
        for (var steps = _random.Between(20, 300); steps > 0; steps--)
        {
            var copy = _copies[_random.Below(_copies.Length)];
            if (!copy.IsUp)
            {
                copy.Start($"{_random.Below(1_000_000):D6}");
            }
            else if (_random.Happens(1, 12))
            {
                End(copy);
            }
            else
            {
                GoOn(copy);
            }
        }

        for (var steps = CalmSteps; steps > 0; steps--)
        {
            GoOn(_copies[_random.Below(_copies.Length)]);
        }

        Rule.Hold(
            "go on", !_copies.Any(static copy => copy.IsUp) || _copies.Any(static copy => copy.TakesPart),
            $"Processes of the member are running, and none takes part.");
    }

    private static void End(Copy copy)
    {
        copy.IsUp = false;
        foreach (var ask in copy.Asks.Where(static ask => ask.IsUnderWay))
        {
            ask.Of.IsBusy = false;
        }
    }

    private void GoOn(Copy copy)
    {
        if (!copy.IsUp || copy.TakesPart)
        {
            return;
        }

        if (copy.Asks.Count == 0)
        {
            copy.IsRejected = false;
            copy.Asks.AddRange(_others.Select(static other => new Ask(other)));
        }

        Answer(copy, copy.Asks[_random.Below(copy.Asks.Count)]);
        if (copy.Asks.Count > 0)
        {
            return;
        }

        copy.TakesPart = !copy.IsRejected;
        copy.IsWaiting = copy.IsRejected;
        Waits += copy.IsRejected ? 1 : 0;
        Rule.Hold(
            "vote", _copies.Count(static each => each is { IsUp: true, TakesPart: true }) <= 1,
            $"Two processes with the same node id take part.");
    }

    // Handles an admission request like DuplicateNodeDetector: before deciding, the member probes the last known
    // address for this node ID.
    private void Answer(Copy copy, Ask ask)
    {
        var other = ask.Of;
        if (!ask.IsUnderWay && other.IsBusy && _disabledRule != DisabledRule.OneAtATime)
        {
            return;
        }

        if (other.Process == copy.Process)
        {
            copy.Asks.Remove(ask);
        }
        else if (!ask.IsUnderWay)
        {
            (other.IsBusy, ask.IsUnderWay, ask.Known) = (true, true, Identify(other.Place));
        }
        else
        {
            var isKept = DuplicateNodeDetector.HasKnownProcessPriority(ask.Known, NodeId, copy.Process);
            copy.IsRejected |= isKept;
            if (!isKept)
            {
                other.Process = copy.Process;
                other.Place = _disabledRule == DisabledRule.NewPlace ? other.Place : copy.Place;
            }

            other.IsBusy = false;
            copy.Asks.Remove(ask);
        }
    }

    private NodeIdentity? Identify(int place) => _copies.FirstOrDefault(it => it.IsUp && it.Place == place) is { } copy
        ? new NodeIdentity
        {
            NodeId = NodeId,
            Process = copy.Process,
            IsWaiting = copy.IsWaiting && _disabledRule != DisabledRule.SmallerFirst,
        }
        : null;

    private sealed class Other
    {
        public int Place { get; set; }

        public string Process { get; set; } = "";

        public bool IsBusy { get; set; }
    }

    private sealed class Ask(Other other)
    {
        public Other Of => other;

        public bool IsUnderWay { get; set; }

        public NodeIdentity? Known { get; set; }
    }

    private sealed class Copy(int place)
    {
        public int Place => place;

        public string Process { get; private set; } = "";

        public bool IsUp { get; set; }

        public bool IsWaiting { get; set; }

        public bool IsRejected { get; set; }

        public bool TakesPart { get; set; }

        public List<Ask> Asks { get; } = [];

        public void Start(string process)
        {
            (Process, IsUp, IsWaiting, TakesPart) = (process, true, false, false);
            Asks.Clear();
        }
    }
}

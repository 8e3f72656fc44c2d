using Microsoft.Extensions.Time.Testing;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Raft;

public sealed class AdaptiveElectionTimeoutTests : IDisposable
{
    // Duration of an election with the timeouts below, including the wait before voting.
    private static readonly TimeSpan Election = TimeSpan.FromMilliseconds(800);

    private readonly FakeTimeProvider _time = new();
    private readonly List<int> _used = [];
    private readonly AdaptiveElectionTimeout _pace;
    private bool _isLed;
    private bool _isMajorityThere = true;

    public AdaptiveElectionTimeoutTests()
    {
        var options = new RaftOptions
        {
            DataDirectory = "",
            Self = new("n1", "1", new(0, 0), new(0, 0)),
            Applier = null!,
            CheckpointSource = null!,
            ElectionTimeoutLowerMs = 300,
            ElectionTimeoutUpperMs = 500,
            TimeProvider = _time,
        };
        _pace = new AdaptiveElectionTimeout(options, () => _isLed, () => _isMajorityThere, _used.Add);
    }

    [Fact]
    public void After_three_elections_without_a_leader_the_timeouts_double()
    {
        _time.Advance(Election);
        _time.Advance(Election);
        Assert.Empty(_used);

        _time.Advance(Election);
        Assert.Equal([2], _used);
    }

    [Fact]
    public void Timeouts_grow_to_at_most_five_seconds()
    {
        Pass(TimeSpan.FromMinutes(1));
        Assert.Equal([2, 4, 8], _used);
    }

    [Fact]
    public void Timeouts_shrink_step_by_step_under_a_stable_leader()
    {
        Pass(TimeSpan.FromMinutes(1));
        SetLed(true);
        Pass(TimeSpan.FromSeconds(4));
        Assert.Equal([2, 4, 8], _used);

        Pass(TimeSpan.FromMinutes(2));
        Assert.Equal([2, 4, 8, 4, 2, 1], _used);
    }

    [Fact]
    public void Timeouts_do_not_shrink_under_short_leaderships()
    {
        Pass(TimeSpan.FromMinutes(1));
        for (var i = 0; i < 10; i++)
        {
            SetLed(true);
            Pass(TimeSpan.FromSeconds(4));
            SetLed(false);
            _time.Advance(Election);
        }

        Assert.Equal([2, 4, 8], _used);
    }

    [Fact]
    public void An_isolated_node_keeps_its_timeouts()
    {
        _isMajorityThere = false;
        Pass(TimeSpan.FromMinutes(1));
        Assert.Empty(_used);
    }

    public void Dispose() => _pace.Dispose();

    private void SetLed(bool isLed)
    {
        _isLed = isLed;
        _pace.OnLeaderChanged();
    }

    // Advances in small steps, so that a timer started by another timer's callback gets the right start time.
    private void Pass(TimeSpan time)
    {
        for (var passed = TimeSpan.Zero; passed < time; passed += Election / 8)
        {
            _time.Advance(Election / 8);
        }
    }
}

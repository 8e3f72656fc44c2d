using Sched.Engine;
using Sched.Leader;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class ControlBacklogTests
{
    private const int MaxCommands = 12;
    private const int ItemsPerEntry = 8;

    private readonly ControlBacklog _backlog = new(new LeaderOptions
    {
        MaxQueuedControlCommands = MaxCommands,
        MaxQueuedControlBytes = 1 << 20,
        ControlItemsPerEntry = ItemsPerEntry,
    });

    private ulong _lastId;

    [Fact]
    public void Owners_take_turns_of_a_quarter_of_an_entry()
    {
        Add("a", 1, 1, 1, 1, 1, 1);
        Add("b", 1, 1, 1);

        Assert.Equal("aabbaaba", Fill());
        Assert.Equal("a", Fill());
    }

    [Fact]
    public void An_owner_whose_command_did_not_fit_goes_first_in_the_next_entry()
    {
        Add("a", 2, 2);
        Add("b", ItemsPerEntry);

        Assert.Equal(["a", "b", "a"], [Fill(), Fill(), Fill()]);
    }

    [Fact]
    public void A_full_backlog_still_gives_another_owner_its_share()
    {
        Assert.Equal(MaxCommands, AddUntilFull("a", jobs: 1));
        Assert.Equal(MaxCommands / 2, AddUntilFull("b", jobs: 1));
    }

    [Fact]
    public void Large_changes_fill_only_their_owners_share_and_never_reject_an_ack()
    {
        Assert.Equal(5, AddUntilFull("a", jobs: 1_000));
        Assert.Equal(3, AddUntilFull("b", jobs: 1_000));

        var ack = new AckRuns(1, FencingToken.None, 0, default, []);
        _backlog.Add(new Proposal(++_lastId, "test", ack) { Owner = "a" });
        Assert.Equal(9, _backlog.Count);
    }

    private string Fill()
    {
        var entry = new PendingEntry(1, 0, new EntryWriter());
        entry.Writer.Begin(1, 0, 0);
        _backlog.FillEntry(entry);
        return string.Concat(entry.Proposals.Select(static proposal => proposal.Owner));
    }

    private int AddUntilFull(string owner, int jobs)
    {
        for (var count = 0; ; count++)
        {
            try
            {
                Add(owner, jobs);
            }
            catch (OverloadedException)
            {
                return count;
            }
        }
    }

    private void Add(string owner, params int[] jobCounts)
    {
        foreach (var count in jobCounts)
        {
            var cancel = new CancelJobs(owner, [.. Enumerable.Repeat(new JobRef("j"u8.ToArray()), count)], false);
            _backlog.Add(new Proposal(++_lastId, "test", cancel) { Owner = owner });
        }
    }
}

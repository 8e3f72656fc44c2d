using Sched.Engine;
using Sched.Leader;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class SubmitBacklogTests
{
    private const int MaxJobs = 100;

    private readonly SubmitBacklog _lane = new(new LeaderOptions { MaxQueuedSubmitJobs = MaxJobs, JobsPerEntry = 8 });
    private ulong _ids;

    [Fact]
    public void One_namespace_can_use_the_whole_capacity()
    {
        Assert.Equal(MaxJobs, AddUntilFull("busy"));
        Assert.Equal(MaxJobs, _lane.Count());
    }

    [Fact]
    public void A_second_namespace_gets_its_share_of_a_full_capacity()
    {
        AddUntilFull("busy");

        Assert.Equal(MaxJobs / 2, AddUntilFull("late"));
        Assert.Equal(MaxJobs / 3, AddUntilFull("later"));
        Assert.Throws<OverloadedException>(() => Add("busy", 1));
    }

    [Fact]
    public void Capacity_is_freed_when_waiting_requests_are_proposed()
    {
        AddUntilFull("busy");
        Assert.Equal(8, Fill().Count);

        Assert.Equal(8, AddUntilFull("busy"));
    }

    [Fact]
    public void A_large_request_counts_all_its_jobs_and_is_proposed_alone()
    {
        Add("busy", MaxJobs);

        Assert.Throws<OverloadedException>(() => Add("busy", 1));
        Assert.Single(Fill());
        Assert.Empty(_lane);
        Add("busy", 1);
    }

    [Fact]
    public void Each_turn_takes_a_quarter_of_an_entry()
    {
        Add("a", 1, 1, 1, 1, 1, 1, 1, 1, 1);
        Add("b", 1);
        Add("c", 1, 1, 1);

        Assert.Equal(["a", "a", "b", "c", "c", "a", "a", "c"], Fill());
        Assert.Equal(["a", "a", "a", "a", "a"], Fill());
    }

    [Theory]
    [InlineData(null, 4)]
    [InlineData("late", 4)]
    [InlineData("busy", 5)]
    public void A_turn_ends_with_a_request_that_does_not_fit(string? carriedOverNamespace, int stillQueued)
    {
        // Each request of "busy" is small, but has more than half of an entry's wait targets.
        WaitTarget[] targets = [.. Enumerable.Range(1, 100).Select(static seq => new WaitTarget(seq, IsBatch: false))];
        var job = new NewJob { Id = new byte[] { 1 } };
        var dependent = job with
        {
            Spec = new JobSpec { After = new byte[] { 1 } },
            Dependencies = new(targets, WaitKind.WaitOnFailure),
        };
        var busy = new SubmitJobs("busy", ["default"], [.. Enumerable.Repeat(dependent, 21)]);
        var lane = new SubmitBacklog(new LeaderOptions());
        foreach (var submit in Enumerable.Repeat(busy, 5).Append(new SubmitJobs("late", ["default"], [job])))
        {
            lane.Add(new Proposal(++_ids, "test", submit));
        }

        Proposal[] carriedOver = carriedOverNamespace is null
            ? []
            : [new Proposal(++_ids, "test", new SubmitJobs(carriedOverNamespace, ["default"], [job]))];
        Assert.Equal(["busy"], Fill(lane, carriedOver));
        Assert.Equal(stillQueued, lane.Count());
        Assert.Equal(["late", "busy"], Fill(lane, carriedOver));
    }

    [Fact]
    public void Cleared_requests_use_no_capacity()
    {
        AddUntilFull("busy");
        _lane.Clear();

        Assert.Equal(MaxJobs, AddUntilFull("busy"));
    }

    [Fact]
    public void A_block_weighs_as_much_as_its_jobs()
    {
        const int Jobs = 64;
        var common = new byte[1_000];
        var block = new SubmitBlock("busy", "default", new JobBlock
        {
            UuidHighBits = 0,
            FirstUuidLowBits = 0,
            DueMs = 0,
            SharedSpec = new JobSpec { Body = common, Key = common, OnSuccess = common, OnDead = common },
            ContentHashes = new byte[Jobs * JobBlock.BytesPerHash],
            Lengths = new byte[Jobs * JobBlock.BytesPerLength],
            BodySuffixes = default,
        });

        var singly = new Proposal(1, "test", block.Split()).EstimatedBytes;
        Assert.InRange(new Proposal(2, "test", block).EstimatedBytes, Jobs * 4 * common.Length, singly);
    }

    private List<string> Fill() => Fill(_lane);

    private static List<string> Fill(SubmitBacklog lane, params Proposal[] carriedOver)
    {
        var entry = new PendingEntry(1, 0, new EntryWriter());
        entry.Writer.Begin(1, 0, 0);
        lane.FillEntry(entry, carriedOver);
        return [.. entry.SubmitJobsCommands.Select(static submit => submit.Namespace)];
    }

    private int AddUntilFull(string space)
    {
        for (var count = 0; ; count++)
        {
            try
            {
                Add(space, 1);
            }
            catch (OverloadedException)
            {
                return count;
            }
        }
    }

    private void Add(string space, params int[] jobs)
    {
        foreach (var count in jobs)
        {
            var specs = Enumerable.Range(0, count).Select(static _ => new NewJob { Id = new byte[] { 1 } }).ToArray();
            _lane.Add(new Proposal(++_ids, "test", new SubmitJobs(space, ["default"], specs)));
        }
    }
}

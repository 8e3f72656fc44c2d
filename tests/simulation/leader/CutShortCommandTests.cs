using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>The leader proposes the rest of a command that is cut short, and its caller gets one result.</summary>
public sealed class CutShortCommandTests : IDisposable
{
    private const string Namespace = "default";
    private const int Count = 2 * JobBlock.JobsPerPart;

    private static readonly long[] Seqs = [.. Enumerable.Range(1, Count).Select(static seq => (long)seq)];

    private static readonly JobBlock Block = new()
    {
        UuidHighBits = 0x0197f1b2_3c4d_75b1,
        FirstUuidLowBits = 0x8000_0000_0000_0000,
        DueMs = 0,
        SharedSpec = default,
        BodySuffixes = default,
        ContentHashes = new byte[Count * sizeof(ulong)],
        Lengths = new byte[Count * sizeof(ushort)],
    };

    private static readonly JobRef[] Ids = [.. Enumerable.Range(0, Count).Select(i => new JobRef(Block.GetJob(i).Id))];

    private readonly FaultFreeLeader _leader = new(
        level: FeatureLevels.MaxSupported,
        nextBulkStep: static view =>
            Task.FromResult(new BulkStep(view.Number, view.AppliedStepCount + 1, Seqs, default)));

    private readonly List<AppliedEntry> _entries = [];

    public CutShortCommandTests()
    {
        var spec = new JobSpec { Body = new byte[64 * 1024] };
        NewJob[] jobs = [.. Enumerable.Range(0, Count).Select(i => Block.GetJob(i) with { Spec = spec })];
        jobs[^1] = jobs[^1] with
        {
            Spec = spec with { Unique = new("key"u8.ToArray(), UniqueScope.WhileActive, UniqueConflict.Reject) },
        };
        Propose(new SubmitJobs(Namespace, ["q"], jobs));
        _leader.Applied += _entries.Add;
    }

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void Every_job_of_a_cancel_gets_its_result_in_order()
    {
        var result = Propose(new CancelJobs(Namespace, Ids, Force: false))[0];

        Assert.Equal(3, _entries.Count(static entry => entry.Results.Any(static each => each.IsCutShort)));
        Assert.False(result.IsCutShort);
        Assert.Equal(Seqs, result.Items.Select(static item => item.RunSeq));
        Assert.All(result.Items, static item => Assert.Equal(RunState.Cancelled, item.State));
    }

    [Fact]
    public void Every_job_of_a_repeated_block_gets_its_result_in_order()
    {
        var result = Propose(new SubmitBlock(Namespace, "q", Block))[0];

        Assert.Contains(_entries, static entry => entry.Results.Any(static each => each.IsCutShort));
        Assert.Equal(Seqs, result.Items.Select(static item => item.RunSeq));
    }

    [Fact]
    public void A_command_that_got_none_of_the_budget_goes_first_in_the_next_entry()
    {
        var results = Propose(
            new CancelJobs(Namespace, Ids[..^1], Force: false), new CancelByKey(Namespace, "key"u8.ToArray()));

        Assert.Equal(Count, Assert.Single(results[1].Items).RunSeq);
        Assert.Equal(2, _entries.Count(static entry => entry.Entry.Commands.Any(static each => each is CancelByKey)));
    }

    [Fact]
    public void A_flood_of_repeated_submits_does_not_starve_another_owners_read()
    {
        const int Floods = 20;
        var floods = 0;
        _leader.Run(async () =>
        {
            var flooding = Task.WhenAll(Enumerable.Range(0, Floods).Select(async _ =>
            {
                await _leader.Runtime.ProposeAsync("test", new SubmitBlock(Namespace, "q", Block), "noisy");
                floods++;
            }));
            await _leader.Runtime.ProposeAsync("test", new AdvanceTime(0));
            var first = _entries.Count;
            await _leader.Runtime.ProposeAsync("test", new CancelByKey(Namespace, "key"u8.ToArray()), "quiet");

            Assert.InRange(_entries.Count - first, 1, 3 * new LeaderOptions().MaxEntriesInFlight);
            Assert.InRange(floods, 0, Floods / 2);
            await flooding;
        });
    }

    [Fact]
    public void Each_item_names_the_entry_that_applied_it()
    {
        AppliedCommand? applied = null;
        var cancel = new CancelJobs(Namespace, Ids, Force: false);
        _leader.Run(async () => applied = await _leader.Runtime.ProposeAsync("test", cancel));

        long[] expected =
        [
            .. from entry in _entries
               from pair in entry.Entry.Commands.Zip(entry.Results)
               where pair.First is CancelJobs
               from item in pair.Second.Items
               select entry.Index,
        ];
        Assert.Equal(expected, Enumerable.Range(0, Count).Select(applied!.FindLogIndexOfItem));
    }

    [Fact]
    public void A_bulk_operation_changes_every_job_once()
    {
        Propose(new StartBulkOperation(
            Namespace, "all", new BulkAction(BulkKind.Cancel), new BulkScope("", 0, false), default));
        _leader.Rest(TimeSpan.FromSeconds(1));

        long[] changed =
        [
            .. from entry in _entries
               from pair in entry.Entry.Commands.Zip(entry.Results)
               where pair.First is BulkStep
               select pair.Second.ReturnValue,
        ];

        // Four steps mark the jobs, and four sweep them.
        Assert.Equal((8, Count), (changed.Length, changed.Sum()));
        Assert.Empty(_leader.Read(static engine => engine.BulkOperations.ListRunning()));
    }

    private Result[] Propose(params Command[] commands)
    {
        Result[] results = [];
        _leader.Run(async () => results = Array.ConvertAll(
            await Task.WhenAll(commands.Select(command => _leader.Runtime.ProposeAsync("test", command))),
            static applied => applied.Result));
        return results;
    }
}

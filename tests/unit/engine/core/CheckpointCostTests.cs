using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Checkpoint size depends only on live data, and taking a checkpoint barely delays applying log entries.
/// </summary>
public sealed class CheckpointCostTests : IDisposable
{
    // The largest number of leases in a session.
    private const int Jobs = Limits.MaxLeasesPerSession;

    private readonly JobEngine _engine = new(new InMemoryJobStore());
    private readonly Effects _effects = new();

    public CheckpointCostTests()
    {
        Apply(ModelCheckedEngine.Genesis);
        Apply(new OpenSession(new SessionId(1, 1), "default", ["q"], 15_000, "worker"));
    }

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void Deleted_jobs_use_no_space_in_a_checkpoint()
    {
        Submit(1);
        Finish();
        var before = Length();

        Submit(Jobs);
        Finish();

        // Allow for the latest outcomes, which do not fill a whole page yet.
        Assert.InRange(Length() - before, 0, OutcomePage.OutcomesPerPage * 16);
    }

    [Fact]
    public void Entries_do_not_wait_until_each_key_is_copied()
    {
        Submit(1);
        var few = AllocatedByCut();
        Submit(Jobs);

        // Taking a snapshot must allocate only a few bytes per key, because it references pages of 1,000 keys. Copying
        // the keys would take 50 bytes each.
        Assert.InRange(AllocatedByCut() - few, 0, 8 * Jobs);
    }

    [Fact]
    public void Listing_failed_jobs_during_a_checkpoint_copies_no_pages()
    {
        Submit(3);
        Finish(AckType.Retry);
        var (failing, failed) = (new List<(long, uint, long)>(), new List<FailedRunCursor>());
        var snapshot = _engine.TakeSnapshot();

        _engine.Runs.ListRepeatedlyFailing(1, 10, failing);
        _engine.Runs.ListFailed(default, isOldestFirst: true, 10, 10, static (_, _) => true, failed);

        Assert.Equal((3, 3, 0), (failing.Count, failed.Count, snapshot.CopyOnWriteBytes));
        _engine.ReleaseSnapshot();
    }

    private long AllocatedByCut()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        _engine.TakeSnapshot();
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        _engine.ReleaseSnapshot();
        return allocated;
    }

    private long Length()
    {
        var cut = _engine.TakeSnapshot();
        var length = EngineSnapshot.Sections.Sum(cut.GetSectionLength);
        _engine.ReleaseSnapshot();
        return length;
    }

    private void Submit(int count)
    {
        foreach (var keys in Enumerable.Range(1, count).Chunk(Limits.MaxJobsPerSubmit))
        {
            var jobs =
                keys.Select(static key => new NewJob { Spec = new JobSpec { Key = BitConverter.GetBytes(key) } });
            Apply(new SubmitJobs("default", ["q"], [.. jobs]));
        }
    }

    // All jobs are leased before the first one finishes.
    private void Finish(AckType ack = AckType.Success)
    {
        var leased = new List<AckItem>();
        while (Apply(new GrantLeases(1, Jobs, Jobs, 1 << 30)).ReturnValue > 0)
        {
            leased.AddRange(_effects.GrantedLeases.SelectMany(block => block.Runs.Select((run, i) =>
                new AckItem(run.Seq, block.FirstToken.Plus(i), ack, default))));
        }

        foreach (var items in leased.Chunk(Limits.MaxJobsPerSubmit))
        {
            Apply(new AckRuns(1, default, 0, default, items));
        }
    }

    private Result Apply(Command command)
    {
        var results = new Result[1];
        _engine.Apply(new EntryHeader(_engine.LastAppliedIndex + 1, 1, 1, 1), [command], results, _effects);
        return results[0];
    }
}

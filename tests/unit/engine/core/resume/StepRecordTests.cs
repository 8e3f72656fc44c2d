using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Steps and large results are records in the store, and the engine keeps only their sizes.</summary>
public sealed class StepRecordTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    private long UsedBytes => _cluster.Engine.Namespaces.Find("default")!.UsedQuotaBytes;

    private NamespaceAccount Account => _cluster.Engine.Namespaces.ListAccounts()[0];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_step_replaces_only_the_last_record_and_only_if_that_has_its_name()
    {
        var lease = Start();

        _cluster.SaveStep(lease, 1, "a", "1", StepStatus.Started);
        _cluster.SaveStep(lease, 2, "a", "22");
        _cluster.SaveStep(lease, 3, "b", "333", StepStatus.Started);
        _cluster.SaveStep(lease, 4, "a", "4444");
        _cluster.Restart();

        Assert.Equal(["a Finished 22", "b Started 333", "a Finished 4444"], _cluster.ListSteps(1));
        Assert.Equal(9, _cluster.Engine.SavedStates.Find(1)!.Journal!.StepBytes);
    }

    [Fact]
    public void Values_count_toward_the_quota_and_the_disk_but_not_toward_memory()
    {
        var lease = Start();
        _cluster.Apply(new PutNamespace("default", null) { Limits = new NamespaceLimits(PayloadBytes: 100) });
        var before = Account;

        Assert.Equal(ResultCode.Done, _cluster.SaveStep(lease, 1, "a", new string('x', 200_000)).Code);

        Assert.InRange(UsedBytes, 200_000, 205_000);
        Assert.InRange(Account.DiskBytes - before.DiskBytes, 200_000, 205_000);
        Assert.InRange(Account.MemoryBytes - before.MemoryBytes, 1, 1_000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Values_become_obsolete_when_the_job_succeeds_or_starts_over(bool succeeds)
    {
        var lease = Start();
        _cluster.SaveStep(lease, 1, "a", new string('x', 200_000));
        var key = _cluster.Engine.SavedStates.Find(1)!.GetKey(ValueKind.Step, 0);

        _cluster.AckLease(lease, succeeds ? AckType.Success : AckType.Fail);
        Assert.Equal(!succeeds, _cluster.Engine.SavedStates.MustKeep(key));
        _cluster.Apply(new RequeueJobs("default", KeyedEngine.Ids(1), false) { StartsOver = true });

        Assert.False(_cluster.Engine.SavedStates.MustKeep(key));
        Assert.InRange(UsedBytes, 0, 100);
        Assert.InRange(Account.DiskBytes, 200_000, 205_000);
    }

    [Fact]
    public void A_step_that_does_not_fit_leaves_the_earlier_steps_as_they_were()
    {
        var (lease, value) = (Start(), new string('x', Limits.MaxValueBytes));
        Assert.All(
            Enumerable.Range(1, 16),
            i => Assert.Equal(ResultCode.Done, _cluster.SaveStep(lease, i, $"{i}", value).Code));

        Assert.Equal(ResultCode.StepsTooLarge, _cluster.SaveStep(lease, 17, "last", "1").Code);
        Assert.Equal(16, _cluster.ListSteps(1).Length);
    }

    [Fact]
    public void A_job_with_step_records_blocks_no_job_that_an_older_worker_can_continue()
    {
        _cluster.Submit("", "");
        var leases = _cluster.LeaseResumable(2);
        _cluster.SaveStep(leases[0], 1, "a", "1");
        _cluster.SaveText(leases[1]);
        _cluster.ReleaseStarted(leases[1]);
        _cluster.ReleaseStarted(leases[0]);

        Assert.Empty(_cluster.LeaseSeqs());
        Assert.Equal([2], _cluster.LeaseResumable(2).Select(static lease => lease.Seq));
        Assert.Equal([1], _cluster.LeaseWithSteps().Select(static lease => lease.Seq));
    }

    [Fact]
    public void Raw_state_moves_from_memory_to_the_store_at_its_first_save_after_the_upgrade()
    {
        using var cluster = new KeyedEngine(FeatureLevels.Version1);
        cluster.Submit("");
        var lease = cluster.LeaseResumable()[0];
        cluster.SaveText(lease, 1, "old");
        cluster.RaiseFeatureLevel();

        cluster.SaveStep(lease, 2, "a", "1");
        Assert.Equal(("old", null), (cluster.FindSavedText(1), cluster.Engine.SavedStates.Find(1)!.StateKey));

        cluster.SaveText(lease, 3, "new");
        Assert.Equal(("new", 0), (cluster.FindSavedText(1), cluster.Engine.SavedStates.Find(1)!.State.Length));
    }

    [Fact]
    public void No_number_of_saved_states_makes_a_first_save_wait()
    {
        _cluster.Submit("", "", "", "");
        var limits = ResumeLimits.Default with { SavedStates = 1 };

        Assert.All(_cluster.LeaseResumable(4), lease => Assert.Equal(
            ResultCode.Done, _cluster.Apply(new SaveState(lease, 1, default, "") { ResumeLimits = limits }).Code));
    }

    [Fact]
    public void A_deferred_run_uses_no_attempt_and_a_repeated_request_gets_the_same_answer()
    {
        var lease = Start();

        Assert.Equal(ResultCode.WaitsForCapacity, _cluster.Apply(new DeferRun(lease)).Code);
        Assert.Equal(ResultCode.WaitsForCapacity, _cluster.Apply(new DeferRun(lease)).Code);
        Assert.Equal(ResultCode.WaitsForCapacity, _cluster.SaveStep(lease, 1, "", "", StepStatus.None).Code);

        Assert.Empty(_cluster.LeaseWithSteps());
        _cluster.Advance(Limits.MinChildRetryMs);
        Assert.Single(_cluster.LeaseWithSteps());
        Assert.Equal(1, _cluster.Engine.Runs.FindStartedRun(1)!.Value.Attempts);
    }

    [Fact]
    public void A_large_result_has_its_own_record_and_its_outcome_stays_small()
    {
        var (lease, result) = (Start(), Encoding.UTF8.GetBytes(new string('x', 200_000)));

        _cluster.Apply(new AckRuns(1, default, 0, default, [new AckItem(1, lease.Token, AckType.Success, result)]));
        _cluster.Restart();

        Assert.Equal(Limits.MaxInlineResultBytes + 1, _cluster.ReadOutcome(1).ResultOrError.Length);
        Assert.Equal(result, _cluster.ReadValue(new ValueKey(1, ValueKind.Result)).Value.ToArray());
        Assert.Equal(result.Length, Account.LargeResultBytes);
    }

    private LeaseRef Start()
    {
        _cluster.Submit("");
        return _cluster.LeaseWithSteps()[0];
    }
}

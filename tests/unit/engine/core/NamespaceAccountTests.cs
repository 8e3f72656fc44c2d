using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A namespace's account covers a job for as long as the job's records are kept.</summary>
public sealed class NamespaceAccountTests : IDisposable
{
    private const int PayloadBytes = 1 << 16;
    private const long HourMs = RetentionPolicy.HourMs;

    private readonly KeyedEngine _cluster = new();

    private NamespaceAccount Account => Assert.Single(_cluster.Engine.Namespaces.ListAccounts());

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_success_is_charged_for_its_dropped_payload_briefly_and_for_its_record_until_it_expires()
    {
        _cluster.AckLease(StartLargeJob(), AckType.Success);
        Assert.InRange(Account.DiskBytes, PayloadBytes, 2 * PayloadBytes);

        _cluster.Advance(2 * HourMs);
        Assert.InRange(Account.DiskBytes, 1, 2_000);

        _cluster.Advance(23 * HourMs);
        Assert.Equal(new NamespaceAccount(Namespace, 0, 0, 0), Account);
    }

    [Fact]
    public void A_dead_job_is_charged_once_however_often_it_is_requeued()
    {
        var lease = StartLargeJob();
        _cluster.AckLease(lease, AckType.Fail);
        var first = Account;

        _cluster.RequeueJob(lease.Seq);
        _cluster.RunJobs(AckType.Fail, lease.Seq);

        Assert.InRange(first.DiskBytes, PayloadBytes, 2 * PayloadBytes);
        Assert.Equal(first, Account);
    }

    [Fact]
    public void A_row_without_its_state_counts_as_memory_until_its_job_has_finished()
    {
        var lease = _cluster.StartJob();

        _cluster.SaveText(lease, state: new string('x', 4_000));
        Assert.InRange(Account.MemoryBytes, 1, 1_000);

        _cluster.AckLease(lease, AckType.Success);
        Assert.Equal(0, Account.MemoryBytes);
    }

    private LeaseRef StartLargeJob() => _cluster.StartJob(JobWith(new JobSpec { Body = new byte[PayloadBytes - 100] }));
}

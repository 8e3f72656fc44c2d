using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Commands that need only a job's state do not read its payload. Every node holds an entry's records in memory, and
/// again after each restart, so one message that names thousands of large jobs could keep a cluster down.
/// </summary>
public sealed class PayloadReadTests : IDisposable
{
    private readonly NearLimitEngine _cluster = new();
    private readonly long _finished;

    public PayloadReadTests()
    {
        _cluster.Apply(new OpenSession(new SessionId(7, 7), "default", ["q"], 15_000, "worker"));
        _finished = _cluster.Submit(1, new NewJob()).Items[0].RunSeq;
        _cluster.Apply(new CancelJobs("default", [new JobRef(JobIds.FormatFromSeq(_finished))], Force: false));
    }

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(AckType.Success)]
    [InlineData(AckType.Retry)]
    public void An_ack_of_a_finished_job_reads_no_job_record(AckType type) => Assert.Equal(
        (ResultCode.LeaseLost, 0),
        Apply(new AckRuns(1, default, 0, default, [new AckItem(_finished, new FencingToken(9), type, default)])));

    [Fact]
    public void A_release_of_a_finished_job_reads_no_job_record() => Assert.Equal(
        (ResultCode.LeaseLost, 0), Apply(new ReleaseRuns(1, [new RunRef(_finished, new FencingToken(9))])));

    [Fact]
    public void A_dependent_of_a_finished_job_reads_no_job_record()
    {
        var dependent = new NewJob
        {
            Spec = new JobSpec { After = "a"u8.ToArray() },
            Dependencies = new Dependencies([new WaitTarget(_finished, IsBatch: false)], WaitKind.WaitOnFailure),
        };

        Assert.Equal((ResultCode.Done, 0), Apply(new SubmitJobs("default", ["q"], [dependent])));
    }

    [Fact]
    public void A_cancel_from_another_namespace_reads_no_job_record()
    {
        _cluster.Apply(new PutNamespace("other", CreateQueues: true));

        Assert.Equal(
            (ResultCode.JobNotFound, 0),
            Apply(new CancelJobs("other", [new JobRef(JobIds.FormatFromSeq(_finished))], Force: false)));
    }

    [Fact]
    public void A_repeated_submit_and_a_delete_of_a_finished_job_read_no_job_record()
    {
        var submit = new SubmitJobs("default", ["q"], [new NewJob { Id = "a"u8.ToArray() }]);
        JobRef[] ids = [new("a"u8.ToArray())];
        _cluster.Apply(submit, new CancelJobs("default", ids, Force: false));

        Assert.Equal((ResultCode.Duplicate, 0), Apply(submit));
        Assert.Equal((ResultCode.Done, 0), Apply(new DeleteJobs("default", ids)));
    }

    private (ResultCode Code, long JobReads) Apply(Command command)
    {
        var before = _cluster.Store.JobReads;
        return (_cluster.Apply(command).Items[0].Code, _cluster.Store.JobReads - before);
    }
}

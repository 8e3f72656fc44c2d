using Sched.Engine;
using Sched.Tests.Engine;
using Xunit;

namespace Sched.Tests.Store;

/// <summary>Tests that the real store keeps the records of a job that blocks an ordered key.</summary>
public sealed class BlockingJobTests
{
    private const long MonthMs = 30 * 24 * RetentionPolicy.HourMs;

    [Fact]
    public async Task A_blocking_job_survives_compaction_after_its_retention_and_can_be_requeued()
    {
        using var engine = new ModelCheckedEngine();
        using var reference = new MemoryReplica();
        await using var replica = new DiskReplica();
        Apply(0, "genesis; open w q; queue q ordering=block keep-failed=1");
        Apply(10, "submit q id=blocking key=k; grant 1; ack 1 1@1 fail");
        Apply(20, "requeue blocking; grant 1; ack 1 1@2 fail");
        Apply(30, "submit q id=plain; grant 1; ack 1 2@3 fail");
        Apply(MonthMs, "advance");
        for (var i = 0; i < 3; i++)
        {
            await replica.CheckpointAsync(withIndex: false);
            await replica.CompactAsync();
        }

        await replica.CheckpointAsync(withIndex: false);
        await replica.RestartAsync();

        var jobs = new JobRecord[2];
        replica.Reader.ReadJobs([1, 2], jobs);
        Assert.Equal((1L, 0L), (jobs[0].Seq, jobs[1].Seq));
        Assert.Equal(1, new RecordComparison(reference, replica.Reader).Run());
        Apply(MonthMs, "requeue blocking; grant 1");
        Assert.Equal(RunState.Leased, reference.Engine.Runs.Find(1)?.State);

        void Apply(long clockMs, string commands)
        {
            var entry = engine.NextEntry(
                clockMs, Array.ConvertAll(commands.Split(';'), text => ScenarioLanguage.Parse(text, engine)));
            engine.Apply(entry);
            Assert.Equal(reference.Apply(entry), replica.Apply(entry));
        }
    }
}

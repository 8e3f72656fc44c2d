using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>A queue without workers does not accumulate the tickets of jobs that were cancelled or moved.</summary>
public sealed class StaleTicketTests : IDisposable
{
    // The tickets for this many jobs would take 480 KB.
    private const int Rounds = 30_000;
    private const int MaxTicketBytes = 100_000;

    private readonly NearLimitEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("tenant")]
    public void Tickets_of_cancelled_ready_jobs_are_dropped(string key)
    {
        var job = new NewJob { Spec = new JobSpec { Key = Encoding.UTF8.GetBytes(key) } };
        var first = _cluster.Submit(2, job).Items;
        for (var i = 0; i < Rounds; i++)
        {
            Cancel(_cluster.Submit(1, job).Items);
        }

        Assert.InRange(_cluster.Engine.Memory.TicketBytesInUse, 0, MaxTicketBytes);
        Assert.Equal(first.Select(static result => result.RunSeq), GrantAll());
    }

    [Fact]
    public void Tickets_of_jobs_that_move_back_and_forth_are_dropped()
    {
        var jobs = _cluster.Submit(3).Items;
        for (var i = 0; i < Rounds; i++)
        {
            JobRef[] moved = [RefOf(jobs[1 + (i % 2)])];
            _cluster.Apply(new MoveJobs("default", moved, "other"), new MoveJobs("default", moved, "q"));
        }

        Assert.InRange(_cluster.Engine.Memory.TicketBytesInUse, 0, MaxTicketBytes);
        Assert.Equal(jobs.Select(static result => result.RunSeq), GrantAll().Order());
    }

    [Fact]
    public void Tickets_that_arrive_cancelled_at_a_full_minute_are_dropped()
    {
        const int Minutes = Rounds / 500;
        for (var minute = 1; minute <= Minutes; minute++)
        {
            Cancel(_cluster.Submit(500, new NewJob { DueMs = minute * 60_000 }).Items[1..]);
            _cluster.ClockMs = minute * 60_000;
            _cluster.Apply(new AdvanceTime(_cluster.ClockMs));
        }

        Assert.InRange(_cluster.Engine.Memory.TicketBytesInUse, 0, MaxTicketBytes);
        Assert.Equal(Minutes, GrantAll().Length);
    }

    private static JobRef RefOf(ItemResult job) => new(JobIds.FormatFromSeq(job.RunSeq));

    private void Cancel(ItemResult[] jobs) => _cluster.Apply(new CancelJobs("default", [.. jobs.Select(RefOf)], false));

    private long[] GrantAll()
    {
        _cluster.Grant();
        return [.. _cluster.Effects.GrantedLeases.SelectMany(static block => block.Runs).Select(static run => run.Seq)];
    }
}

using System.Buffers;
using System.Text;
using Sched.Engine;
using Sched.Server.Schedules;
using Sched.Tests.Simulation.Alerts;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Schedules;

/// <summary>The index for lists reads each revision once, and never omits a schedule.</summary>
public sealed class ScheduleIndexTests : IDisposable
{
    private readonly AlertingCluster _cluster = new(period: TimeSpan.FromHours(1));
    private readonly ScheduleIndex _index;
    private int _readCount;

    public ScheduleIndexTests()
    {
        var node = AlertingCluster.NewNode(_cluster.Leader, _cluster.Reader, ["n1"]).Replica;
        _index = new ScheduleIndex(node, "default");
        _cluster.Reader.ReadingJobs = seqs => _readCount += seqs.Length;
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Concurrent_requests_and_a_new_leader_read_only_the_new_revisions()
    {
        Put("old", [.. Enumerable.Range(0, 1_500)]);
        _cluster.Leader.Run(() => Task.WhenAll(_index.UpdateAsync(), _index.UpdateAsync()));
        _cluster.ChangeLeader();

        Put("new", 0, 1_024, 1_500);

        Assert.Equal([0, 1_024, 1_500], FindSlots("new"));
        Assert.Equal((1_498, 1_503), (FindSlots("old").Length, _readCount));
    }

    [Fact]
    public void A_failed_read_leaves_no_schedule_out()
    {
        Put("key", 0);
        _cluster.Reader.ReadingJobs = static _ => throw new IOException();
        _cluster.Leader.Run(async () => await Assert.ThrowsAsync<IOException>(_index.UpdateAsync));
        _cluster.Reader.ReadingJobs = null;

        Assert.Equal([0], FindSlots("key"));
    }

    [Fact]
    public void An_unreadable_schedule_matches_every_search_until_it_is_replaced()
    {
        var block = new ScheduleIndexBlock(firstSlot: 0);

        block.Set(3, null);
        Assert.Equal([3], block.FindSlots("a", []));
        block.Set(3, ("b", []));
        Assert.Empty(block.FindSlots("a", []));
    }

    private int[] FindSlots(string key)
    {
        _cluster.Leader.Run(_index.UpdateAsync);
        return [.. _index.FindSlots("", ScheduleIndex.GetTerms(Encoding.UTF8.GetBytes(key), []), fromSlot: 0)];
    }

    private void Put(string key, params int[] numbers)
    {
        var (body, bytes) = (new ArrayBufferWriter<byte>(), Encoding.UTF8.GetBytes(key));
        new JobBody("t", "", [], [], default).Write(body);
        var job = new NewJob
        {
            ContentHash = ContentHash.HashBytes(bytes),
            Spec = new JobSpec { Body = body.WrittenMemory, Key = bytes },
        };
        var put = new PutSchedules("default", ["q"], [.. numbers.Select(number => new ScheduleSpec
        {
            Name = Encoding.UTF8.GetBytes($"s{number}"),
            Job = job,
            IsPaused = true,
        })]);
        _cluster.Leader.Run(async () =>
            Assert.Equal(ResultCode.Done, (await _cluster.Leader.Runtime.ProposeAsync("test", put)).Result.Code));
    }
}

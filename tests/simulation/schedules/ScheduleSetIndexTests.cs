using System.Buffers;
using System.Text;
using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Schedules;
using Sched.Tests.Simulation.Alerts;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Schedules;

/// <summary>The index of schedule sets reads each revision once, and follows every change.</summary>
public sealed class ScheduleSetIndexTests : IDisposable
{
    private readonly AlertingCluster _cluster = new(period: TimeSpan.FromHours(1));
    private readonly List<long[]> _reads = [];
    private readonly ScheduleSetIndex _index;

    public ScheduleSetIndexTests()
    {
        _index = new ScheduleSetIndex(AlertingCluster.NewNode(_cluster.Leader, _cluster.Reader, ["n1"]).Replica);
        _cluster.Reader.ReadingJobs = _reads.Add;
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Concurrent_and_repeated_requests_read_each_schedule_once_and_few_at_a_time()
    {
        Put("other", [.. Enumerable.Range(0, 99).Select(static i => $"s{i}")]);
        Put("shop", "report");

        _cluster.Leader.Run(async () => Assert.All(
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => ListAsync("shop"))),
            static members => Assert.Equal("report", Assert.Single(members).Name)));
        Assert.Empty(ListNames("unknown"));

        Assert.Equal((100, 16), (_reads.Sum(static read => read.Length), _reads.Max(static read => read.Length)));
    }

    [Fact]
    public void Changes_under_another_leader_are_found_by_reading_only_the_new_revisions()
    {
        Put("shop", "kept", "moved", "released", "deleted");
        Put("", "adopted");
        Assert.Equal(["kept", "moved", "released", "deleted"], ListNames("shop"));
        _cluster.ChangeLeader();
        _reads.Clear();

        Put("other", "moved");
        Put("", "released");
        Put("shop", "adopted");
        Propose(new ChangeSchedules("default", ["deleted"u8.ToArray()], ScheduleChange.Delete));

        Assert.Equal(["kept", "adopted"], ListNames("shop"));
        Assert.Equal(["moved"], ListNames("other"));
        Assert.Equal(3, _reads.Sum(static read => read.Length));
    }

    [Fact]
    public void A_failed_read_leaves_no_schedule_out()
    {
        Put("shop", "report");
        _cluster.Reader.ReadingJobs = static _ => throw new IOException();
        _cluster.Leader.Run(async () => await Assert.ThrowsAsync<IOException>(() => ListAsync("shop")));
        _cluster.Reader.ReadingJobs = null;

        Assert.Equal(["report"], ListNames("shop"));
    }

    private Task<List<ScheduleSetMember>> ListAsync(string set) =>
        _index.ListMembersAsync("default", set, CancellationToken.None);

    private string[] ListNames(string set)
    {
        List<ScheduleSetMember> members = [];
        _cluster.Leader.Run(async () => { members = await ListAsync(set); });
        return [.. members.Select(static member => member.Name)];
    }

    private void Put(string set, params string[] names)
    {
        var definition = new V1.ScheduleSpec { Set = set }.ToByteArray();
        var body = new ArrayBufferWriter<byte>();
        new JobBody("t", "", [], [], default).Write(body);
        var job = new NewJob
        {
            ContentHash = ContentHash.HashBytes(definition),
            Spec = new JobSpec { Body = body.WrittenMemory },
        };
        Propose(new PutSchedules("default", ["q"], [.. names.Select(name => new ScheduleSpec
        {
            Name = Encoding.UTF8.GetBytes(name),
            Job = job,
            Definition = definition,
            IsPaused = true,
        })]));
    }

    private void Propose(Command command) => _cluster.Leader.Run(async () =>
        Assert.Equal(ResultCode.Done, (await _cluster.Leader.Runtime.ProposeAsync("test", command)).Result.Code));
}

using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A 90 KB request updates 65 MB of schedules. The cluster splits the update into small log entries.</summary>
[Collection(nameof(SerialCollection))]
public sealed class LargeChangeTests
{
    private const int Schedules = 1_000;

    // The number of 64 KB schedules that fit in one 4 MB request.
    private const int SchedulesPerPut = 60;

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task One_request_changes_the_priority_of_a_thousand_large_schedules()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var payload = ByteString.CopyFrom(new byte[64 << 10]);
        foreach (var names in Enumerable.Range(0, Schedules).Select(static i => $"large-{i}").Chunk(SchedulesPerPut))
        {
            AssertAllChanged(await leader.Api.PutManyAsync(names.Select(name => new PutSchedule
            {
                Schedule = new ScheduleSpec
                {
                    Name = name,
                    Times = new ScheduleTimes { Cron = { "0 3 1 1 *" } },
                    Job = new JobSpec { Type = "report", Payload = payload },
                },
            })));
        }

        AssertAllChanged(await leader.Api.PutManyAsync(Enumerable.Range(0, Schedules).Select(static i => new PutSchedule
        {
            Schedule = new ScheduleSpec { Name = $"large-{i}", Job = new JobSpec { Priority = 1 } },
            UpdateMask = FieldMask.FromString("job.priority"),
        })));

        Assert.Equal(leader, await cluster.LeaderAsync());
        Assert.All(cluster.Nodes, static node => Assert.False(node.Process.HasExited));
        var last = (await leader.Api.GetScheduleAsync($"large-{Schedules - 1}")).Spec.Job;
        Assert.Equal((1, payload), (last.Priority, last.Payload));
    }

    private static void AssertAllChanged(IEnumerable<ScheduleResult> results) =>
        Assert.All(results, static result => Assert.False(result.Changed.Unchanged));
}

using Google.Protobuf;
using Sched.Sdk;
using Sched.Tests.Simulator;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests the quotas of schedules through the API, on a simulated cluster.</summary>
public sealed class ScheduleQuotaTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_definitions_of_one_request_share_the_byte_quota(bool isDryRun) =>
        Simulator.World.Play(async script =>
        {
            await LimitAsync(script, new() { Bytes = 10_000 });

            var response = await ApiOf(script).PutSchedulesAsync(
                new() { Schedules = { NewPut("a"), NewPut("b") }, ValidateOnly = isDryRun });

            Assert.Equal([null, ErrorReasons.QuotaExceeded], response.Results.Select(static it => it.Error?.Reason));
        });

    [Fact]
    public void Runs_stop_above_twice_the_byte_quota_and_continue_when_it_is_raised() =>
        Simulator.World.Play(async script =>
        {
            await LimitAsync(script, new() { Bytes = 10_000, Submits = 1 });
            await ApiOf(script).PutSchedulesAsync(new() { Schedules = { NewPut("s") } });

            // The definition has about 6 KB, and each run counts as 8 KiB.
            await script.WaitAsync(TimeSpan.FromSeconds(10));
            var schedule = await script.Client.Schedules.GetAsync("s");
            Assert.Equal(2, schedule.Running.Count);
            Assert.Equal(OccurrenceOutcome.SkippedQuota, schedule.RecentRuns[0].Outcome);

            await LimitAsync(script, new() { Bytes = 1_000_000 });
            await script.WaitAsync(TimeSpan.FromSeconds(5));
            Assert.Equal(OccurrenceOutcome.Fired, (await script.Client.Schedules.GetAsync("s")).RecentRuns[0].Outcome);
        });

    private static V1.PutSchedule NewPut(string name) => new()
    {
        Schedule = new()
        {
            Name = name,
            Times = new() { Every = { "1s" } },
            Policy = new() { Overlap = V1.Overlap.AllowAll },
            Job = new() { Type = "t", Payload = ByteString.CopyFrom(new byte[6_000]) },
        },
    };

    private static V1.ScheduleService.ScheduleServiceClient ApiOf(ScriptContext script) => new(script.Client.Invoker);

    private static async Task LimitAsync(ScriptContext script, V1.NamespaceLimits limits) =>
        await new V1.QueueService.QueueServiceClient(script.Client.Invoker).PutNamespaceAsync(
            new() { Name = "default", Limits = limits });
}

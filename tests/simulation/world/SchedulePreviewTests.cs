using Sched.Sdk;
using Sched.Tests.Simulator;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>Tests that a preview rejects what a put of a new schedule rejects.</summary>
public sealed class SchedulePreviewTests
{
    [Fact]
    public void An_ambiguous_rule_is_rejected() => Simulator.World.Play(async script =>
    {
        V1.ScheduleTimes[] ambiguous =
        [
            new() { Cron = { "0 0 9 ? * 2" } }, new() { Cron = { "0 0 9 ? * 2\n" } },
            new() { Cron = { "0 15 10 ? * 6L" } }, new() { Rrule = { "FREQ=YEARLY;BYMONTHDAY=1" } },
        ];
        foreach (var times in ambiguous)
        {
            Assert.Equal(ErrorReasons.InvalidField, (await PutAsync(script, times))?.Reason);
            Assert.Equal(ErrorReasons.InvalidField, (await RejectPreviewAsync(script, times)).Reason);
        }
    });

    [Fact]
    public void A_first_run_after_the_last_due_time_is_rejected() => Simulator.World.Play(async script =>
    {
        var start = new Google.Protobuf.WellKnownTypes.Timestamp { Seconds = 3_786_912_000 };
        V1.ScheduleTimes[] tooLate =
        [
            new() { Cron = { "0 0 9 1 1 * 2090" } }, new() { At = { "2090-01-01T00:00:00Z" } },
            new() { Rrule = { "DTSTART:20900101T090000;FREQ=DAILY" } }, new() { Every = { "1h" }, Start = start },
            new() { FixedDelay = "1h", Start = start },
        ];
        foreach (var times in tooLate)
        {
            var error = await RejectPreviewAsync(script, times);
            Assert.Equal(ErrorReasons.NeverFires, error.Reason);
            Assert.Matches("2090-01-01 .* last due time is 20", error.Message);
            Assert.Equal(ErrorReasons.NeverFires, (await PutAsync(script, times))?.Reason);
        }

        Assert.Null(await PutAsync(script, new() { At = { "2050-01-01T00:00:00Z", "2090-01-01T00:00:00Z" } }));
    });

    [Fact]
    public void Only_a_preview_rejects_times_that_have_passed() => Simulator.World.Play(async script =>
    {
        var past = new V1.ScheduleTimes { At = { "2001-01-01T00:00:00Z" } };

        Assert.Equal(ErrorReasons.NeverFires, (await RejectPreviewAsync(script, past)).Reason);
        Assert.Null(await PutAsync(script, past));
        Assert.Empty((await ApiOf(script).PreviewScheduleAsync(new() { Times = new() { Manual = true } })).Next);
    });

    private static V1.ScheduleService.ScheduleServiceClient ApiOf(ScriptContext script) => new(script.Client.Invoker);

    private static Task<SchedException> RejectPreviewAsync(ScriptContext script, V1.ScheduleTimes times) =>
        Assert.ThrowsAnyAsync<SchedException>(
            () => ApiOf(script).PreviewScheduleAsync(new() { Times = times }).ResponseAsync);

    private static async Task<V1.ItemError?> PutAsync(ScriptContext script, V1.ScheduleTimes times)
    {
        var spec = new V1.ScheduleSpec { Name = "s", Times = times, Job = new() { Type = "t" } };
        return (await ApiOf(script).PutSchedulesAsync(new() { Schedules = { new V1.PutSchedule { Schedule = spec } } }))
            .Results[0].Error;
    }
}

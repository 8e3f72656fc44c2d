using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>schedule check</c>, and pause notes.</summary>
public sealed class ScheduleCheckTests
{
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 6)]
    public async Task The_exit_code_shows_whether_the_schedule_will_run(bool willRun, int code)
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = _ => new ScheduleCheck
        {
            WillRun = willRun,
            Summary = "The answer.",
            Parts = { new CheckResult { Ok = willRun, Message = "Why.", Command = "schedctl queue resume db" } },
        };

        Assert.Equal(code, await terminal.RunAsync("schedule check backup"));
        Golden.Check(terminal.Out);
    }

    [Fact]
    public async Task A_schedule_lists_its_skipped_days()
    {
        var terminal = new Terminal();
        terminal.Cluster.Serve = _ => new Schedule
        {
            Spec = new() { Name = "pay", Times = new() { Cron = { "@daily" } }, Job = new() { Type = "t" } },
            State = ScheduleState.Active,
            SkippedDays = { new SkippedDay { Date = "2031-12-25", Reason = SkipReason.Holiday } },
        };

        Assert.Equal(0, await terminal.RunAsync("schedule get pay"));
        Assert.Matches("2031-12-25 +HOLIDAY", terminal.Out);
    }

    [Fact]
    public async Task A_pause_can_have_a_note()
    {
        var terminal = new Terminal();
        var notes = new List<string>();
        terminal.Cluster.Serve = call =>
        {
            if (call.Method == "PauseQueue")
            {
                notes.Add(call.Request<PauseQueueRequest>().Note);
                return new PutQueueResponse();
            }

            notes.Add(call.Request<ChangeSchedulesRequest>().Note);
            return new ChangeSchedulesResponse
            {
                Results = { new ScheduleResult { Changed = new ChangedSchedule { Name = "backup" } } },
            };
        };

        Assert.Equal(0, await terminal.RunAsync("schedule", "pause", "backup", "--note", "New disks."));
        Assert.Equal(0, await terminal.RunAsync("queue", "pause", "db", "--note", "Until Monday."));
        Assert.Equal(["New disks.", "Until Monday."], notes);
    }
}

extern alias cli;

using System.Text.Json.Nodes;
using cli::Sched.Cli.Schedules;
using Google.Protobuf;
using static Sched.Tests.Integration.Options.EntryPoint<Sched.Sdk.ScheduleRequest>;
using static Sched.Tests.Integration.Options.OptionFixture;
using SchedulePlace = Sched.Tests.Integration.Options.EntryPoint<Sched.Sdk.ScheduleRequest>;
using ScheduleRow = Sched.Tests.Integration.Options.OptionCase<Sched.Sdk.ScheduleRequest>;

namespace Sched.Tests.Integration.Options;

/// <summary>The entry points for schedule options in the SDK, HTTP and schedctl.</summary>
internal static class ScheduleEntryPoints
{
    // Options that the job of a schedule cannot have.
    public static readonly string[] OfRun = ["job.id", "job.due", "job.delay", "job.unique", "job.batch", "job.after"];

    // Job options that 'schedule put' has no flag for, although 'job submit' does.
    private static readonly string[] OnlyInFiles =
    [
        "job.key", "job.priority", "job.headers", "job.labels", "job.delivery", "job.start_deadline", "job.run_timeout",
        "job.on_success", "job.on_dead",
    ];

    public static SchedulePlace[] All { get; } =
    [
        Create("SDK: put schedule", InCode, PutAsync),
        Update("SDK: update schedule", InCode, (context, option) =>
            context.Client.Schedules.UpdateAsync(option.Path, option.Set!, Stop)),
        new("SDK: triggered run", option => InCode(option) && option.IsIn("job"), RunAsync) { Rejects = OfRun },

        Create("HTTP: put schedule", InJson, (context, option) => PostAsync(context, option.ToSchedule())),
        Update("HTTP: update_mask", InJson, (context, option) =>
        {
            var schedule = option.ToSchedule();
            schedule["update_mask"] = option.IsInvalid ? "job,policy"
                : option.IsIn(ScheduleOptionCases.SoleRules) ? $"times.cron,{option.Path}"
                : option.IsIn("times.non_business_day") ? "times.calendar,times.non_business_day"
                : option.IsIn("times.business_day") ? "times.cron,times.calendar,times.business_day"
                : string.Join('.', option.Path.Split('.').Take(2));
            return PostAsync(context, schedule);
        }, "name", "paused"),

        Create("schedctl: schedule put", InFlags, (context, option) => context.SchedctlAsync(
            ["schedule", "put", option.Path,
                .. option.IsIn(ScheduleOptionCases.SoleRules)
                    ? option.FlagsWith(("--type", "t"))
                    : option.FlagsWith(("--type", "t"), ("--cron", ScheduleOptionCases.Cron))]),
            OnlyInFiles),
        Update("schedctl: schedule update", InFlags, (context, option) =>
            context.SchedctlAsync(["schedule", "update", option.Path, .. option.FlagsWith()]), OnlyInFiles),
        Create("schedctl: apply", InJson, ApplyAsync),
        Update("schedctl: apply a change", InJson, ApplyAsync, "paused"),
    ];

    private static SchedulePlace Create(
        string name, Func<ScheduleRow, bool> offers, Func<OptionFixture, ScheduleRow, Task> put,
        params string[] rejects) =>
        new(name, offers, async (OptionFixture context, ScheduleRow option) =>
        {
            await put(context, option);
            return (IMessage)await context.ReadScheduleAsync(option.Path);
        })
        {
            Rejects = [.. OfRun, .. rejects],
        };

    private static SchedulePlace Update(
        string name, Func<ScheduleRow, bool> offers, Func<OptionFixture, ScheduleRow, Task> put,
        params string[] rejects) =>
        Create(name, offers, async (context, option) =>
        {
            await context.Client.Schedules.PutAsync(option.ToPlain(), Stop);
            await put(context, option);
        }, rejects);

    private static Task PutAsync(OptionFixture context, ScheduleRow optionCase) =>
        context.Client.Schedules.PutAsync(optionCase.Set!(optionCase.ToPlain()), Stop);

    private static async Task<IMessage> RunAsync(OptionFixture context, ScheduleRow optionCase)
    {
        await PutAsync(context, optionCase);
        var run = await context.Client.Schedules.TriggerAsync(optionCase.Path, cancellationToken: Stop);
        return new V1.ScheduleSpec { Job = (V1.JobSpec)await context.ReadJobAsync(run.Id) };
    }

    private static Task<JsonNode> PostAsync(OptionFixture context, JsonObject schedule) =>
        context.PostAsync("/v1/schedules", new() { ["schedules"] = schedule });

    private static async Task ApplyAsync(OptionFixture context, ScheduleRow optionCase)
    {
        using var text = new StringWriter();
        var yaml = new YamlWriter(text);
        foreach (var (key, value) in optionCase.ToSchedule())
        {
            yaml.Entry(key, value);
        }

        await context.SchedctlAsync(["apply", "--file", "-"], $"{text}");
    }
}

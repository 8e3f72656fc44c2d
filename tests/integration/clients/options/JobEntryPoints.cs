using System.Text.Json.Nodes;
using Google.Protobuf;
using Sched.Sdk;
using static Sched.Tests.Integration.Options.JobOptionCases;
using static Sched.Tests.Integration.Options.EntryPoint<Sched.Sdk.JobRequest>;
using static Sched.Tests.Integration.Options.OptionFixture;
using JobPlace = Sched.Tests.Integration.Options.EntryPoint<Sched.Sdk.JobRequest>;
using JobRow = Sched.Tests.Integration.Options.OptionCase<Sched.Sdk.JobRequest>;

namespace Sched.Tests.Integration.Options;

/// <summary>The entry points for job options in the SDK, HTTP and schedctl.</summary>
internal static class JobEntryPoints
{
    // The number of similar jobs to submit together so that the SDK and the server encode them as one block.
    private const int BlockJobs = 64;

    /// <summary>Options that a follow-up job cannot have.</summary>
    public static string[] NotOfFollowUp { get; } = ["id", "batch", "unique.version", "after"];

    public static JobPlace[] All { get; } =
    [
        new("SDK: submit", InCode, (OptionFixture context, JobRow option) => SubmitAsync(context, option.Set!(Plain))),
        new("SDK: FromJson", InJson, (OptionFixture context, JobRow option) => SubmitAsync(context, FromJson(option))),
        new("SDK: submit many", InCode,
            (OptionFixture context, JobRow option) => SubmitManyAsync(context, option.Set!(Plain), 1)),
        new("SDK: submit a block", InCode, (OptionFixture context, JobRow option) =>
            SubmitManyAsync(context, option.Set!(Plain), BlockJobs)),
        new("SDK: batch member", InCode, (OptionFixture context, JobRow option) =>
            SubmitAsync(context, option.Set!(Plain with { Batch = Batch, Id = option.Path }))),
        FollowUp("SDK: OnSuccess", InCode, async (context, option) =>
            ((V1.JobSpec)await SubmitAsync(context, Plain.Then(option.Set!(Plain)))).OnSuccess),
        FollowUp("SDK: OnDead", InCode, async (context, option) =>
            ((V1.JobSpec)await SubmitAsync(context, Plain with { OnDead = option.Set!(Plain) })).OnDead),
        OfBatch("SDK: batch onSuccess", InCode, (context, option) =>
            context.Client.Batches.OpenAsync(option.Path, onSuccess: option.Set!(Plain), cancellationToken: Stop)),
        OfBatch("SDK: batch onFinish", InCode, (context, option) =>
            context.Client.Batches.OpenAsync(option.Path, onFinish: option.Set!(Plain), cancellationToken: Stop)),

        new("HTTP: submit", InJson, (OptionFixture context, JobRow option) => PostAsync(context, option.ToJob())),
        new("HTTP: submit many", InJson, async (OptionFixture context, JobRow option) =>
        {
            var answer = await context.PostAsync("/v1/jobs:submit", new() { ["jobs"] = new JsonArray(option.ToJob()) });
            return await context.ReadJobAsync($"{answer["results"]![0]!["submitted"]!["id"]}");
        }),
        FollowUp("HTTP: on_success", InJson, async (context, option) =>
            ((V1.JobSpec)await PostAsync(context, new() { ["type"] = "t", ["on_success"] = option.ToJob() }))
                .OnSuccess),
        OfBatch("HTTP: batch on_finish", InJson, (context, option) =>
            context.PostAsync("/v1/batches", new() { ["name"] = option.Path, ["on_finish"] = option.ToJob() })),

        new("schedctl: job submit", InFlags, (OptionFixture context, JobRow option) =>
            SchedctlAsync(context, option.FlagsWith(("--type", Plain.Type)))),
        new("schedctl: job submit --from", InJson, (OptionFixture context, JobRow option) =>
            SchedctlAsync(context, ["--from", "-"], option.ToJob().ToJsonString())),
        FollowUp("schedctl: --on-dead", InJson, async (context, option) =>
            ((V1.JobSpec)await SchedctlAsync(context, ["--type", "t", "--on-dead", $"{option.ToJob()}"])).OnDead),
        OfBatch("schedctl: batch open --on-success", InJson, (context, option) =>
            context.SchedctlAsync(["batch", "open", option.Path, "--on-success", $"{option.ToJob()}"])),
    ];

    private static JobPlace FollowUp(
        string name, Func<JobRow, bool> offers, Func<OptionFixture, JobRow, Task<IMessage>> run) =>
        new(name, offers, run) { Rejects = NotOfFollowUp };

    private static JobPlace OfBatch(string name, Func<JobRow, bool> offers, Func<OptionFixture, JobRow, Task> open) =>
        FollowUp(name, offers, async (context, option) =>
        {
            await open(context, option);
            return await context.ReadFollowUpAsync(option.Path);
        });

    private static JobRequest FromJson(JobRow optionCase)
    {
        try
        {
            return JobRequest.FromJson($"{optionCase.ToJob()}");
        }
        catch (FormatException error)
        {
            throw new ArgumentException(error.Message, error);
        }
    }

    private static async Task<IMessage> SubmitAsync(OptionFixture context, JobRequest job) =>
        await context.ReadJobAsync((await context.Client.SubmitAsync(job, Stop)).Id);

    private static async Task<IMessage> SubmitManyAsync(OptionFixture context, JobRequest job, int copies)
    {
        var first = (await context.Client.TrySubmitManyAsync([.. Enumerable.Repeat(job, copies)], Stop))[0];
        return await context.ReadJobAsync(first.Job?.Id ?? throw first.Error!);
    }

    private static async Task<IMessage> PostAsync(OptionFixture context, JsonObject job) =>
        await context.ReadJobAsync($"{(await context.PostAsync("/v1/jobs", job))["id"]}");

    private static async Task<IMessage> SchedctlAsync(OptionFixture context, string[] flags, string input = "")
    {
        var output = await context.SchedctlAsync(["job", "submit", .. flags], input);
        return await context.ReadJobAsync($"{JsonNode.Parse(output)!["id"]}");
    }
}

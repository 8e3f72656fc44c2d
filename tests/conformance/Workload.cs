using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Npgsql;
using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

internal sealed record Behavior(string Outcome, int Ms, bool Saves = false, int Skips = 0, bool Catches = false);

internal sealed record Stage(
    int Ms, Scripted[]? Children = null, string[]? Targets = null, bool AwaitsSignal = false, bool Sleeps = false,
    int ValuePadding = 0);

/// <summary>A script. It is written as it was read, so that all drivers submit the same children.</summary>
[Job("scripted")]
internal sealed record Scripted(
    JsonElement Behaviors,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] JsonElement? Stages = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Padding = null) : IReturns<string>;

/// <summary>An outbox operation in a request.</summary>
internal sealed record OutboxStep(JsonElement? Spec, string UniqueKey, string Schedule);

/// <summary>Follows a job's script.</summary>
internal sealed class ScriptedHandler : IJob<Scripted, string>
{
    public static string Now => (TimeProvider.System.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds
        .ToString(CultureInfo.InvariantCulture);

    public async Task<string> RunAsync(Scripted message, JobContext job, CancellationToken cancellationToken)
    {
        var behaviors = message.Behaviors.Deserialize<Behavior[]>(JsonSerializerOptions.Web)!;
        var (behavior, token) = (behaviors[job.FencingToken % 101 % behaviors.Length], $"{job.FencingToken}");
        var outcome = "Stopped";
        Console.WriteLine($"start {token} {Now} {job.Attempt} {job.Queue} {job.Id}");
        try
        {
            await (behaviors.Any(static each => each.Saves)
                ? job.StepAsync("cursor", RunWithCursorAsync, CancellationToken.None)
                : RunStagesAsync());
            outcome = behavior.Outcome;
            return outcome == "Success" ? token : throw ErrorOf(outcome);
        }
        catch (ChildFailedException)
        {
            Console.WriteLine($"child-failed {token}");
            outcome = "Fail";
            throw;
        }
        catch (SchedException error) when (!error.IsTransient && error.Reason != ErrorReasons.LeaseLost)
        {
            Console.WriteLine($"stage-rejected {token} {error.Reason}");
            throw ErrorOf(outcome = "Fail");
        }
        finally
        {
            Console.WriteLine($"end {token} {Now} {outcome}");
        }

        async Task RunWithCursorAsync()
        {
            Console.WriteLine($"state {token} {job.GetCursor<string>() ?? "0"}");
            await WaitAsync(behavior.Ms);
            if (behavior.Saves)
            {
                var sent = Now;
                await job.SaveCursorAsync(token, CancellationToken.None);
                Console.WriteLine($"saved {token} {sent}");
            }

            if (behavior.Outcome != "Success")
            {
                throw ErrorOf(outcome = behavior.Outcome);
            }
        }

        async Task RunStagesAsync()
        {
            await WaitAsync(behavior.Ms);
            var stages = message.Stages?.Deserialize<Stage[]>(JsonSerializerOptions.Web) ?? [];
            foreach (var (index, stage) in stages.SkipLast(behavior.Skips).Index())
            {
                Console.WriteLine($"stage {token} {Now}");
                var values = await RunStageAsync(job, $"s{index}", stage, behavior.Catches);
                Console.WriteLine(string.Join(' ', ["returned", token, Now, .. values]));
            }
        }
    }

    private static async Task<IEnumerable<string>> RunStageAsync(JobContext job, string name, Stage stage, bool catches)
    {
        var duration = TimeSpan.FromMilliseconds(stage.Ms);
        if (stage.Children is { } children)
        {
            var options = new JobOptions { Queue = "plain", Delay = stage.Ms > 0 ? duration : null };
            return catches
                ? (await job.RunChildrenWithOutcomesAsync<Scripted, string>(name, children, options))
                    .Select(static each => each.IsSuccess ? each.Result : "0")
                : await job.RunChildrenAsync<Scripted, string>(name, children, options);
        }

        if (stage.AwaitsSignal)
        {
            return [Unpad(await job.WaitForSignalAsync<string>(name, duration) ?? "0")];
        }

        if (stage.Sleeps)
        {
            await job.SleepAsync(name, duration);
            return ["0"];
        }

        var value = await job.StepAsync(name, async () =>
        {
            Console.WriteLine($"ran {job.FencingToken}");
            await (stage.Targets is { } jobs
                ? job.WaitForAsync(WaitTargets.ForJobs(jobs), duration)
                : WaitAsync(stage.Ms));
            return Pad(job.FencingToken, stage.ValuePadding);
        });
        return [Unpad(value)];
    }

    private static string Pad(long number, long padding) =>
        padding == 0 ? $"{number}" : $"{number}:{padding}:{new string((char)('a' + (number % 26)), (int)padding)}";

    // Returns the number of a padded text, or -1 if the text is damaged.
    private static string Unpad(string text)
    {
        var parts = Array.ConvertAll(
            $"{text}:0".Split(':')[..2], static part => long.Parse(part, CultureInfo.InvariantCulture));
        return text == Pad(parts[0], parts[1]) ? $"{parts[0]}" : "-1";
    }

    private static Task WaitAsync(int ms)
    {
        var time = TimeProvider.System;
        return Task.Delay(TimeSpan.FromMilliseconds(ms), time, CancellationToken.None);
    }

    private static Exception ErrorOf(string outcome) => outcome switch
    {
        "Fail" => new JobFailedException("Never."),
        "Snooze" => new JobSnoozeException(TimeSpan.FromSeconds(1), "Too early."),
        "RateLimited" => new JobRateLimitedException(TimeSpan.FromSeconds(2)),
        _ => new InvalidOperationException("Not now."),
    };
}

/// <summary>Reports the responses to the worker's acks.</summary>
internal sealed class AckReporter : IJobObserver
{
    public void OnStart(JobContext job)
    {
    }

    public void OnAckAccepted(JobContext job, JobResultKind ack)
    {
        if (ack == JobResultKind.Success)
        {
            Console.WriteLine($"accepted {job.FencingToken} {ScriptedHandler.Now}");
        }
    }

    public void OnAckRejected(JobContext job, string reason) =>
        Console.WriteLine($"rejected {job.FencingToken} {reason}");

    public void OnLost(JobContext job)
    {
    }
}

/// <summary>The application's database.</summary>
internal sealed class Database(IJobClient jobs, NpgsqlDataSource source)
{
    public async Task TransactAsync(OutboxStep[] steps, bool commits)
    {
        var operations = new List<OutboxOperation>();
        Array.ForEach(steps, step => Record(jobs.RecordTo(operations.Add), step));
        await using var connection = await source.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await jobs.In(transaction).WriteAsync(operations);
        await (commits ? transaction.CommitAsync() : transaction.RollbackAsync());
    }

    public async Task<object?> CountOutboxAsync()
    {
        await using var command = source.CreateCommand("SELECT count(*) FROM sched_outbox");
        return await command.ExecuteScalarAsync();
    }

    private static void Record(JobRecorder recorder, OutboxStep step)
    {
        var job = step.Spec is { } spec ? JobRequest.FromJson(spec.GetRawText()) : null;
        var message = job is null
            ? null
            : JsonSerializer.Deserialize<Scripted>(job.Payload.Span, JsonSerializerOptions.Web);
        switch (step.UniqueKey, step.Schedule, job)
        {
            case ("", "", not null):
                recorder.Enqueue(job);
                break;
            case (_, "", not null):
                recorder.SetByUniqueKey(
                    step.UniqueKey, message, new() { Delay = job.Delay, Id = job.Id, Queue = job.Queue });
                break;
            case (_, "", null):
                recorder.CancelByUniqueKey(step.UniqueKey);
                break;
            case (_, _, not null):
                var labels = new Dictionary<string, string> { ["definition"] = job.Id! };
                recorder.PutSchedule(
                    step.Schedule, new ScheduleTimes { Cron = ["0 4 1 1 *"] }, message,
                    new() { JobLabels = labels });
                break;
            default:
                recorder.DeleteSchedule(step.Schedule);
                break;
        }
    }
}

using System.Globalization;
using System.Text.Json;
using Npgsql;
using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

internal sealed record Step(string Outcome, int Ms, bool Saves = false, Step[]? Children = null, int WaitMs = 0);

[Job("scripted")]
internal sealed record Scripted(Step[] Steps);

/// <summary>An outbox operation in a request.</summary>
internal sealed record OutboxStep(JsonElement? Spec, string UniqueKey, string Schedule);

/// <summary>What a scripted handler saves.</summary>
internal sealed record ScriptState(string Token, bool Waited);

/// <summary>Follows a job's script.</summary>
internal sealed class ScriptedHandler(IJobClient jobs) : IJob<Scripted>
{
    public static string Now => (TimeProvider.System.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds
        .ToString(CultureInfo.InvariantCulture);

    public async Task RunAsync(Scripted message, JobContext job, CancellationToken cancellationToken)
    {
        var (step, time) = (message.Steps[job.FencingToken % 101 % message.Steps.Length], TimeProvider.System);
        var state = job.SavedState.IsEmpty
            ? new ScriptState("0", Waited: false)
            : JsonSerializer.Deserialize<ScriptState>(job.SavedState.Span, JsonSerializerOptions.Web)!;
        Console.WriteLine($"start {job.FencingToken} {Now} {job.Attempt} {job.Queue} {job.Id}");
        Console.WriteLine($"state {job.FencingToken} {state.Token}");
        await Task.Delay(TimeSpan.FromMilliseconds(step.Ms), time, CancellationToken.None);
        var outcome = "Stopped";
        List<string> children;
        try
        {
            children = await SaveAndSubmitAsync(job, step, state.Waited);
            outcome = children.Count > 0 && !state.Waited ? "Suspended" : step.Outcome;
        }
        finally
        {
            Console.WriteLine($"end {job.FencingToken} {Now} {outcome}");
        }

        if (outcome == "Suspended")
        {
            await job.SuspendAsync(
                StateOf(job, waited: true), WaitTargets.ForJobs(children), TimeSpan.FromMilliseconds(step.WaitMs),
                cancellationToken: CancellationToken.None);
        }

        if (outcome != "Success")
        {
            throw outcome switch
            {
                "Fail" => new JobFailedException("Never."),
                "Snooze" => new JobSnoozeException(TimeSpan.FromSeconds(1), "Too early."),
                "RateLimited" => new JobRateLimitedException(TimeSpan.FromSeconds(2)),
                _ => new InvalidOperationException("Not now."),
            };
        }
    }

    private static byte[] StateOf(JobContext job, bool waited) =>
        JsonSerializer.SerializeToUtf8Bytes(new ScriptState($"{job.FencingToken}", waited), JsonSerializerOptions.Web);

    // Returns the IDs of the children.
    private async Task<List<string>> SaveAndSubmitAsync(JobContext job, Step step, bool waited)
    {
        if (step.Saves)
        {
            var sent = Now;
            await job.SaveStateAsync(StateOf(job, waited));
            Console.WriteLine($"saved {job.FencingToken} {sent}");
        }

        var children = new List<string>();
        foreach (var each in step.Children ?? [])
        {
            var name = $"c{children.Count}";
            var child = await jobs.EnqueueAsync(
                new Scripted([each]), new JobOptions { Id = name, ChildOf = job, Queue = "plain" });
            var kind = child.IsDuplicate ? "duplicate" : "new";
            Console.WriteLine($"child {job.FencingToken} {name} {child.Id} {kind}");
            children.Add(child.Id);
        }

        return children;
    }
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

using System.Globalization;
using System.Text.Json;
using Npgsql;
using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.ConformanceDriver;

internal sealed record Step(string Outcome, int Ms);

[Job("scripted")]
internal sealed record Scripted(Step[] Steps);

/// <summary>An outbox operation in a request.</summary>
internal sealed record OutboxStep(JsonElement? Spec, string UniqueKey, string Schedule);

/// <summary>Follows a job's script, and reports what the worker observes.</summary>
internal sealed class ScriptedHandler : IJob<Scripted>, IJobObserver
{
    private static string Now => (TimeProvider.System.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds
        .ToString(CultureInfo.InvariantCulture);

    public async Task RunAsync(Scripted message, JobContext job, CancellationToken cancellationToken)
    {
        var (step, time) = (message.Steps[job.FencingToken % 101 % message.Steps.Length], TimeProvider.System);
        Console.WriteLine($"start {job.FencingToken} {Now} {job.Attempt} {job.Queue} {job.Id}");
        await Task.Delay(TimeSpan.FromMilliseconds(step.Ms), time, CancellationToken.None);
        Console.WriteLine($"end {job.FencingToken} {Now} {step.Outcome}");
        if (step.Outcome != "Success")
        {
            throw step.Outcome switch
            {
                "Fail" => new JobFailedException("Never."),
                "Snooze" => new JobSnoozeException(TimeSpan.FromSeconds(1), "Too early."),
                "RateLimited" => new JobRateLimitedException(TimeSpan.FromSeconds(2)),
                _ => new InvalidOperationException("Not now."),
            };
        }
    }

    public void OnStart(JobContext job)
    {
    }

    public void OnAckAccepted(JobContext job, JobResultKind ack)
    {
        if (ack == JobResultKind.Success)
        {
            Console.WriteLine($"accepted {job.FencingToken} {Now}");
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

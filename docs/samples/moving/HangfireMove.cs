using System.Linq.Expressions;
using System.Text.Json.Nodes;
using Hangfire;
using Hangfire.Common;
using Hangfire.States;
using Hangfire.Storage;
using Sched.Hosting;
using Sched.Sdk;

/// <summary>Moves the jobs that wait in Hangfire, and its recurring jobs. Its servers must not run meanwhile.</summary>
internal sealed class HangfireMove(JobStorage storage, IJobs jobs, SchedClient client)
{
    private const string MovedAlong = "Moved to Sched with the job before it";

    private readonly BackgroundJobClient _old = new(storage);

    /// <summary>The ids of the jobs that stay in Hangfire, each with the reason.</summary>
    public Dictionary<string, string> Left { get; } = [];

    /// <summary>Returns how many have moved. After an error, run it again: it continues.</summary>
    public async Task<int> RunAsync(CancellationToken stop = default)
    {
        using var connection = storage.GetConnection();
        var api = storage.GetMonitoringApi();
        var ready = api.Queues().SelectMany(queue => api.EnqueuedJobs(queue.Name, 0, int.MaxValue))
            .Select(job => (Id: job.Key, Due: (DateTime?)null));
        var later = api.ScheduledJobs(0, int.MaxValue)
            .Select(job => (Id: job.Key, Due: (DateTime?)job.Value.EnqueueAt));

        // A deleted job stays in its queue until a server finds it there.
        var waiting = ready.Concat(later)
            .Where(job => connection.GetStateData(job.Id)?.Name is "Enqueued" or "Scheduled").ToList();
        var count = 0;
        foreach (var (id, due) in waiting)
        {
            if (TryMake(id, () => JobOf(connection, id)) is { } job)
            {
                // The cluster knows the id if this program has ended between these two calls.
                await client.SubmitAsync(job with { Id = $"hangfire-{id}", Due = due }, stop);
                Delete(connection, id, "Moved to Sched");
                count++;
            }
        }

        // 'Cron.Never' has no next time.
        foreach (var old in connection.GetRecurringJobs().Where(job => job.NextExecution is not null))
        {
            if (TryMake(old.Id, () => jobs.JobFor(CallOf(old.Job ?? throw old.LoadException))) is { } job)
            {
                await MoveAsync(old, job, stop);
                new RecurringJobManager(storage).RemoveIfExists(old.Id);
                count++;
            }
        }

        return count;
    }

    private JobRequest? TryMake(string id, Func<JobRequest> make)
    {
        try
        {
            return make();
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException or JobLoadException)
        {
            Left[id] = error.Message;
            return null;
        }
    }

    private async Task MoveAsync(RecurringJobDto old, JobRequest job, CancellationToken stop)
    {
        var schedule = new ScheduleRequest
        {
            Name = old.Id,
            Times = new ScheduleTimes { Cron = [PatternOf(old.Cron)], Zone = old.TimeZoneId ?? "UTC" },
            Job = job,
            Etag = ScheduleRequest.NoEtag,
        };
        var result = (await client.Schedules.PutManyAsync([schedule], cancellationToken: stop))[0];
        if (result.Error is { } error && error.Reason != SchedReasons.EtagMismatch)
        {
            throw error;
        }

        // Otherwise there is a schedule of this name, such as one with [Cron], and it stays.
    }

    // If both day fields are restricted, Hangfire wants both to match. Here a plus says so.
    private static string PatternOf(string cron) =>
        cron.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [.. var fields, not ("*" or "?") and var weekday]
        && fields is [.., not ("*" or "?"), _]
            ? $"{string.Join(' ', fields)} +{weekday}"
            : cron;

    /// <summary>Returns the job with all that continue it. Add headers of your own here, such as the tenant.</summary>
    private JobRequest JobOf(IStorageConnection connection, string id)
    {
        var data = connection.GetJobData(id);
        data.EnsureLoaded();
        var culture = (string?)Parameter(connection, id, "CurrentCulture") ?? "";
        var texts = (string?)Parameter(connection, id, "CurrentUICulture") ?? culture;
        var job = jobs.JobFor(CallOf(data.Job)) with
        {
            Headers = new Dictionary<string, string> { ["culture"] = culture, ["ui-culture"] = texts },
        };
        return NextOf(connection, id) switch
        {
            [] => job,
            [var next] when IsPlain(next.Options, next.State) => job.Then(JobOf(connection, next.Id)),
            _ => throw new NotSupportedException($"The continuations of job {id} are no plain chain."),
        };
    }

    // Last things first: Hangfire would start a job when the one before it is deleted.
    private void Delete(IStorageConnection connection, string id, string reason)
    {
        foreach (var next in NextOf(connection, id))
        {
            Delete(connection, next.Id, MovedAlong);
        }

        _old.ChangeState(id, new DeletedState { Reason = reason });
    }

    // In a chain a job follows at once, and after a success.
    private static bool IsPlain(JobContinuationOptions options, StateData state) =>
        options != JobContinuationOptions.OnlyOnDeletedState
        && (state.Reason == MovedAlong || state.Data["NextState"].Contains(nameof(EnqueuedState)));

    // Hangfire also lists continuations that were deleted or started by hand. Those that an interrupted move has
    // deleted still count, so that the job is the same as before.
    private static (string Id, JobContinuationOptions Options, StateData State)[] NextOf(
        IStorageConnection connection, string id) =>
    [
        .. from next in Parameter(connection, id, "Continuations")?.AsArray() ?? []
           let nextId = (string)next["JobId"]!
           let state = connection.GetStateData(nextId)
           where state is { Name: "Awaiting" } or { Reason: MovedAlong }
           select (nextId, (JobContinuationOptions)((int?)next["Options"] ?? 0), state),
    ];

    private static JsonNode? Parameter(IStorageConnection connection, string id, string name) =>
        JsonNode.Parse(connection.GetJobParameter(id, name) ?? "null");

    private static LambdaExpression CallOf(Job job)
    {
        var service = Expression.Parameter(job.Type);
        var arguments = job.Method.GetParameters()
            .Zip(job.Args, (parameter, value) => Expression.Constant(value, parameter.ParameterType));
        return Expression.Lambda(Expression.Call(service, job.Method, arguments), service);
    }
}

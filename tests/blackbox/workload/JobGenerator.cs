using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Generates jobs whose options are chosen independently, so that every combination occurs.</summary>
internal sealed class JobGenerator(Application app)
{
    // Keys are replaced after this many jobs, so that one blocked key does not hold back the rest of the workload.
    private const int JobsPerKeySet = 20;

    private int _jobs;

    /// <summary>A delay that outlasts every run.</summary>
    public static Duration FarDelay => Ms(1L << 34);

    public static Duration Ms(long ms) => Duration.FromTimeSpan(TimeSpan.FromMilliseconds(ms));

    /// <summary>A job that only its queue and its script define.</summary>
    public JobSpec NewBasic(string queue) => new()
    {
        Type = Script.Type,
        Queue = queue,
        ContentType = "application/json",
        Payload = NewScript().ToPayload(),
    };

    public string NewKey() => $"key-{_jobs++ / JobsPerKeySet}-{app.Random.Next(2)}";

    public JobSpec NewJob()
    {
        var job = NewWithOptions(app.Pick(Queues.Shared), depth: 0);
        (job.Id, job.Key) = (app.NewName("job-"), app.OneIn(5) ? "" : NewKey());
        job.Labels[Labels.Group] = $"group-{_jobs / JobsPerKeySet}-{app.Random.Next(3)}";
        if (app.Quotas is { Bytes: > 0 } && app.OneIn(2))
        {
            job.Payload = (NewScript() with { Padding = new string('x', app.Random.Next(12_000)) }).ToPayload();
        }

        if (app.Uses(Feature.FarDueTimes, 15))
        {
            job.Delay = Duration.FromTimeSpan(TimeSpan.FromDays(app.Random.Next(1, 40)));
        }
        else if (app.Uses(Feature.Delays, 6))
        {
            // Round times give several jobs the same due time.
            job.Due = Timestamp.FromDateTimeOffset(
                DateTimeOffset.FromUnixTimeSeconds(app.History.Now().ToUnixTimeSeconds() + app.Random.Next(3)));
        }

        if (app.Uses(Feature.UniqueKeys, 3))
        {
            job.Unique = new UniqueKey
            {
                Key = $"unique-{job.Key}",
                Scope = app.OneIn(4) ? UniqueScope.WhilePending : UniqueScope.WhileActive,
                OnConflict = app.OneIn(4)
                    ? app.Pick(UniqueConflict.Reject, UniqueConflict.Replace)
                    : UniqueConflict.Latest,
            };
        }

        return job;
    }

    /// <summary>A job for the shell or the HTTP worker, both of which pass its script to the URL.</summary>
    public JobSpec NewRemoteJob(string queue, Uri url)
    {
        var job = NewJob();
        job.Queue = queue;

        // A shell command can snooze only for a whole minute.
        job.Payload =
            new Script([NewBehavior(maySnooze: false), NewBehavior(maySnooze: queue == Queues.Http)]).ToPayload();
        if (queue == Queues.Http)
        {
            // No other worker can run the job, so no bulk operation may move it.
            job.Labels.Remove(Labels.Group);
            job.ContentType = "application/vnd.sched.call+json";
            job.Payload = ByteString.CopyFromUtf8(
                new JsonObject { ["url"] = $"{url}{queue}/{job.Id}", ["body"] = job.Payload.ToStringUtf8() }
                    .ToJsonString());
        }

        return job;
    }

    /// <summary>A follow-up. It inherits its predecessor's key, and usually has its queue.</summary>
    public JobSpec NewFollowUp(string role, string predecessorQueue, int depth = 1)
    {
        var job = NewWithOptions(app.OneIn(4) ? app.Pick(Queues.Shared) : predecessorQueue, depth);
        job.Labels[Labels.Role] = role;

        // With an inherited group, a bulk operation would select a job whose time of submission is unknown.
        job.Labels[Labels.Group] = "follow-ups";
        return job;
    }

    private JobSpec NewWithOptions(string queue, int depth)
    {
        var job = NewBasic(queue);
        job.Priority = app.OneIn(4) ? app.Random.Next(8) : 3;
        job.Delivery = app.Uses(Feature.AtMostOnce, 3) ? Delivery.AtMostOnce : Delivery.Unspecified;
        job.Retry = app.Uses(Feature.SingleAttempt, 3) ? new RetryPolicy { MaxAttempts = 1 } : null;
        job.RunTimeout = app.Uses(Feature.RunTimeouts, 3) ? Ms(1_000) : null;
        job.StartDeadline = app.Uses(Feature.StartDeadlines, 6) ? Ms(app.Random.Next(20, 2_000)) : null;
        if (app.Uses(Feature.Delays, 5))
        {
            job.Delay = Ms(app.Random.Next(1, 2_500));
        }

        var oneIn = 3 << depth;
        job.OnSuccess = depth < 2 && app.Uses(Feature.FollowUps, 2 * oneIn)
            ? NewFollowUp(Labels.OnSuccess, queue, depth + 1)
            : null;
        job.OnDead = depth < 2 && app.Uses(Feature.FollowUps, oneIn)
            ? NewFollowUp(Labels.OnDead, queue, depth + 1)
            : null;
        return job;
    }

    private Script NewScript()
    {
        var first = NewBehavior(maySnooze: false);
        return new Script(app.OneIn(2) ? [first, NewBehavior(maySnooze: true)] : [first]);
    }

    // A slow handler outlasts the lease deadline of a job with a run timeout.
    private Behavior NewBehavior(bool maySnooze)
    {
        var outcome = app.Uses(Feature.Retries, 5) ? HandlerOutcome.Retry
            : app.Uses(Feature.Failures, 6) ? HandlerOutcome.Fail
            : maySnooze && app.Uses(Feature.Snoozes, 3) ? HandlerOutcome.Snooze
            : HandlerOutcome.Success;
        return new Behavior(
            $"{outcome}", app.Uses(Feature.SlowHandlers, 8) ? app.Random.Next(500, 3_500) : app.Random.Next(100));
    }
}

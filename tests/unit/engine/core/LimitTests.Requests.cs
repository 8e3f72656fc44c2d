using Google.Protobuf;
using Grpc.Core;
using Sched.Calendar;
using Sched.Server.Jobs;
using Sched.Server.Queues;
using Sched.Server.Requests;
using Sched.Server.Schedules;
using Sched.Server.Workers;
using Sched.Tests.Fakes;
using Sched.V1;
using AckItem = Sched.V1.AckItem;
using Limits = Sched.Engine.Limits;
using NewJob = Sched.V1.JobSpec;
using QueueLimits = Sched.V1.QueueLimits;
using Rate = Sched.V1.Rate;
using SchedulePolicy = Sched.V1.SchedulePolicy;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Tests.Engine;

/// <content>The limits that the server checks before it proposes anything.</content>
public sealed partial class LimitTests
{
    private const string Backoff = "backoff";

    private static readonly Dictionary<string, Func<long, bool>> RequestRows = new()
    {
        [nameof(Limits.PriorityCount)] = n => Takes(new NewJob { Priority = (int)n - 1 }),
        [nameof(Limits.MaxKeyWeight)] = n => PolicyValidator.ValidateKeyLimits("", new() { Weight = (int)n }) is null,
        [nameof(Limits.MaxPauseMs)] = n => PauseRequests.Validate("", null, Times.ToDuration(n), default) is null,
        [nameof(Limits.MinHandlerPauseMs)] = n =>
            QueueRequests.Validate(new PutQueueRequest { Name = "q", MaxHandlerPause = Times.ToDuration(n) }) is null,
        [nameof(Limits.MaxHandlerPauseMs)] = n =>
            QueueRequests.Validate(new PutQueueRequest { Name = "q", MaxHandlerPause = Times.ToDuration(n) }) is null,
        [nameof(Limits.MaxPayloadBytes)] = n => Takes(new NewJob { Payload = Bytes(n) }),
        [nameof(Limits.MaxLevel2PayloadBytes)] = n => new JobRequestConverter(0, AnyCaller.Anna, "default", 2)
            .ValidateAndConvert(new NewJob { Type = "t", Payload = Bytes(n) }, "job", out _) is null,
        [nameof(Limits.MaxFollowUpMetadataBytes)] = n =>
        {
            NewJob next = new() { Type = "t" };
            for (var i = 0; i < 4; i++)
            {
                next = new NewJob { Type = "t", Headers = { ["h"] = new string('h', 3_500) }, OnSuccess = next };
            }

            next.Labels["l"] = new string('l', 1_000);
            var requests = new JobRequestConverter(0, AnyCaller.Anna, "default");
            requests.ValidateAndConvert(new NewJob { Type = "t", OnSuccess = next }, "job", out var spec);
            next.Labels["l"] = new string('l', 1_000 + (int)n - spec.Spec.OnSuccess.Length);
            return Takes(new NewJob { OnSuccess = next });
        },
        [nameof(Limits.MaxAllowedAttempts)] = n => Takes(new RetryPolicy { MaxAttempts = (int)n }),
        [nameof(Limits.MaxRetryDelayCount)] = n => Takes(
            new RetryPolicy { Delays = { Enumerable.Repeat(Times.ToDuration(1_000), (int)n) } }),
        [Backoff] = n => Takes(new RetryPolicy { Backoff = Times.ToDuration(n), BackoffMax = Times.ToDuration(n) }),
        [nameof(Limits.MinRunTimeoutMs)] = n =>
            PolicyValidator.ValidateRunTimeout("run_timeout", Times.ToDuration(n)) is null,
        [nameof(Limits.MaxRunTimeoutMs)] = n =>
            PolicyValidator.ValidateRunTimeout("run_timeout", Times.ToDuration(n)) is null,
        [nameof(Limits.MaxJobsPerRatePeriod)] = n => Takes(new Rate { Count = (int)n }),
        [nameof(Limits.MaxRatePeriodMs)] = n => Takes(new Rate { Count = 1, Period = Times.ToDuration(n) }),
        [nameof(Limits.MaxCatchUpOccurrences)] = n => Takes(new SchedulePolicy { MaxMissed = (int)n }),
        [nameof(Limits.MinMisfireThresholdMs)] = n =>
            Takes(new SchedulePolicy { MisfireThreshold = Times.ToDuration(n) }),
        [nameof(Limits.MaxMisfireThresholdMs)] = n =>
            Takes(new SchedulePolicy { MisfireThreshold = Times.ToDuration(n) }),
        [nameof(Limits.MaxJobIdChars)] = n => FieldValidator.ValidateId("id", new string('x', (int)n)) is null,
        [nameof(Limits.MaxNameChars)] = n => FieldValidator.ValidateName("name", new string('x', (int)n)) is null,
        [nameof(Limits.MaxPauseNoteChars)] = n =>
            PauseRequests.Validate(new string('x', (int)n), null, null, default) is null,
        [nameof(Limits.MaxJobsPerSubmit)] = n => Passes(() => RequestDefaults.ValidateItemCount("jobs", (int)n)),
        [nameof(Limits.MaxSubmitBytes)] = n => Passes(() => RequestDefaults.ValidateSubmitSize((int)n)),
        [nameof(Limits.MinSessionTtlMs)] = n => Takes(new Hello { Queues = { "q" }, TtlMs = (int)n }),
        [nameof(Limits.MaxSessionTtlMs)] = n => Takes(new Hello { Queues = { "q" }, TtlMs = (int)n }),
        [nameof(Limits.MinPollSessionTtlMs)] = n => WorkerEndpoint.Validate(
            new PollJobsRequest { Queue = "q", SessionTtl = Times.ToDuration(n) }) is null,
        [nameof(Limits.MaxPollSessionTtlMs)] = n => WorkerEndpoint.Validate(
            new PollJobsRequest { Queue = "q", SessionTtl = Times.ToDuration(n) }) is null,
        [nameof(Limits.MinSnoozeMs)] = n => Takes(new AckItem { Kind = AckKind.AckSnooze, DelayMs = n }),

        // Longer results and errors are truncated, not rejected.
        [nameof(Limits.MaxInlineResultBytes)] = n => KeepsResult(n, keepsLargeResults: false),
        [nameof(Limits.MaxResultBytes)] = n => KeepsResult(n, keepsLargeResults: true),
        [nameof(Limits.MaxErrorBytes)] = n => WorkerMapper.ToAckItems(
            new AckBlock { Items = { new AckItem { Kind = AckKind.AckFail, Error = new string('x', (int)n) } } },
            static _ => 1)[0].Detail.Length == n,
    };

    private static ByteString Bytes(long count) => ByteString.CopyFrom(new byte[count]);

    private static bool KeepsResult(long bytes, bool keepsLargeResults) => StoredResult.Decode(WorkerMapper.ToAckItems(
        new AckBlock { Items = { new AckItem { Kind = AckKind.AckSuccess, Result = Bytes(bytes) } } },
        static _ => 1, keepsLargeResults)[0].Detail).Result.Length == bytes;

    private static bool Takes(NewJob job)
    {
        job.Type = "t";
        return new JobRequestConverter(0, AnyCaller.Anna, "default").ValidateAndConvert(job, "job", out _) is null;
    }

    private static bool Takes(RetryPolicy retry) => PolicyValidator.ValidateRetry("retry", retry) is null;

    private static bool Takes(Rate rate) =>
        PolicyValidator.ValidateQueueLimits("limits", new QueueLimits { Rate = rate }) is null;

    private static bool Takes(Hello hello) => WorkerMapper.Validate(hello) is null;

    private static bool Takes(AckItem item) => WorkerMapper.Validate(new AckBlock { Items = { item } }) is null;

    private static bool Takes(SchedulePolicy rules)
    {
        var schedule = new ScheduleSpec
        {
            Name = "s",
            Times = new ScheduleTimes { Cron = { "0 0 * * *" } },
            Policy = rules,
            Job = new NewJob { Type = "t" },
        };
        var requests = new ScheduleRequestConverter(0, "default", ZoneData.Embedded, AnyCaller.Anna);
        return requests.ValidateAndConvert(new PutSchedule { Schedule = schedule }, "put", out _) is null;
    }

    private static bool Passes(Action check)
    {
        try
        {
            check();
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}

using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// Submits the follow-ups of jobs and batches. The engine tracks pending follow-ups and removes each one when it is
/// submitted, so a new leader resumes where the previous leader stopped and nothing is submitted twice.
/// </summary>
internal sealed partial class FollowUpSubmitter(
    EngineHost host,
    ProposalLanes lanes,
    IPayloadReader reader,
    TimeProvider time,
    LeaderOptions options,
    ILogger logger) : ILeaderComponent
{
    // The maximum number of follow-up jobs submitted concurrently, chosen so that together they are no larger than
    // about one maximum-size client request.
    private const int MaxConcurrentSubmits = 64;

    // The maximum number of bytes of the predecessor's result or error that are copied into a header of the follow-up
    // job. The text is cut further if the headers would exceed their total size limit.
    private const int MaxParentResultOrErrorBytes = 1_024;
    private const int MaxTotalHeaderBytes = 4_096;
    private const string ParentResultHeader = "sched-parent-result";
    private const string ParentErrorHeader = "sched-parent-error";

    // Follow-ups whose records are corrupt on this node. This leader skips them, and they stay pending so that a later
    // leader can submit them.
    private readonly HashSet<FollowUp> _corruptFollowUps = [];

    // Follow-ups of groups that failed. They are retried after all others, so that they cannot fill every group.
    private readonly HashSet<FollowUp> _deprioritizedFollowUps = [];
    private bool _isLeading;
    private bool _isLoopRunning;

    public void OnTermStarted(in TermStart start)
    {
        _isLeading = true;
        _corruptFollowUps.Clear();
        _deprioritizedFollowUps.Clear();
        EnsureLoopRunning();
    }

    public void OnTermEnded() => _isLeading = false;

    public void OnApplied(AppliedEntry applied)
    {
        if (applied.Effects.FollowUpsToSubmit.Count > 0)
        {
            EnsureLoopRunning();
        }
    }

    private void EnsureLoopRunning()
    {
        if (_isLeading && !_isLoopRunning)
        {
            _isLoopRunning = true;
            _ = SubmitAllPendingAsync();
        }
    }

    private async Task SubmitAllPendingAsync()
    {
        while (_isLeading && ListPending() is var pending && pending.Count + _deprioritizedFollowUps.Count > 0)
        {
            try
            {
                await Task.WhenAll(pending.Select(TrySubmitAsync));
                if (pending.Count > 0 && ListPending().Contains(pending[0]))
                {
                    throw new InvalidOperationException("The submit was applied, but the follow-up is still pending.");
                }
            }
            catch (Exception error)
            {
                // Retry after any error: unsubmitted follow-ups remain pending in the engine.
                Log.CannotSubmit(logger, pending.Count, error);
                _deprioritizedFollowUps.UnionWith(pending);
                await Task.Delay(options.RetryDelay, time);
            }

            if (pending.Count < MaxConcurrentSubmits)
            {
                _deprioritizedFollowUps.Clear();
            }
        }

        _isLoopRunning = false;
    }

    private IReadOnlyList<FollowUp> ListPending() =>
    [
        .. host.Read(engine => engine.History.ListPendingFollowUps(
                MaxConcurrentSubmits + _corruptFollowUps.Count + _deprioritizedFollowUps.Count))
            .Where(pending => !_corruptFollowUps.Contains(pending) && !_deprioritizedFollowUps.Contains(pending))
            .Take(MaxConcurrentSubmits),
    ];

    private async Task TrySubmitAsync(FollowUp pending)
    {
        try
        {
            await SubmitAsync(pending);
        }
        catch (CorruptRecordException)
        {
            _corruptFollowUps.Add(pending);
        }
    }

    private async Task SubmitAsync(FollowUp pending)
    {
        var job = await reader.ReadJobAsync(pending.ParentSeq);
        var (namespaceName, key, epochUnixMs, batch) = host.Read(engine => (
            engine.Namespaces.GetName(job.NamespaceId), engine.HashKey, engine.EpochUnixMs,
            pending.IsForBatch ? engine.Batches.Find(pending.ParentSeq) : null));
        var outcome = batch is { BelongsToScheduleRun: false } ? default : await reader.ReadOutcomeAsync(job.Seq);
        outcome = outcome with { ResultOrError = await reader.ReadResultAsync(outcome) };
        var (parent, parentQueue) = batch switch
        {
            null => (job.Spec, host.Read(engine => engine.Queues.GetView(outcome.QueueId).Name)),
            { FirstJobSeq: 0 } => (job.Spec, "default"),
            _ => ((await reader.ReadJobAsync(batch.FirstJobSeq)).Spec, batch.FirstJobQueueName),
        };
        var metadata = batch is { BelongsToScheduleRun: false }
            ? []
            : BuildParentHeaders(in job, in outcome, parentQueue, epochUnixMs);
        AddBatchHeaders(batch, metadata);

        // The follow-up inherits the predecessor's queue, fairness key, headers and labels unless it sets its own. For
        // a batch's follow-up, the predecessor is the batch's first job.
        var template = FollowUpTemplate.Read(pending.IsOnSuccess ? job.Spec.OnSuccess : job.Spec.OnDead);
        var body = JobBody.Read(template.Job.Body);
        var queue = template.Queue.Length > 0 ? template.Queue : parentQueue;
        var isParentDeleted = await IsFirstJobDeletedAsync(batch);
        var inheritsKey = template.Job.Key.IsEmpty && !(isParentDeleted && batch!.HasSeveralKeys);
        var fairnessKey = inheritsKey ? parent.Key : template.Job.Key;
        var parentBody = isParentDeleted ? new JobBody("", "", [], [], default) : JobBody.Read(parent.Body);
        var headers = MergeHeaders(parentBody.Headers, body.Headers, metadata);
        var labels = body.Labels.Concat(parentBody.ListInheritedLabels(body.Labels));
        body = body with { Labels = [.. labels.OrderBy(static label => label.Key, StringComparer.Ordinal)] };
        var bytes = new ArrayBufferWriter<byte>();

        // A batch's follow-up with a key of its own is tied to the first job only by what it has inherited.
        var hasOrigin = batch is not { BelongsToScheduleRun: false } || inheritsKey
            || parentBody.Headers.Length + parentBody.Labels.Length > 0;
        if (hasOrigin && host.Read(static engine => engine.Rules.ErasesKeys))
        {
            body = body with { OriginKeys = OriginKeys.Inherit(in parent, fairnessKey.Span) };
        }

        // The result is copied, so that the follow-up needs neither a role to read its predecessor nor the
        // predecessor's record.
        body = body with { PredecessorResult = outcome.State == RunState.Succeeded ? outcome.ResultOrError : default };
        (body with { Headers = headers, Owner = JobBody.Read(job.Spec.Body).Owner }).Write(bytes);
        var spec = new NewJob
        {
            Id = JobIds.CreateFollowUpId(key, pending),
            DueMs = template.DueIsDelay ? template.DueMs : Math.Max(0, template.DueMs - epochUnixMs),
            DueIsDelay = template.DueIsDelay,
            SourceFollowUp = pending,
            Spec = template.Job with { Key = fairnessKey, Body = bytes.WrittenMemory },
        };
        spec = spec with { ContentHash = ContentHash.Compute(in spec, queue) };
        var applied = await lanes.ProposeAsync(new SubmitJobs(namespaceName, [queue], [spec]));
        var code = applied.Result.Items[0].Code;
        if (RejectedFollowUp.IsRejection(code))
        {
            Log.Rejected(logger, job.FormatId(), body.Type, queue, code);
        }
    }

    private async Task<bool> IsFirstJobDeletedAsync(BatchView? batch) =>
        batch is { FirstJobSeq: > 0 } && (await reader.ReadOutcomeAsync(batch.FirstJobSeq)).IsDeleted;

    // Builds headers that describe the predecessor, for use in notifications such as emails.
    private static Dictionary<string, string> BuildParentHeaders(
        in JobRecord parent, in OutcomeRecord outcome, string queue, long epochUnixMs)
    {
        var metadata = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["sched-parent"] = parent.FormatId(),
            ["sched-parent-type"] = JobBody.Read(parent.Spec.Body).Type,
            ["sched-parent-queue"] = queue,
            ["sched-parent-state"] = FormatState(outcome.State),
        };
        if (parent.Occurrence is { } occurrence)
        {
            metadata["sched-parent-schedule"] = Encoding.UTF8.GetString(occurrence.ScheduleName.Span);
            metadata["sched-parent-fire-time"] = DateTimeOffset.FromUnixTimeMilliseconds(
                epochUnixMs + occurrence.FireTimeMs)
                .ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);
            if (JobBody.Read(parent.Spec.Body).TimeZone is { Length: > 0 } zone)
            {
                metadata["sched-parent-time-zone"] = zone;
            }
        }

        // Omit a result that is not valid UTF-8, because header values must be text.
        var isSuccess = outcome.State == RunState.Succeeded;
        if (!outcome.ResultOrError.IsEmpty && (!isSuccess || Utf8.IsValid(outcome.ResultOrError.Span)))
        {
            metadata[isSuccess ? ParentResultHeader : ParentErrorHeader] =
                Encoding.UTF8.GetString(Utf8Text.Cut(outcome.ResultOrError, MaxParentResultOrErrorBytes).Span);
        }

        return metadata;
    }

    private static void AddBatchHeaders(BatchView? batch, Dictionary<string, string> metadata)
    {
        if (batch is not null)
        {
            metadata["sched-batch"] = batch.Name;
            metadata["sched-batch-jobs"] = batch.JobCount.ToString(CultureInfo.InvariantCulture);
            foreach (var (state, count) in batch.FinishedCountsByState.Index().Where(static ended => ended.Item > 0))
            {
                metadata[$"sched-batch-{FormatState((RunState)state).ToLowerInvariant()}"] =
                    count.ToString(CultureInfo.InvariantCulture);
            }

            if (batch.RejectedFollowUpCount > 0)
            {
                metadata["sched-batch-rejected"] = batch.RejectedFollowUpCount.ToString(CultureInfo.InvariantCulture);
            }
        }
    }

    // Merges the headers of a follow-up job. Its own headers override those inherited from the predecessor. The
    // predecessor's "sched-" headers are not inherited, because they describe the predecessor's own predecessor.
    private static KeyValuePair<string, string>[] MergeHeaders(
        KeyValuePair<string, string>[] parent, KeyValuePair<string, string>[] own, Dictionary<string, string> metadata)
    {
        var headers = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var inherited = parent.Where(
            static header => !header.Key.StartsWith("sched-", StringComparison.OrdinalIgnoreCase));
        foreach (var (name, value) in inherited.Concat(own).Concat(metadata))
        {
            headers[name] = value;
        }

        foreach (var headerName in new[] { ParentResultHeader, ParentErrorHeader })
        {
            if (headers.Remove(headerName, out var value)
                && MaxTotalHeaderBytes - headerName.Length - headers.Sum(GetHeaderBytes) is > 0 and var remainingBytes)
            {
                var bytes = Encoding.UTF8.GetBytes(value);
                headers[headerName] =
                    Encoding.UTF8.GetString(Utf8Text.Cut(bytes, Math.Min(remainingBytes, bytes.Length)).Span);
            }
        }

        return [.. headers];
    }

    private static int GetHeaderBytes(KeyValuePair<string, string> header) =>
        Encoding.UTF8.GetByteCount(header.Key) + Encoding.UTF8.GetByteCount(header.Value);

    private static string FormatState(RunState state) => state.ToString().ToUpperInvariant();

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Count} follow-up jobs could not be submitted. Retrying.")]
        public static partial void CannotSubmit(ILogger logger, int count, Exception error);

        [LoggerMessage(2, LogLevel.Error,
            "The follow-up of job '{Job}' ('{Type}' in queue '{Queue}') was rejected: {Code}. It will not be "
            + "retried.")]
        public static partial void Rejected(ILogger logger, string job, string type, string queue, ResultCode code);
    }
}

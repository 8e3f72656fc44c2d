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
internal sealed partial class FollowUps(
    EngineHost host,
    ProposalLanes lanes,
    IPayloadReader reader,
    TimeProvider time,
    LeaderOptions options,
    ILogger logger) : ILeaderPart
{
    // The maximum number of follow-up jobs submitted concurrently, chosen so that together they are no larger than
    // about one maximum-size client request.
    private const int ConcurrencyMax = 64;

    // The maximum number of bytes of the parent job's result or error that are copied into a header of the follow-up
    // job. The text is cut further if the headers would exceed their total size limit.
    private const int TextBytesMax = 1_024;
    private const int HeaderBytesMax = 4_096;
    private const string ResultHeader = "sched-parent-result";
    private const string ErrorHeader = "sched-parent-error";

    // Follow-ups whose records are corrupt on this node. This leader skips them, and they stay pending so that a later
    // leader can submit them.
    private readonly HashSet<FollowUp> _unreadable = [];

    // Follow-ups of groups that failed. They are retried after all others, so that they cannot fill every group.
    private readonly HashSet<FollowUp> _deferred = [];
    private bool _isActive;
    private bool _isRunning;

    public void Begin(in TermStart start)
    {
        _isActive = true;
        _unreadable.Clear();
        _deferred.Clear();
        Wake();
    }

    public void End() => _isActive = false;

    public void OnApplied(AppliedEntry applied)
    {
        if (applied.Effects.FollowUps.Count > 0)
        {
            Wake();
        }
    }

    private void Wake()
    {
        if (_isActive && !_isRunning)
        {
            _isRunning = true;
            _ = RunAsync();
        }
    }

    private async Task RunAsync()
    {
        while (_isActive && ListPending() is var pending && pending.Count + _deferred.Count > 0)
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
                _deferred.UnionWith(pending);
                await Task.Delay(options.RetryDelay, time);
            }

            if (pending.Count < ConcurrencyMax)
            {
                _deferred.Clear();
            }
        }

        _isRunning = false;
    }

    private IReadOnlyList<FollowUp> ListPending() =>
    [
        .. host.Read(engine => engine.History.ListFollowUps(ConcurrencyMax + _unreadable.Count + _deferred.Count))
            .Where(pending => !_unreadable.Contains(pending) && !_deferred.Contains(pending)).Take(ConcurrencyMax),
    ];

    private async Task TrySubmitAsync(FollowUp pending)
    {
        try
        {
            await SubmitAsync(pending);
        }
        catch (CorruptRecordException)
        {
            _unreadable.Add(pending);
        }
    }

    private async Task SubmitAsync(FollowUp pending)
    {
        var job = await reader.ReadJobAsync(pending.Seq);
        var (space, key, epochUnixMs, batch) = host.Read(engine => (
            engine.Namespaces.NameOf(job.Namespace), engine.HashKey, engine.EpochUnixMs,
            pending.IsForBatch ? engine.Batches.Find(pending.Seq) : null));
        var outcome = batch is { BelongsToRun: false } ? default : await reader.ReadOutcomeAsync(job.Seq);
        var (parent, parentQueue) = batch switch
        {
            null => (job.Spec, host.Read(engine => engine.Queues.Get(outcome.Queue).Name)),
            { FirstJob: 0 } => (job.Spec, "default"),
            _ => ((await reader.ReadJobAsync(batch.FirstJob)).Spec, batch.FirstQueue),
        };
        var metadata = batch is { BelongsToRun: false } ? [] : MetadataOf(in job, in outcome, parentQueue, epochUnixMs);
        AddMetadata(batch, metadata);

        // The follow-up inherits the parent's queue, fairness key and headers unless it sets its own. For a batch's
        // follow-up, the parent is the batch's first job.
        var next = FollowUpTemplate.Read(pending.IsOnSuccess ? job.Spec.OnSuccess : job.Spec.OnDead);
        var body = JobBody.Read(next.Job.Body);
        var queue = next.Queue.Length > 0 ? next.Queue : parentQueue;
        var fairnessKey = next.Job.Key.IsEmpty ? parent.Key : next.Job.Key;
        var headers = MergeHeaders(JobBody.Read(parent.Body).Headers, body.Headers, metadata);
        var bytes = new ArrayBufferWriter<byte>();

        // The result is copied, so that the follow-up needs neither a role to read its parent nor the parent's record.
        body = body with { ParentResult = outcome.State == RunState.Succeeded ? outcome.Detail : default };
        (body with { Headers = headers, Owner = JobBody.Read(job.Spec.Body).Owner }).Write(bytes);
        var spec = new NewJob
        {
            Id = JobIds.FollowUpIdOf(key, pending),
            DueMs = next.DueIsDelay ? next.DueMs : Math.Max(0, next.DueMs - epochUnixMs),
            DueIsDelay = next.DueIsDelay,
            Follows = pending,
            Spec = next.Job with { Key = fairnessKey, Body = bytes.WrittenMemory },
        };
        spec = spec with { ContentHash = ContentHash.Of(in spec, queue) };
        var applied = await lanes.ProposeAsync(new SubmitJobs(space, [queue], [spec]));
        var code = applied.Result.Items[0].Code;
        if (RejectedFollowUp.IsRejection(code))
        {
            Log.Rejected(logger, job.FormatId(), body.Type, queue, code);
        }
    }

    // Builds headers that describe the parent job, for use in notifications such as emails.
    private static Dictionary<string, string> MetadataOf(
        in JobRecord parent, in OutcomeRecord outcome, string queue, long epochUnixMs)
    {
        var metadata = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["sched-parent"] = parent.FormatId(),
            ["sched-parent-type"] = JobBody.Read(parent.Spec.Body).Type,
            ["sched-parent-queue"] = queue,
            ["sched-parent-state"] = NameOf(outcome.State),
        };
        if (parent.Occurrence is { } occurrence)
        {
            metadata["sched-parent-schedule"] = Encoding.UTF8.GetString(occurrence.Name.Span);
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
        if (!outcome.Detail.IsEmpty && (!isSuccess || Utf8.IsValid(outcome.Detail.Span)))
        {
            metadata[isSuccess ? ResultHeader : ErrorHeader] =
                Encoding.UTF8.GetString(Utf8Text.Cut(outcome.Detail, TextBytesMax).Span);
        }

        return metadata;
    }

    private static void AddMetadata(BatchView? batch, Dictionary<string, string> metadata)
    {
        if (batch is not null)
        {
            metadata["sched-batch"] = batch.Name;
            metadata["sched-batch-jobs"] = batch.Members.ToString(CultureInfo.InvariantCulture);
            foreach (var (state, count) in batch.Ended.Index().Where(static ended => ended.Item > 0))
            {
                metadata[$"sched-batch-{NameOf((RunState)state).ToLowerInvariant()}"] =
                    count.ToString(CultureInfo.InvariantCulture);
            }

            if (batch.Rejected > 0)
            {
                metadata["sched-batch-rejected"] = batch.Rejected.ToString(CultureInfo.InvariantCulture);
            }
        }
    }

    // Merges the headers of a follow-up job. Its own headers override those inherited from the parent. The parent's
    // "sched-" headers are not inherited, because they describe the parent's own parent.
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

        foreach (var text in new[] { ResultHeader, ErrorHeader })
        {
            if (headers.Remove(text, out var value)
                && HeaderBytesMax - text.Length - headers.Sum(BytesOf) is > 0 and var left)
            {
                var bytes = Encoding.UTF8.GetBytes(value);
                headers[text] = Encoding.UTF8.GetString(Utf8Text.Cut(bytes, Math.Min(left, bytes.Length)).Span);
            }
        }

        return [.. headers];
    }

    private static int BytesOf(KeyValuePair<string, string> header) =>
        Encoding.UTF8.GetByteCount(header.Key) + Encoding.UTF8.GetByteCount(header.Value);

    private static string NameOf(RunState state) => state.ToString().ToUpperInvariant();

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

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
    private const int TogetherMax = 64;

    // The maximum number of bytes of the parent job's result or error that are copied into a header of the follow-up
    // job. The text is cut further if the headers would exceed their total size limit.
    private const int TextBytesMax = 1_024;
    private const int HeaderBytesMax = 4_096;
    private const string TextOfResult = "sched-parent-result";
    private const string TextOfError = "sched-parent-error";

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
        while (_isActive && List() is var owed && owed.Count + _deferred.Count > 0)
        {
            try
            {
                await Task.WhenAll(owed.Select(TrySubmitAsync));
                if (owed.Count > 0 && List().Contains(owed[0]))
                {
                    throw new InvalidOperationException("The submit was applied, but the follow-up is still pending.");
                }
            }
            catch (Exception error)
            {
                // Retry after any error: unsubmitted follow-ups remain pending in the engine.
                Log.CannotSubmit(logger, owed.Count, error);
                _deferred.UnionWith(owed);
                await Task.Delay(options.RetryDelay, time);
            }

            if (owed.Count < TogetherMax)
            {
                _deferred.Clear();
            }
        }

        _isRunning = false;
    }

    private IReadOnlyList<FollowUp> List() =>
    [
        .. host.Read(engine => engine.History.ListFollowUps(TogetherMax + _unreadable.Count + _deferred.Count))
            .Where(owed => !_unreadable.Contains(owed) && !_deferred.Contains(owed)).Take(TogetherMax),
    ];

    private async Task TrySubmitAsync(FollowUp owed)
    {
        try
        {
            await SubmitAsync(owed);
        }
        catch (CorruptRecordException)
        {
            _unreadable.Add(owed);
        }
    }

    private async Task SubmitAsync(FollowUp owed)
    {
        var job = await reader.ReadJobAsync(owed.Seq);
        var (space, key, epochUnixMs, batch) = host.Read(engine => (
            engine.Namespaces.NameOf(job.Namespace), engine.HashKey, engine.EpochUnixMs,
            owed.IsOfBatch ? engine.Batches.Find(owed.Seq) : null));
        var end = batch is { IsOfRun: false } ? default : await reader.ReadOutcomeAsync(job.Seq);
        var (parent, parentQueue) = batch switch
        {
            null => (job.Spec, host.Read(engine => engine.Queues.Get(end.Queue).Name)),
            { FirstJob: 0 } => (job.Spec, "default"),
            _ => ((await reader.ReadJobAsync(batch.FirstJob)).Spec, batch.FirstQueue),
        };
        var facts = batch is { IsOfRun: false } ? [] : FactsOf(in job, in end, parentQueue, epochUnixMs);
        AddFacts(batch, facts);

        // The follow-up inherits the parent's queue, fairness key and headers unless it sets its own. For a batch's
        // follow-up, the parent is the batch's first job.
        var next = FollowUpTemplate.Read(owed.IsOnSuccess ? job.Spec.OnSuccess : job.Spec.OnDead);
        var body = JobBody.Read(next.Job.Body);
        var queue = next.Queue.Length > 0 ? next.Queue : parentQueue;
        var fairnessKey = next.Job.Key.IsEmpty ? parent.Key : next.Job.Key;
        var headers = Join(JobBody.Read(parent.Body).Headers, body.Headers, facts);
        var bytes = new ArrayBufferWriter<byte>();

        // The result is copied, so that the follow-up needs neither a role to read its parent nor the parent's record.
        body = body with { ParentResult = end.State == RunState.Succeeded ? end.Detail : default };
        (body with { Headers = headers, Owner = JobBody.Read(job.Spec.Body).Owner }).Write(bytes);
        var spec = new NewJob
        {
            Id = JobIds.TextOfFollowUp(key, owed),
            DueMs = next.DueIsDelay ? next.DueMs : Math.Max(0, next.DueMs - epochUnixMs),
            DueIsDelay = next.DueIsDelay,
            Follows = owed,
            Spec = next.Job with { Key = fairnessKey, Body = bytes.WrittenMemory },
        };
        spec = spec with { ContentHash = ContentHash.Of(in spec, queue) };
        var applied = await lanes.ProposeAsync(new SubmitJobs(space, [queue], [spec]));
        var code = applied.Result.Items[0].Code;
        if (RejectedFollowUp.IsRejection(code))
        {
            Log.Rejected(logger, IdOf(in job), body.Type, queue, code);
        }
    }

    // Builds headers that describe the parent job, for use in notifications such as emails.
    private static Dictionary<string, string> FactsOf(
        in JobRecord parent, in OutcomeRecord end, string queue, long epochUnixMs)
    {
        var facts = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["sched-parent"] = IdOf(in parent),
            ["sched-parent-type"] = JobBody.Read(parent.Spec.Body).Type,
            ["sched-parent-queue"] = queue,
            ["sched-parent-state"] = NameOf(end.State),
        };
        if (parent.Occurrence is { } occurrence)
        {
            facts["sched-parent-schedule"] = Encoding.UTF8.GetString(occurrence.Name.Span);
            facts["sched-parent-fire-time"] = DateTimeOffset.FromUnixTimeMilliseconds(
                epochUnixMs + occurrence.FireTimeMs)
                .ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);
            if (JobBody.Read(parent.Spec.Body).TimeZone is { Length: > 0 } zone)
            {
                facts["sched-parent-time-zone"] = zone;
            }
        }

        // Omit a result that is not valid UTF-8, because header values must be text.
        var isSuccess = end.State == RunState.Succeeded;
        if (!end.Detail.IsEmpty && (!isSuccess || Utf8.IsValid(end.Detail.Span)))
        {
            facts[isSuccess ? TextOfResult : TextOfError] =
                Encoding.UTF8.GetString(Utf8Text.Cut(end.Detail, TextBytesMax).Span);
        }

        return facts;
    }

    private static void AddFacts(BatchView? batch, Dictionary<string, string> facts)
    {
        if (batch is not null)
        {
            facts["sched-batch"] = batch.Name;
            facts["sched-batch-jobs"] = batch.Members.ToString(CultureInfo.InvariantCulture);
            foreach (var (state, count) in batch.Ended.Index().Where(static ended => ended.Item > 0))
            {
                facts[$"sched-batch-{NameOf((RunState)state).ToLowerInvariant()}"] =
                    count.ToString(CultureInfo.InvariantCulture);
            }

            if (batch.Rejected > 0)
            {
                facts["sched-batch-rejected"] = batch.Rejected.ToString(CultureInfo.InvariantCulture);
            }
        }
    }

    // Merges the headers of a follow-up job. Its own headers override those inherited from the parent. The parent's
    // "sched-" headers are not inherited, because they describe the parent's own parent.
    private static KeyValuePair<string, string>[] Join(
        KeyValuePair<string, string>[] parent, KeyValuePair<string, string>[] own, Dictionary<string, string> facts)
    {
        var headers = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var inherited = parent.Where(
            static header => !header.Key.StartsWith("sched-", StringComparison.OrdinalIgnoreCase));
        foreach (var (name, value) in inherited.Concat(own).Concat(facts))
        {
            headers[name] = value;
        }

        foreach (var text in new[] { TextOfResult, TextOfError })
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

    private static string IdOf(in JobRecord job) =>
        job.Id.IsEmpty ? JobIds.FromSeq(job.Seq).ToString() : Encoding.UTF8.GetString(job.Id.Span);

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

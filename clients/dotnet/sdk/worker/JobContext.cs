using System.Text;
using Google.Protobuf;

namespace Sched.Sdk;

/// <summary>The job that a handler works on.</summary>
public sealed partial class JobContext
{
    private static readonly int MaxNoteChars = FieldRanges.Progress.NoteLength.Max;

    // The columnar batch of leases that contains this job; null if the job arrived as its own Lease message. For a
    // columnar job, a Lease message is built only when a rarely used property is read.
    private readonly LeaseColumns? _columns;
    private readonly int _position;
    private V1.Lease? _message;
    private readonly Mailbox<JobContext>? _reports;
    private readonly Mailbox<RunOutput>? _printed;
    private V1.Progress? _progress;
    private RunOutput? _output;
    private volatile StopReason _stopReason;

    internal JobContext(
        V1.Lease lease,
        long token,
        string namespaceName,
        string queue,
        Mailbox<JobContext>? reports = null,
        Mailbox<RunOutput>? printed = null)
    {
        _message = lease;
        _reports = reports;
        _printed = printed;
        FencingToken = token;
        Namespace = namespaceName;
        Queue = queue;
    }

    internal JobContext(
        LeaseColumns columns, int position, Mailbox<JobContext> reports, Mailbox<RunOutput> printed)
    {
        (_columns, _position, _reports, _printed) = (columns, position, reports, printed);
        FencingToken = columns.FirstToken + position;
        Namespace = columns.Namespace;
        Queue = columns.Queue;
    }

    /// <summary>
    /// Whether the job must run alone on this worker. Set after two workers were lost while running the job, since it
    /// may have crashed them.
    /// </summary>
    internal bool IsAlone => _message is { Isolate: true };

    private V1.Lease Proto => _message ??= _columns!.MessageOf(_position);

    /// <summary>The job's ID.</summary>
    public string Id => Proto.Id;

    /// <summary>
    /// The number that the cluster assigned to the job. It is the same for all attempts, and differs for a later job
    /// that reuses the <see cref="Id"/>.
    /// </summary>
    public long SequenceNumber => Proto.JobSeq;

    /// <summary>The job's type.</summary>
    public string Type => _columns?.Common.Type ?? Proto.Type;

    /// <summary>The job's namespace.</summary>
    public string Namespace { get; }

    /// <summary>The job's queue.</summary>
    public string Queue { get; }

    /// <summary>The job's fairness key, as in <see cref="JobRequest.Key"/>; empty if it has none.</summary>
    public string Key => _columns?.KeyOf(_position) ?? Proto.Key;

    /// <summary>The submitted data, up to 256 KiB.</summary>
    public ReadOnlyMemory<byte> Payload => _message?.Payload.Memory ?? _columns!.PayloadOf(_position);

    /// <summary>The payload's format, such as <c>application/json</c>; empty if it was not given.</summary>
    public string ContentType => Proto.ContentType;

    /// <summary>The submitted headers, such as a trace context.</summary>
    public IReadOnlyDictionary<string, string> Headers => Proto.Headers.AsReadOnly();

    /// <summary>
    /// For a continuation (<see cref="JobRequest.OnSuccess"/>): the result of the job that it follows. Otherwise empty.
    /// </summary>
    public ReadOnlyMemory<byte> PredecessorResult => _message?.ParentResult.Memory ?? default;

    /// <summary>True if <see cref="PredecessorResult"/> is only the start of a longer result.</summary>
    public bool IsPredecessorResultTruncated => _message is { ParentResultTruncated: true };

    /// <summary>The submitted labels.</summary>
    public IReadOnlyDictionary<string, string> Labels => Proto.Labels.AsReadOnly();

    /// <summary>The job's priority: 0 is the most urgent, 7 the least.</summary>
    public int Priority => Proto.Priority;

    /// <summary>The attempt number, starting at 1.</summary>
    public int Attempt => Proto.Attempt;

    /// <summary>
    /// A number that increases with each lease of the job. Pass it to the database that the handler writes to, and
    /// reject writes with a lower number than the last. A stalled worker that has lost its lease then cannot overwrite
    /// the next worker's results.
    /// </summary>
    public long FencingToken { get; }

    /// <summary>
    /// An ID that is the same for all attempts of the job. Use it as an idempotency key for effects that must happen
    /// only once, such as a payment.
    /// </summary>
    public string ExecutionId => Proto.ExecutionId;

    /// <summary>Name of the schedule that started this job; empty if it was submitted directly.</summary>
    public string Schedule => _columns is null ? Proto.Schedule : "";

    /// <summary>
    /// The name of this job's batch; empty if there is none. A job started by a schedule has its own batch. The handler
    /// can add jobs to the batch with <see cref="JobRequest.Batch"/>.
    /// </summary>
    public string BatchName => Schedule.Length > 0 ? Id : _columns is null ? Proto.Batch : "";

    /// <summary>
    /// The scheduled fire time, such as the day of a daily report, with the offset of <see cref="TimeZone"/>. It does
    /// not change if the job runs late. Null if the job was submitted directly.
    /// </summary>
    public DateTimeOffset? ScheduledFireTime => Schedule.Length == 0 ? null
        : DateTimeOffset.FromUnixTimeMilliseconds(Proto.ScheduledFireTimeMs)
            .ToOffset(TimeSpan.FromMinutes(Proto.UtcOffsetMinutes));

    /// <summary>
    /// The IANA time zone of the schedule, such as <c>Asia/Tokyo</c> or <c>UTC</c>. Empty if the job was submitted
    /// directly.
    /// </summary>
    public string TimeZone => Schedule.Length == 0 ? "" : Proto.TimeZone.OrNull() ?? "UTC";

    /// <summary>When the job was due.</summary>
    public DateTimeOffset Due => DateTimeOffset.FromUnixTimeMilliseconds(_columns?.Common.DueMs ?? Proto.DueMs);

    /// <summary>When the job was leased to the worker, by the cluster's clock.</summary>
    public DateTimeOffset LeasedAt => DateTimeOffset.FromUnixTimeMilliseconds(Proto.LeasedMs);

    /// <summary>
    /// The run timeout; <see cref="Timeout.InfiniteTimeSpan"/> for none. When it elapses, the handler's cancellation
    /// token is cancelled, and the attempt fails unless the handler returns success anyway.
    /// </summary>
    public TimeSpan RunTimeout =>
        (_columns?.Common.RunTimeoutMs ?? Proto.RunTimeoutMs) is > 0 and var ms
            ? TimeSpan.FromMilliseconds(ms)
            : Timeout.InfiniteTimeSpan;

    /// <summary>
    /// Why the handler's token was cancelled; <see cref="Sdk.StopReason.None"/> while the token is not cancelled.
    /// </summary>
    public StopReason StopReason
    {
        get => _stopReason;
        internal set => _stopReason = value;
    }

    /// <summary>
    /// Creates a context for testing a handler: <c>await handler.RunAsync(order, JobContext.ForTest(),
    /// cancellationToken)</c>. Its steps run and their saves succeed. A wait or a group with children throws
    /// <see cref="JobSuspendedException"/>, and it has no dependencies.
    /// </summary>
    /// <param name="attempt">
    /// The attempt number, starting at 1. It is also used as the <see cref="FencingToken"/>.
    /// </param>
    /// <param name="id">The job's ID, also used as the <see cref="ExecutionId"/>.</param>
    /// <param name="payload">The submitted data. Default: empty.</param>
    /// <param name="fireTime">
    /// Simulates a schedule run with this fire time, in whole milliseconds. Default: none.
    /// </param>
    /// <param name="stopReason">The simulated reason for cancelling the handler. Default: none.</param>
    /// <param name="headers">The headers. Default: none.</param>
    /// <param name="savedState">
    /// The steps to resume from, as <c>{"steps":[["name","done",VALUE]]}</c>. Default: none.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="attempt"/> is less than 1.</exception>
    public static JobContext ForTest(
        int attempt = 1,
        string id = "test",
        ReadOnlyMemory<byte> payload = default,
        DateTimeOffset? fireTime = null,
        StopReason stopReason = StopReason.None,
        IReadOnlyDictionary<string, string>? headers = null,
        ReadOnlyMemory<byte> savedState = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(attempt, 1);
        ArgumentException.ThrowIfNullOrEmpty(id);
        var occurrenceMs = fireTime?.ToUnixTimeMilliseconds() ?? 0;
        var lease = new V1.Lease
        {
            Id = id,
            ExecutionId = id,
            Type = "test",
            Attempt = attempt,
            Payload = ByteString.CopyFrom(payload.Span),
            SavedState = ByteString.CopyFrom(savedState.Span),
            Schedule = fireTime is null ? "" : "test",
            ScheduledFireTimeMs = occurrenceMs,
            UtcOffsetMinutes = fireTime?.TotalOffsetMinutes ?? 0,
            DueMs = occurrenceMs,
            LeasedMs = occurrenceMs,
        };
        Messages.Copy(headers, lease.Headers);
        return new JobContext(lease, attempt, "default", "default") { StopReason = stopReason };
    }

    /// <summary>
    /// Reports the handler's progress, which <see cref="JobInfo.Progress"/> shows. The call is cheap enough for every
    /// pass of a loop: the worker sends only the latest report, about once a second. A report may be lost.
    /// </summary>
    /// <param name="percent">0 to 100. Lower and higher values count as 0 and 100.</param>
    /// <param name="note">A human-readable note, truncated to 256 characters. Default: empty.</param>
    public void ReportProgress(int percent, string note = "")
    {
        var progress = new V1.Progress
        {
            FencingToken = FencingToken,
            Percent = Math.Clamp(percent, 0, 100),
            Note = Cut(note ?? ""),
        };
        if (Interlocked.Exchange(ref _progress, progress) is null)
        {
            _reports?.Post(this);
        }
    }

    /// <summary>
    /// Appends a line to this attempt's output, which <c>schedctl job log</c> shows live. It never waits for the
    /// network. The cluster retains only the first and last 64 KiB.
    /// </summary>
    /// <param name="line">The text, without its line break.</param>
    public void Print(string line) => Print(Encoding.UTF8.GetBytes(line + "\n"));

    /// <summary>Adds bytes to the output of this attempt, as <see cref="Print(string)"/> does with a line.</summary>
    /// <param name="bytes">The bytes, such as a child process's output.</param>
    public void Print(ReadOnlySpan<byte> bytes)
    {
        var output = LazyInitializer.EnsureInitialized(ref _output, () => new RunOutput(Proto.JobSeq, FencingToken));
        if (output.Add(bytes))
        {
            _printed?.Post(output);
        }
    }

    /// <summary>Waits until the output is uploaded or the upload fails.</summary>
    internal Task WhenOutputIsKeptAsync()
    {
        if (_output is not { } output || _printed is null)
        {
            return Task.CompletedTask;
        }

        var kept = output.WhenKeptAsync();
        _printed.Post(output);
        return kept;
    }

    /// <summary>Returns and clears the pending progress report; null if there is none.</summary>
    internal V1.Progress? TakeProgress() => Interlocked.Exchange(ref _progress, null);

    // Truncates the note without splitting a surrogate pair.
    private static string Cut(string note) => note.Length <= MaxNoteChars ? note
        : note[..(char.IsHighSurrogate(note[MaxNoteChars - 1]) ? MaxNoteChars - 1 : MaxNoteChars)];
}

using System.Diagnostics;
using Grpc.Core;
using Sched.Wire.Api;
using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

/// <summary>
/// Submits, reads, lists and changes jobs. <see cref="Schedules"/> manages recurring jobs, <see cref="Admin"/> queues
/// and the cluster, and <see cref="BulkOperations"/> operations on many jobs; all share the connections. The client is
/// thread-safe; create one per process.
/// <para>
/// A failed request is retried on the next node until it succeeds or <see cref="SchedClientOptions.Timeout"/> elapses.
/// Every method throws <see cref="SchedException"/> when the cluster rejects the request or no node responds, and
/// <see cref="OperationCanceledException"/> on cancellation. Methods whose names end in <c>Many</c> report per-item
/// rejections in the item's result instead.
/// </para>
/// <para>
/// Methods that create jobs, batches or schedules throw <see cref="InvalidOperationException"/> inside a
/// <see cref="System.Transactions.TransactionScope"/>, because a rollback would not undo them. Use
/// <see cref="System.Transactions.TransactionScopeOption.Suppress"/> to make the call regardless.
/// </para>
/// </summary>
/// <example>
/// <code>
/// using var sched = new SchedClient(new SchedClientOptions { Endpoints = ["http://127.0.0.1:7070"] });
/// var submitted = await sched.SubmitAsync(new JobRequest { Type = "report" }, cancellationToken);
/// var info = await sched.GetAsync(submitted.Id, cancellationToken);
/// Console.WriteLine(info.State);
/// </code>
/// </example>
public sealed partial class SchedClient : IDisposable
{
    private readonly ClientCore _core;
    private readonly bool _isOwner;

    /// <summary>Creates a client. It connects on the first call.</summary>
    /// <param name="options">The endpoints and timeouts; null for the defaults.</param>
    /// <exception cref="ArgumentException">An endpoint is malformed, or an option is out of range.</exception>
    public SchedClient(SchedClientOptions? options = null)
        : this(new ClientCore(options ??= new SchedClientOptions()), options.Namespace, isOwner: true)
    {
    }

    private SchedClient(ClientCore core, string namespaceName, bool isOwner)
    {
        _core = core;
        _isOwner = isOwner;
        Namespace = namespaceName;
        Schedules = new ScheduleClient(core, namespaceName);
        Calendars = new CalendarClient(core, namespaceName);
        Admin = new SchedAdmin(core, namespaceName);
        Keys = new KeyClient(core, namespaceName, PauseSource.Application);
        BulkOperations = new BulkOperationClient(core, namespaceName);
        Batches = new BatchClient(core, namespaceName);
    }

    /// <summary>
    /// The namespace of all calls. If empty, the default described in <see cref="SchedClientOptions.Namespace"/>
    /// applies.
    /// </summary>
    public string Namespace { get; }

    /// <summary>Creates, reads and changes schedules: jobs that recur.</summary>
    public ScheduleClient Schedules { get; }

    /// <summary>Manages the calendars of non-business days that schedules share.</summary>
    public CalendarClient Calendars { get; }

    /// <summary>Manages queues and reports the cluster's status.</summary>
    public SchedAdmin Admin { get; }

    /// <summary>Manages the limits, weight and pause of individual fairness keys.</summary>
    public KeyClient Keys { get; }

    /// <summary>
    /// A call invoker for RPCs that the SDK does not wrap, such as operator RPCs: <c>new
    /// QueueService.QueueServiceClient(client.Invoker)</c>. It uses this client's retries and error handling. Set the
    /// namespace in each request. All call options except the cancellation token are ignored.
    /// </summary>
    public CallInvoker Invoker => _core.Invoker;

    /// <summary>Changes any number of jobs that match a filter.</summary>
    public BulkOperationClient BulkOperations { get; }

    /// <summary>
    /// Opens and closes batches: groups of jobs with follow-up jobs that run when the whole group has finished.
    /// </summary>
    public BatchClient Batches { get; }

    /// <summary>
    /// Returns a client for another namespace. It shares this client's connections and lifetime, so it need not be
    /// disposed.
    /// </summary>
    /// <param name="name">The other namespace.</param>
    public SchedClient InNamespace(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return new SchedClient(_core, name, isOwner: false);
    }

    /// <summary>
    /// Returns a client that acts on behalf of a user of your application, whose name appears in the audit log. It
    /// shares this client's connections and lifetime, so it need not be disposed.
    /// </summary>
    /// <param name="name">See <see cref="SchedClientOptions.ClientName"/>.</param>
    /// <param name="allowStaleReads">See <see cref="SchedClientOptions.AllowStaleReads"/>.</param>
    public SchedClient OnBehalfOf(string name, bool allowStaleReads = false)
    {
        ArgumentNullException.ThrowIfNull(name);
        var options = _core.Options with { ClientName = name, AllowStaleReads = allowStaleReads };
        return new SchedClient(new ClientCore(_core, options), Namespace, isOwner: false);
    }

    /// <summary>
    /// Submits one job. When the task completes, the job is on disk on a majority of the nodes. Concurrent calls are
    /// batched, so submitting from many threads is fast.
    /// </summary>
    /// <param name="request">The job.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The job may still be submitted.</param>
    /// <exception cref="ArgumentException">The request has both a due time and a delay.</exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.JobIdReused"/>: the ID belongs to a job with other content;
    /// <see cref="ErrorReasons.UniqueConflict"/>: another unfinished job has the same unique key.
    /// </exception>
    /// <example>
    /// <code>
    /// var request = new JobRequest
    /// {
    ///     Id = "receipt-7",
    ///     Type = "receipt",
    ///     Payload = "anna@example.org"u8.ToArray(),
    ///     Delay = TimeSpan.FromMinutes(5),
    /// };
    /// await client.SubmitAsync(request, cancellationToken);
    /// </code>
    /// </example>
    public Task<SubmittedJob> SubmitAsync(JobRequest request, CancellationToken cancellationToken = default)
    {
        Check(request);
        AmbientTransaction.ThrowIfAny();
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromCanceled<SubmittedJob>(cancellationToken);
        }

        return _core.Caller.Encoder.HasCodec
            ? EncodeAndPostAsync(request, cancellationToken)
            : PostAsync(request, cancellationToken);
    }

    /// <summary>
    /// Submits any number of jobs, up to <see cref="SchedClientOptions.MaxJobsPerRequest"/> in a request. The cluster
    /// accepts or rejects each job individually, and the call throws if it has rejected any.
    /// <para>
    /// Jobs with the same queue and key, or the same unique key, are submitted in the order of the list. The call stops
    /// at the first failure for which <see cref="SubmitResult.CanResubmit"/> is true: the unsent jobs fail with the
    /// same error, so that resubmitting the failed jobs keeps the order. Any other rejection affects only the later
    /// jobs that name the job in <see cref="JobRequest.After"/>. They fail with <see cref="ErrorReasons.JobNotFound"/>.
    /// </para>
    /// <para>
    /// Adjacent jobs without an ID that differ only in due time, payload and key are sent together. They are also
    /// stored together, which is fastest, if they are grouped by <see cref="JobRequest.Key"/> and in due order.
    /// </para>
    /// </summary>
    /// <param name="requests">The jobs.</param>
    /// <param name="cancellationToken">Cancels the request. Some of the jobs may still be submitted.</param>
    /// <returns>One result per job, in the order of the requests.</returns>
    /// <exception cref="ArgumentException">A request has both a due time and a delay.</exception>
    /// <exception cref="SubmitManyException">Some jobs were rejected. It has the results of all.</exception>
    public Task<IReadOnlyList<SubmitResult>> SubmitManyAsync(
        IReadOnlyList<JobRequest> requests, CancellationToken cancellationToken = default)
    {
        CheckAll(requests);
        return _core.Executor.RunAsync(async () =>
        {
            var results = await SubmitAllAsync(requests, cancellationToken);
            SubmitManyException.ThrowIfAnyFailed(results);
            return results;
        });
    }

    /// <summary>Like <see cref="SubmitManyAsync"/>, but returns a rejection in the job's result.</summary>
    /// <param name="requests">The jobs.</param>
    /// <param name="cancellationToken">Cancels the request. Some of the jobs may still be submitted.</param>
    /// <returns>One result per job, in order. Check each <see cref="SubmitResult.Error"/>.</returns>
    /// <exception cref="ArgumentException">A request has both a due time and a delay.</exception>
    public Task<IReadOnlyList<SubmitResult>> TrySubmitManyAsync(
        IReadOnlyList<JobRequest> requests, CancellationToken cancellationToken = default)
    {
        CheckAll(requests);
        return _core.Executor.RunAsync(() => SubmitAllAsync(requests, cancellationToken));
    }

    /// <summary>Reads one job, finished or not. The response reflects every change made before the call.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.JobNotFound"/>: the job does not exist, or its retention has expired.
    /// </exception>
    public Task<JobInfo> GetAsync(string id, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var request = new V1.GetJobRequest { Namespace = Namespace, Id = id };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).GetJobAsync(request, options),
            static job => new JobInfo(job),
            cancellationToken);
    }

    /// <summary>
    /// Reads a chunk of a job's output, even while it runs. For the next chunk, pass
    /// <see cref="OutputPart.NextOffset"/>, until <see cref="OutputPart.Data"/> is empty.
    /// </summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="fencingToken">
    /// The fencing token of the lease whose output to read. Default: the most recent lease.
    /// </param>
    /// <param name="offset">The number of bytes to skip.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.JobNotFound"/>: the job or the lease does not exist.
    /// </exception>
    public Task<OutputPart> GetOutputAsync(
        string id, long fencingToken = 0, long offset = 0, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var request = new V1.GetOutputRequest
        {
            Namespace = Namespace,
            Id = id,
            FencingToken = fencingToken,
            Offset = offset,
        };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).GetOutputAsync(request, options),
            static part => new OutputPart(part.FencingToken, part.Offset, part.Data.Memory),
            cancellationToken);
    }

    /// <summary>Closes the connections. Calls in progress fail.</summary>
    public void Dispose()
    {
        if (_isOwner)
        {
            _core.Dispose();
        }
    }

    private static void CheckAll(IReadOnlyList<JobRequest> requests)
    {
        ArgumentNullException.ThrowIfNull(requests);
        AmbientTransaction.ThrowIfAny();
        foreach (var request in requests)
        {
            Check(request);
        }
    }

    private static void Check(JobRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        request.ThrowIfDueAndDelay(nameof(request));

        // Check the nesting depth locally: a job too deep for the node to parse would fail every job in the same
        // request.
        if (request.IsTooDeep)
        {
            var field = new FieldViolation(Nesting.Field, $"it {Nesting.Error}");
            throw new SchedException(ErrorCode.InvalidArgument, ErrorReasons.InvalidField, $"The job {Nesting.Error}")
            {
                Fields = [field],
            };
        }
    }

    private static bool HasId(JobRequest request) => !request.NeedsGeneratedId;

    private static bool CanResubmit(SubmitResult result) => result.CanResubmit;

    // If the client generated the ID, a duplicate can only come from its own retry, so do not report it to the caller.
    private static SubmittedJob ToOwnView(JobRequest request, SubmittedJob job) =>
        HasId(request) ? job : job with { IsDuplicate = false };

    private V1.JobSpec ToSpec(JobRequest request) => ToSpec(request, HasId(request) ? request.Id! : _core.Ids.Next());

    private static V1.JobSpec ToSpec(JobRequest request, string id)
    {
        var job = request.ToMessage(id);
        Telemetry.Link(job);
        return job;
    }

    private Task<SubmittedJob> PostAsync(JobRequest request, CancellationToken cancellationToken)
    {
        var submit = NewSubmit(request, cancellationToken);
        _core.Inbox.Post(submit);
        return submit.Completion.WaitAsync(cancellationToken);
    }

    private async Task<SubmittedJob> EncodeAndPostAsync(JobRequest request, CancellationToken cancellationToken) =>
        await PostAsync(await EncodeAsync(request, cancellationToken), cancellationToken);

    private async ValueTask<JobRequest> EncodeAsync(JobRequest request, CancellationToken cancellationToken) =>
        JobRequest.Of(await _core.Caller.Encoder.EncodeAsync(request.ToMessage(request.Id), cancellationToken));

    // Prepares a submission on the caller's thread. If the request has no ID, the ID is left empty and generated later
    // on the client's task scheduler, because the ID generator is not thread-safe.
    private PendingSubmit NewSubmit(JobRequest request, CancellationToken cancellationToken)
    {
        var ofCaller = Activity.Current;
        var activity = Telemetry.StartSubmit(request, Namespace);
        var job = ToSpec(request, HasId(request) ? request.Id! : "");
        if (activity is not null)
        {
            Activity.Current = ofCaller;
        }

        return new PendingSubmit(Namespace, job, _core.Options.TimeProvider, cancellationToken)
        {
            HasNewId = !HasId(request),
            Activity = activity,
            Deadline = _core.Caller.NewDeadline(),
        };
    }

    private async Task<IReadOnlyList<SubmitResult>> SubmitAllAsync(
        IReadOnlyList<JobRequest> requests, CancellationToken cancellationToken)
    {
        var begun = _core.Options.TimeProvider.GetTimestamp();
        if (_core.Caller.Encoder.HasCodec)
        {
            var encoded = new List<JobRequest>(requests.Count);
            foreach (var request in requests)
            {
                encoded.Add(await EncodeAsync(request, cancellationToken));
            }

            requests = encoded;
        }

        var pipeline = new SubmitPipeline<JobRequest>(
            static request => request.Proto, some => SubmitSomeAsync(some, cancellationToken), FailUnsent, CanResubmit);
        var results = await pipeline.SendAsync(BlockCall.SplitIntoRequests(requests, _core.Options.MaxJobsPerRequest));
        Telemetry.MeasureSubmit(_core.Options.TimeProvider.GetElapsedTime(begun), error: null);
        return results;
    }

    private async Task<IReadOnlyList<SubmitResult>> SubmitSomeAsync(
        JobRequest[] requests, CancellationToken cancellationToken)
    {
        var ids = _core.Ids.NextSeries();
        if (await _core.Block.TrySendAsync(Namespace, requests, ids, cancellationToken) is { } together)
        {
            return together;
        }

        var results = await SendAllAsync([.. requests.Select((request, i) =>
            HasId(request) ? ToSpec(request) : ToSpec(request, ids(i)))], CanResubmit, cancellationToken);
        return [.. results.Zip(requests, static (result, request) =>
            result.Job is { } job ? new SubmitResult(result.Id, ToOwnView(request, job)) : result)];
    }

    private async Task<IReadOnlyList<SubmitResult>> SendAllAsync(
        V1.JobSpec[] jobs, Predicate<SubmitResult> stopsCall, CancellationToken cancellationToken)
    {
        var pipeline = new SubmitPipeline<V1.JobSpec>(
            static job => job,
            async some => await _core.Submit.SendAsync(
                Namespace, some, CallDeadline.At(_core.Caller.NewDeadline()), new SubmitResult[some.Length],
                stopsCall, cancellationToken),
            static (job, error) => new SubmitResult(job.Id, error),
            stopsCall);
        var results = await pipeline.SendAsync(
            RequestChunker.Cut(jobs, _core.Options.MaxJobsPerRequest).Select(static some => some.ToArray()));
        foreach (var (job, result) in jobs.Zip(results))
        {
            Telemetry.EndSubmit(job, result.Error);
        }

        return results;
    }

    private SubmitResult FailUnsent(JobRequest request, SchedException error)
    {
        var job = ToSpec(request);
        Telemetry.EndSubmit(job, error);
        return new SubmitResult(job.Id, error);
    }
}

using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using V1Schedules = Sched.V1.ScheduleService.ScheduleServiceClient;

namespace Sched.Sdk;

/// <summary>
/// Creates, reads and changes schedules, which submit recurring jobs. Get it from <see cref="SchedClient.Schedules"/>;
/// it shares that client's namespace, connections and error handling.
/// </summary>
public sealed class ScheduleClient
{
    // The maximum number of read-modify-write attempts in UpdateAsync. It is reached only if other callers keep
    // changing the schedule.
    private const int MaxUpdateTries = 10;

    private readonly ClientCore _core;
    private readonly string _namespace;

    internal ScheduleClient(ClientCore core, string namespaceName)
    {
        _core = core;
        _namespace = namespaceName;
    }

    /// <summary>
    /// Creates a schedule or replaces its definition. Idempotent. Occurrences before the change use the old definition.
    /// </summary>
    /// <param name="schedule">The complete definition: unset properties are reset to their defaults.</param>
    /// <param name="cancellationToken">Cancels the request. The schedule may still be changed.</param>
    /// <exception cref="ArgumentException">The job has an ID, a due time, a delay or a unique key.</exception>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/>; <see cref="ErrorReasons.NeverFires"/>: no occurrence matches the times;
    /// <see cref="ErrorReasons.EtagMismatch"/>: the schedule has changed since its etag was read.
    /// </exception>
    /// <example>
    /// <code>
    /// var schedule = new ScheduleRequest
    /// {
    ///     Name = "nightly-report",
    ///     Times = new ScheduleTimes { Cron = ["30 2 * * *"], TimeZone = "Europe/Berlin" },
    ///     Job = new JobRequest { Type = "report" },
    /// };
    /// await client.Schedules.PutAsync(schedule, cancellationToken);
    /// </code>
    /// </example>
    public Task<ScheduleResult> PutAsync(ScheduleRequest schedule, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(schedule);
        return RequestChunker.SingleAsync(PutManyAsync([schedule], validateOnly: false, cancellationToken));
    }

    /// <summary>
    /// Creates or replaces multiple schedules, up to 1,000 per request; see <see cref="PutAsync"/>. The cluster accepts
    /// or rejects each schedule individually; a rejection is returned in the schedule's result, not thrown.
    /// </summary>
    /// <param name="schedules">The complete definitions.</param>
    /// <param name="validateOnly">Dry run: only report what would change and any errors.</param>
    /// <param name="cancellationToken">Cancels the request. Some of the schedules may still be changed.</param>
    /// <returns>One result per schedule, in the order of the definitions.</returns>
    /// <exception cref="ArgumentException">A job has an ID, a due time, a delay or a unique key.</exception>
    public Task<IReadOnlyList<ScheduleResult>> PutManyAsync(
        IReadOnlyList<ScheduleRequest> schedules,
        bool validateOnly = false,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(schedules);
        AmbientTransaction.ThrowIfAny();
        foreach (var schedule in schedules)
        {
            Check(schedule);
        }

        V1.PutSchedule[] puts = [.. schedules.Select(Messages.ToPut)];
        return _core.Executor.RunAsync(async () =>
        {
            for (var i = 0; i < puts.Length; i++)
            {
                puts[i] = await _core.Caller.Encoder.EncodeAsync(puts[i], cancellationToken);
            }

            var results = new List<ScheduleResult>(puts.Length);
            foreach (var part in RequestChunker.Cut(puts, RequestChunker.MaxItems))
            {
                results.AddRange(await RequestChunker.SendOrHalveAsync(part, SendAsync));
            }

            return (IReadOnlyList<ScheduleResult>)results;
        });

        async Task<IEnumerable<ScheduleResult>> SendAsync(ArraySegment<V1.PutSchedule> part)
        {
            var request = new V1.PutSchedulesRequest
            {
                Namespace = _namespace,
                Schedules = { part },
                ValidateOnly = validateOnly,
            };
            var response = await _core.Caller.CallAsync(
                (invoker, options) => new V1Schedules(invoker).PutSchedulesAsync(request, options), cancellationToken);
            return part.Zip(response.Results, static (put, result) => Messages.ToSchedule(put.Schedule.Name, result));
        }
    }

    /// <summary>
    /// Updates a schedule's definition: reads the schedule, calls <paramref name="change"/>, and puts the result.
    /// Retries up to ten times if the schedule changes concurrently.
    /// </summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="change">
    /// Maps the current definition to the new definition, such as <c>old => old with { Labels = labels }</c>. It may be
    /// called several times.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The schedule may still be changed.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.ScheduleNotFound"/>, or as for <see cref="PutAsync"/>.
    /// </exception>
    public async Task<ScheduleResult> UpdateAsync(
        string name, Func<ScheduleRequest, ScheduleRequest> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        AmbientTransaction.ThrowIfAny();
        for (var tries = 1; ; tries++)
        {
            var changed = change((await GetAsync(name, cancellationToken)).Request);
            try
            {
                return await PutAsync(changed, cancellationToken);
            }
            catch (SchedException e) when (e.Reason == ErrorReasons.EtagMismatch && tries < MaxUpdateTries)
            {
                // Another caller changed the schedule first. Reread it and retry.
            }
        }
    }

    /// <summary>Reads one schedule, with its upcoming occurrences and recent outcomes.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.ScheduleNotFound"/>: there is no such schedule.
    /// </exception>
    public Task<ScheduleInfo> GetAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var request = new V1.GetScheduleRequest { Namespace = _namespace, Name = name };
        return _core.CallAsync(
            (invoker, options) => new V1Schedules(invoker).GetScheduleAsync(request, options),
            static schedule => new ScheduleInfo(schedule),
            cancellationToken);
    }

    /// <summary>Reports whether a schedule's next run will start under current conditions, and if not, why.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="zone">The time zone of the times in the response; empty for the schedule's own.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.ScheduleNotFound"/>.</exception>
    public Task<ScheduleCheck> CheckAsync(
        string name, string zone = "", CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var request = new V1.GetScheduleRequest { Namespace = _namespace, Name = name, TimeZone = zone };
        return _core.CallAsync(
            (invoker, options) => new V1Schedules(invoker).CheckScheduleAsync(request, options),
            static check => new ScheduleCheck(check),
            cancellationToken);
    }

    /// <summary>Lists the namespace's schedules in no particular order, across all pages.</summary>
    /// <param name="labels">List only schedules that have all of these labels; null for all schedules.</param>
    /// <param name="lateOnly">
    /// List only late schedules: no run has succeeded within <see cref="SchedulePolicy.LateAfter"/>.
    /// </param>
    /// <param name="failedOnly">List only schedules whose last run has failed.</param>
    /// <param name="contains">
    /// List only schedules whose name or any label value contains this string (case-insensitive).
    /// </param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    public IAsyncEnumerable<ScheduleInfo> ListAsync(
        IReadOnlyDictionary<string, string>? labels = null,
        bool lateOnly = false,
        bool failedOnly = false,
        string contains = "",
        CancellationToken cancellationToken = default) =>
        ListPagesAsync(new() { Late = lateOnly, Failed = failedOnly, Contains = contains }, labels, cancellationToken);

    /// <summary>Lists one customer's schedules, across all pages: <c>ListAsync(new() { Key = "17" })</c>.</summary>
    /// <param name="filter">Selects the schedules; null for all.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    [OverloadResolutionPriority(1)]
    public IAsyncEnumerable<ScheduleInfo> ListAsync(
        ScheduleFilter? filter, CancellationToken cancellationToken = default) =>
        ListPagesAsync(
            new() { Key = filter?.Key ?? "", NamePrefix = filter?.NamePrefix ?? "" }, filter?.Labels,
            cancellationToken);

    /// <summary>Validates times, such as those that a customer has typed, and returns when they would fire.</summary>
    /// <param name="times">The times. Nothing is stored.</param>
    /// <param name="name">The schedule's name, which matters only for <c>H</c> in a cron expression.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/>, <see cref="ErrorReasons.NeverFires"/> or
    /// <see cref="ErrorReasons.CalendarNotFound"/>.
    /// </exception>
    public Task<SchedulePreview> PreviewAsync(
        ScheduleTimes times, string? name = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(times);
        var request = new V1.PreviewScheduleRequest
        {
            Namespace = _namespace,
            Name = name ?? "",
            Times = times.Proto.Clone(),
        };
        return _core.CallAsync(
            (invoker, options) => new V1Schedules(invoker).PreviewScheduleAsync(request, options),
            static preview => new SchedulePreview(preview.Description, Messages.ToNext(preview.Next)),
            cancellationToken);
    }

    /// <summary>Pauses a schedule: it starts no new runs. Existing runs continue.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="cancellationToken">Cancels the request. The schedule may still be paused.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.ScheduleNotFound"/>.</exception>
    public Task<ScheduleResult> PauseAsync(
        string name, string note = "", CancellationToken cancellationToken = default) =>
        RequestChunker.SingleAsync(PauseManyAsync([name], note, cancellationToken));

    /// <summary>Pauses multiple schedules; see <see cref="PauseAsync"/>.</summary>
    /// <param name="names">The schedules' names, sent 1,000 at a time.</param>
    /// <param name="note">The reason for pausing; see <see cref="PauseAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the request. Some of the schedules may still be paused.</param>
    /// <returns>One result per name, in the order of the names.</returns>
    public Task<IReadOnlyList<ScheduleResult>> PauseManyAsync(
        IReadOnlyList<string> names, string note = "", CancellationToken cancellationToken = default) =>
        ChangeManyAsync(
            names,
            new V1.ChangeSchedulesRequest { Note = note },
            static (client, request, options) => client.PauseSchedulesAsync(request, options),
            cancellationToken);

    /// <summary>Resumes a paused schedule.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="catchUp">
    /// Treat the pause as an outage, so that <see cref="SchedulePolicy.Misfire"/> applies to missed occurrences.
    /// Default: they are skipped.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The schedule may still be resumed.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.ScheduleNotFound"/>.</exception>
    public Task<ScheduleResult> ResumeAsync(
        string name, bool catchUp = false, CancellationToken cancellationToken = default) =>
        RequestChunker.SingleAsync(ResumeManyAsync([name], catchUp, cancellationToken));

    /// <summary>Resumes multiple paused schedules; see <see cref="ResumeAsync"/>.</summary>
    /// <param name="names">The schedules' names, sent 1,000 at a time.</param>
    /// <param name="catchUp">
    /// Whether the misfire policy applies to occurrences missed during the pause; see <see cref="ResumeAsync"/>.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. Some of the schedules may still be resumed.</param>
    /// <returns>One result per name, in the order of the names.</returns>
    public Task<IReadOnlyList<ScheduleResult>> ResumeManyAsync(
        IReadOnlyList<string> names, bool catchUp = false, CancellationToken cancellationToken = default) =>
        ChangeManyAsync(
            names,
            new V1.ChangeSchedulesRequest { CatchUp = catchUp },
            static (client, request, options) => client.ResumeSchedulesAsync(request, options),
            cancellationToken);

    /// <summary>
    /// Deletes a schedule and cancels its waiting runs. A schedule created later with the same name starts fresh.
    /// </summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="cancelRunning">Ask the handlers of running jobs to stop, too. Default: they finish.</param>
    /// <param name="cancellationToken">Cancels the request. The schedule may still be deleted.</param>
    /// <returns>The result; <see cref="ScheduleResult.Existed"/> is false if there was no such schedule.</returns>
    public Task<ScheduleResult> DeleteAsync(
        string name, bool cancelRunning = false, CancellationToken cancellationToken = default) =>
        RequestChunker.SingleAsync(DeleteManyAsync([name], cancelRunning, cancellationToken));

    /// <summary>
    /// Deletes a schedule unless its name already has this version or a higher one. The version is recorded even if
    /// there is no such schedule, so that a delayed put with a lower version cannot create it.
    /// </summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="version">See <see cref="ScheduleRequest.Version"/>.</param>
    /// <param name="cancelRunning">Ask the handlers of running jobs to stop, too. Default: they finish.</param>
    /// <param name="cancellationToken">Cancels the request. The schedule may still be deleted.</param>
    public Task<ScheduleResult> DeleteAsync(
        string name, long version, bool cancelRunning = false, CancellationToken cancellationToken = default) =>
        RequestChunker.SingleAsync(ChangeManyAsync(
            [name],
            new V1.ChangeSchedulesRequest { CancelRunning = cancelRunning, Versions = { version } },
            static (client, request, options) => client.DeleteSchedulesAsync(request, options),
            cancellationToken));

    /// <summary>Deletes multiple schedules; see <c>DeleteAsync</c>.</summary>
    /// <param name="names">The schedules' names, sent 1,000 at a time.</param>
    /// <param name="cancelRunning">
    /// Whether to also cancel the schedules' running jobs; see <c>DeleteAsync</c>.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. Some of the schedules may still be deleted.</param>
    /// <returns>One result per name, in the order of the names.</returns>
    public Task<IReadOnlyList<ScheduleResult>> DeleteManyAsync(
        IReadOnlyList<string> names, bool cancelRunning = false, CancellationToken cancellationToken = default) =>
        ChangeManyAsync(
            names,
            new V1.ChangeSchedulesRequest { CancelRunning = cancelRunning },
            static (client, request, options) => client.DeleteSchedulesAsync(request, options),
            cancellationToken);

    /// <summary>
    /// Lists the schedule change history, newest first, across all pages. Changes are kept for 30 days.
    /// </summary>
    /// <param name="name">The name of an existing or deleted schedule; null for all schedules in the namespace.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.ScheduleNotFound"/>: there is no schedule or change history with this name.
    /// </exception>
    public IAsyncEnumerable<ScheduleChange> ListChangesAsync(
        string? name = null, CancellationToken cancellationToken = default)
    {
        var request = new V1.ListScheduleChangesRequest { Namespace = _namespace, Name = name ?? "" };
        return _core.ListAsync(
            (invoker, options, token) =>
                new V1Schedules(invoker).ListScheduleChangesAsync(new(request) { PageToken = token }, options),
            static page => (page.Changes.Select(static each => new ScheduleChange(each)), page.NextPageToken),
            cancellationToken);
    }

    /// <summary>
    /// Reverts a schedule to an earlier definition, or recreates a deleted schedule. Like any other change, this is
    /// validated, creates a new revision, and can be undone. Occurrences missed while the schedule was deleted do not
    /// run.
    /// </summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="revision">
    /// The <see cref="ScheduleChange.Id"/> of the change that created the definition. Definitions are kept for 30 days
    /// after they are replaced or deleted.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The schedule may still be changed.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.ScheduleNotFound"/>; <see cref="ErrorReasons.InvalidField"/>: there is no such revision,
    /// or it is no longer valid, for example because its time zone is gone.
    /// </exception>
    public Task<ScheduleResult> RevertAsync(
        string name, string revision, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(revision);
        var request = new V1.RevertSchedulesRequest
        {
            Namespace = _namespace,
            Schedules = { new V1.RevertSchedule { Name = name, Revision = revision } },
        };
        return RequestChunker.SingleAsync(_core.CallAsync(
            (invoker, options) => new V1Schedules(invoker).RevertSchedulesAsync(request, options),
            response => (IReadOnlyList<ScheduleResult>)[Messages.ToSchedule(name, response.Results[0])],
            cancellationToken));
    }

    /// <summary>
    /// Undoes changes: restores a schedule's previous definition, recreates a deleted schedule, or deletes a new
    /// schedule. If the definition has changed since, the schedule is left unchanged and the result has
    /// <see cref="ErrorReasons.EtagMismatch"/>; use <see cref="RevertAsync"/>.
    /// </summary>
    /// <param name="changes">
    /// The IDs of the changes (<see cref="ScheduleResult.Change"/> or <see cref="ScheduleChange.Id"/>), sent 1,000 per
    /// request. Keep all changes to one schedule in the same request: undoing a pause is itself a change, which would
    /// conflict with undoing older changes in a later request.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. Some of the changes may still be undone.</param>
    /// <returns>One result per change, in the order of the changes.</returns>
    public Task<IReadOnlyList<ScheduleResult>> UndoAsync(
        IReadOnlyList<string> changes, CancellationToken cancellationToken = default) =>
        _core.ForEachPartAsync(changes, async part =>
        {
            var request = new V1.UndoScheduleChangesRequest { Namespace = _namespace, Changes = { part } };
            var response = await _core.Caller.CallAsync(
                (invoker, options) => new V1Schedules(invoker).UndoScheduleChangesAsync(request, options),
                cancellationToken);
            return response.Results.Select(static result => Messages.ToSchedule(
                result.Changed?.Name ?? result.Error.Metadata.GetValueOrDefault("schedule", ""), result));
        });

    /// <summary>
    /// Runs the schedule's job once, now. It counts as a normal run, so the overlap policy applies to any occurrence
    /// that becomes due while this run is active.
    /// </summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="operationId">
    /// An idempotency key of 1 to 128 characters: a second call with the same ID submits nothing. Default: a new ID,
    /// which deduplicates only the client's own retries.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The job may still be submitted.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.ScheduleNotFound"/>; <see cref="ErrorReasons.InvalidState"/>: the schedule has reached
    /// its limit of active runs.
    /// </exception>
    public Task<SubmittedJob> TriggerAsync(
        string name, string? operationId = null, CancellationToken cancellationToken = default) =>
        SendTriggerAsync(name, payload: null, operationId, cancellationToken);

    /// <summary>
    /// Like <see cref="TriggerAsync"/>, but replaces the payload for this run: of an HTTP job only the request body,
    /// and of a command job only the standard input. The content type stays the same. It also requires the role for
    /// submitting such a job.
    /// </summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="payload">The run's payload, which may be empty. Up to 256 KiB together with follow-ups.</param>
    /// <param name="operationId">An idempotency key; see <see cref="TriggerAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the request. The job may still be submitted.</param>
    /// <exception cref="SchedException">
    /// As for <see cref="TriggerAsync"/>; <see cref="ErrorReasons.JobIdReused"/>: the operation ID was already used
    /// with another payload.
    /// </exception>
    public Task<SubmittedJob> TriggerWithPayloadAsync(
        string name,
        ReadOnlyMemory<byte> payload,
        string? operationId = null,
        CancellationToken cancellationToken = default) =>
        SendTriggerAsync(name, ByteString.CopyFrom(payload.Span), operationId, cancellationToken);

    /// <summary>
    /// Runs the occurrences in a past period, oldest first, using the schedule's current definition. Occurrences that
    /// already ran run again. The cluster creates a separate schedule for the backfill, which runs alongside this
    /// schedule.
    /// </summary>
    /// <param name="name">The schedule's name.</param>
    /// <param name="from">The start of the period. An occurrence at this time runs.</param>
    /// <param name="to">The end of the period, not in the future. An occurrence at this time does not run.</param>
    /// <param name="operationId">An idempotency key; see <see cref="TriggerAsync"/>.</param>
    /// <param name="maxConcurrency">
    /// How many of the runs may be active at the same time, 1 to 1,000. Default: 1, so they run one after the other.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The backfill may still start.</param>
    /// <returns>
    /// The name of the backfill schedule. It can be paused and deleted like any other schedule, and is retained for 14
    /// days after it completes.
    /// </returns>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.ScheduleNotFound"/>; <see cref="ErrorReasons.JobIdReused"/>: the operation ID was
    /// already used with a different period or <paramref name="maxConcurrency"/>.
    /// </exception>
    public Task<string> BackfillAsync(
        string name,
        DateTimeOffset from,
        DateTimeOffset to,
        string? operationId = null,
        int maxConcurrency = 1,
        CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        AmbientTransaction.ThrowIfAny();
        return _core.Executor.RunAsync(async () =>
        {
            var request = new V1.BackfillScheduleRequest
            {
                Namespace = _namespace,
                Name = name,
                From = Messages.ToTimestamp(from),
                To = Messages.ToTimestamp(to),
                OperationId = operationId ?? NewOperation(),
                MaxConcurrency = maxConcurrency,
            };
            return (await _core.Caller.CallAsync(
                (invoker, options) => new V1Schedules(invoker).BackfillScheduleAsync(request, options),
                cancellationToken)).Name;
        });
    }

    internal static void Check(ScheduleRequest schedule)
    {
        ArgumentNullException.ThrowIfNull(schedule);
        if (schedule.Job is { Id: not null } or { Due: not null } or { Delay: not null } or { Unique: not null })
        {
            throw new ArgumentException(
                $"The job of schedule '{schedule.Name}' has an id, a due time, a delay or a unique key. Remove it: the "
                + "schedule gives each run its own id and due time.",
                nameof(schedule));
        }
    }

    // Generates a short operation ID from the last 12 characters of a UUID. It is kept short because it becomes part of
    // the job ID, which should stay readable.
    private string NewOperation() => _core.Ids.Next()[^12..];

    private IAsyncEnumerable<ScheduleInfo> ListPagesAsync(
        V1.ListSchedulesRequest filter,
        IReadOnlyDictionary<string, string>? labels,
        CancellationToken cancellationToken)
    {
        var request = filter.Clone();
        (request.Namespace, request.PageSize) = (_namespace, RequestChunker.MaxItems);
        Messages.Copy(labels, request.Labels);
        return _core.ListAsync(
            (invoker, options, token) =>
                new V1Schedules(invoker).ListSchedulesAsync(new(request) { PageToken = token }, options),
            static page => (page.Schedules.Select(static each => new ScheduleInfo(each)), page.NextPageToken),
            cancellationToken);
    }

    private Task<IReadOnlyList<ScheduleResult>> ChangeManyAsync(
        IReadOnlyList<string> names,
        V1.ChangeSchedulesRequest change,
        Func<V1Schedules, V1.ChangeSchedulesRequest, CallOptions, AsyncUnaryCall<V1.ChangeSchedulesResponse>> call,
        CancellationToken cancellationToken) =>
        _core.ForEachPartAsync(names, async part =>
        {
            var request = change.Clone();
            request.Namespace = _namespace;
            request.Names.Add(part);
            var response = await _core.Caller.CallAsync(
                (invoker, options) => call(new V1Schedules(invoker), request, options), cancellationToken);
            return part.Zip(response.Results, Messages.ToSchedule);
        });

    private Task<SubmittedJob> SendTriggerAsync(
        string name, ByteString? payload, string? operationId, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        AmbientTransaction.ThrowIfAny();
        return _core.Executor.RunAsync(async () =>
        {
            var request = new V1.TriggerScheduleRequest
            {
                Namespace = _namespace,
                Name = name,
                OperationId = operationId ?? NewOperation(),
            };
            if (payload is not null)
            {
                var schedule = _core.Caller.Encoder.HasCodec ? await GetAsync(name, cancellationToken) : null;
                request.Payload = await _core.Caller.Encoder.EncodePayloadAsync(
                    payload, schedule?.Proto.Spec.Job.Key ?? "", request.OperationId, cancellationToken);
            }

            var answer = Messages.ToSubmitted(await _core.Caller.CallAsync(
                (invoker, options) => new V1Schedules(invoker).TriggerScheduleAsync(request, options),
                cancellationToken));
            return operationId is null ? answer with { IsDuplicate = false } : answer;
        });
    }
}

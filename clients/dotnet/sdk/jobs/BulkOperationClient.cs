using System.Runtime.CompilerServices;
using V1Jobs = Sched.V1.JobService.JobServiceClient;

namespace Sched.Sdk;

/// <summary>
/// Changes all jobs that match a filter. Operations run in the cluster, so they continue if this process exits or the
/// leader changes. An operation ignores jobs that are submitted, finish or fail after it starts. The exception is
/// cancelling a whole queue, which also cancels jobs that fail while the operation runs.
/// <para>
/// Starting an operation returns immediately; <see cref="WaitAsync"/> waits for it to finish. Starting is idempotent: a
/// second call with the same ID returns the existing operation.
/// </para>
/// </summary>
public sealed class BulkOperationClient
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LastPause = TimeSpan.FromSeconds(1);

    private readonly ClientCore _core;
    private readonly string _namespace;

    internal BulkOperationClient(ClientCore core, string namespaceName)
    {
        _core = core;
        _namespace = namespaceName;
    }

    /// <summary>Runs dead jobs again, with a new set of attempts. Jobs waiting for a retry run immediately.</summary>
    /// <param name="filter">Selects the jobs.</param>
    /// <param name="spreadOver">
    /// Spreads the jobs' due times evenly over this period, up to 30 days. Default: all are due immediately.
    /// </param>
    /// <param name="allowDuplicateRun">
    /// Also run jobs in the state <see cref="JobState.Unknown"/>. They may have done their work already.
    /// </param>
    /// <param name="startOver">
    /// Discard the jobs' saved state, and give their children new IDs. Default: they continue at their last saves.
    /// </param>
    /// <param name="id">The operation's ID, 1 to 128 characters. Default: a new UUID.</param>
    /// <param name="cancellationToken">Cancels the request. The operation may still start.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.InvalidField"/>.</exception>
    [OverloadResolutionPriority(1)]
    public Task<BulkOperation> RequeueAsync(
        JobFilter filter,
        TimeSpan? spreadOver = null,
        bool allowDuplicateRun = false,
        bool startOver = false,
        string? id = null,
        CancellationToken cancellationToken = default)
    {
        var requeue = new V1.BulkRequeue
        {
            SpreadOver = Messages.ToDuration(spreadOver),
            AllowDuplicateRun = allowDuplicateRun,
            StartOver = startOver,
        };
        return StartAsync(new V1.StartBulkOperationRequest { Requeue = requeue }, filter, id, cancellationToken);
    }

    /// <summary>Runs dead jobs again, with their saved state.</summary>
    public Task<BulkOperation> RequeueAsync(
        JobFilter filter,
        TimeSpan? spreadOver = null,
        bool allowDuplicateRun = false,
        string? id = null,
        CancellationToken cancellationToken = default) =>
        RequeueAsync(filter, spreadOver, allowDuplicateRun, startOver: false, id, cancellationToken);

    /// <summary>
    /// Cancels all matching jobs; see <see cref="SchedClient.CancelAsync"/>. For 24 hours, <see cref="UndoAsync"/> can
    /// restore them, and they count toward the namespace's byte quota.
    /// </summary>
    /// <param name="filter">Selects the jobs. At least one condition must be set.</param>
    /// <param name="force">Revoke the leases of running jobs immediately instead of waiting for their handlers.</param>
    /// <param name="id">The operation's ID, 1 to 128 characters. Default: a new UUID.</param>
    /// <param name="cancellationToken">Cancels the request. The operation may still start.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.InvalidField"/>: the filter is empty.</exception>
    public Task<BulkOperation> CancelAsync(
        JobFilter filter, bool force = false, string? id = null, CancellationToken cancellationToken = default)
    {
        var cancel = new V1.BulkCancel { Force = force };
        return StartAsync(new V1.StartBulkOperationRequest { Cancel = cancel }, filter, id, cancellationToken);
    }

    /// <summary>
    /// Restores the jobs of a <see cref="CancelAsync"/> with their IDs, payloads and due times, and stops that cancel
    /// if it is still running. <see cref="BulkOperation.Rejections"/> reports the jobs that stay cancelled. If a quota
    /// ends the undo early, another undo restores the remaining jobs. No job is restored twice.
    /// </summary>
    /// <param name="cancelId">The ID of the cancel, which must have finished within the last 24 hours.</param>
    /// <param name="id">The ID of the undo, 1 to 128 characters. Default: a new UUID.</param>
    /// <param name="cancellationToken">Cancels the request. The operation may still start.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.BulkOperationNotFound"/>; <see cref="ErrorReasons.InvalidState"/>: the operation cannot
    /// be undone.
    /// </exception>
    public Task<BulkOperation> UndoAsync(
        string cancelId, string? id = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(cancelId);
        var undo = new V1.BulkUndo { Operation = cancelId };
        return StartAsync(new V1.StartBulkOperationRequest { Undo = undo }, new JobFilter(), id, cancellationToken);
    }

    /// <summary>
    /// Gives up the undo of a <see cref="CancelAsync"/>, and stops that cancel if it is still running. Its jobs stay
    /// cancelled, and stop counting toward the namespace's byte quota shortly afterward.
    /// </summary>
    /// <param name="cancelId">The ID of the cancel.</param>
    /// <param name="id">The ID of the discard, 1 to 128 characters. Default: a new UUID.</param>
    /// <param name="cancellationToken">Cancels the request. The operation may still start.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.BulkOperationNotFound"/>; <see cref="ErrorReasons.InvalidState"/>: the operation cannot
    /// be undone anyway.
    /// </exception>
    public Task<BulkOperation> DiscardAsync(
        string cancelId, string? id = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(cancelId);
        var request = new V1.StartBulkOperationRequest { Discard = new V1.BulkDiscard { Operation = cancelId } };
        return StartAsync(request, new JobFilter(), id, cancellationToken);
    }

    /// <summary>Deletes all matching jobs; see <see cref="SchedClient.DeleteAsync"/>.</summary>
    /// <param name="filter">Selects the jobs. At least one condition must be set.</param>
    /// <param name="id">The operation's ID, 1 to 128 characters. Default: a new UUID.</param>
    /// <param name="cancellationToken">Cancels the request. The operation may still start.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.InvalidField"/>: the filter is empty.</exception>
    public Task<BulkOperation> DeleteAsync(
        JobFilter filter, string? id = null, CancellationToken cancellationToken = default) =>
        StartAsync(
            new V1.StartBulkOperationRequest { Delete = new V1.BulkDelete() }, filter, id, cancellationToken);

    /// <summary>
    /// Erases a fairness key for good: its jobs in every state, their descendants and follow-ups whatever their key,
    /// its schedules with their old definitions, and the follow-ups of its batches. Running jobs lose their leases. The
    /// erasure is complete if <see cref="WaitAsync"/> returns it as <see cref="BulkOperationState.Done"/> and without
    /// <see cref="BulkOperation.Rejections"/> and <see cref="BulkOperation.UnlistedUntil"/>. Jobs that you submit after
    /// its start are not affected.
    /// </summary>
    /// <param name="key">The fairness key.</param>
    /// <param name="id">The operation's ID, 1 to 128 characters. Default: a new UUID.</param>
    /// <param name="cancellationToken">Cancels the request. The operation may still start.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.FeatureNotEnabled"/>: the cluster is below feature level 3.
    /// </exception>
    public Task<BulkOperation> EraseAsync(string key, string? id = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        var request = new V1.StartBulkOperationRequest { Erase = new V1.BulkErase { Key = key } };
        return StartAsync(request, new JobFilter(), id, cancellationToken);
    }

    /// <summary>Moves all matching waiting jobs to another queue; see <see cref="SchedClient.MoveAsync"/>.</summary>
    /// <param name="filter">Selects the jobs. At least one condition must be set.</param>
    /// <param name="queue">The queue to move them to.</param>
    /// <param name="force">Also moves jobs that have a key out of an ordered queue, giving up their order.</param>
    /// <param name="id">The operation's ID, 1 to 128 characters. Default: a new UUID.</param>
    /// <param name="cancellationToken">Cancels the request. The operation may still start.</param>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.InvalidField"/>: the filter is empty; <see cref="ErrorReasons.QueueNotFound"/>.
    /// </exception>
    public Task<BulkOperation> MoveAsync(
        JobFilter filter, string queue, bool force = false, string? id = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        var move = new V1.BulkMove { Queue = queue, Force = force };
        return StartAsync(new V1.StartBulkOperationRequest { Move = move }, filter, id, cancellationToken);
    }

    /// <summary>Returns an operation and its progress.</summary>
    /// <param name="id">The operation's ID.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BulkOperationNotFound"/>.</exception>
    public Task<BulkOperation> GetAsync(string id, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var request = new V1.GetBulkOperationRequest { Namespace = _namespace, Id = id };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).GetBulkOperationAsync(request, options),
            static change => new BulkOperation(change),
            cancellationToken);
    }

    /// <summary>Lists operations that are running or finished within the last day, newest first.</summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<IReadOnlyList<BulkOperation>> ListAsync(CancellationToken cancellationToken = default)
    {
        var request = new V1.ListBulkOperationsRequest { Namespace = _namespace };
        return _core.CallAsync<V1.ListBulkOperationsResponse, IReadOnlyList<BulkOperation>>(
            (invoker, options) => new V1Jobs(invoker).ListBulkOperationsAsync(request, options),
            static response => [.. response.Operations.Select(static change => new BulkOperation(change))],
            cancellationToken);
    }

    /// <summary>Stops an operation. Changes already made are not rolled back.</summary>
    /// <param name="id">The operation's ID.</param>
    /// <param name="cancellationToken">Cancels the request. The operation may still stop.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BulkOperationNotFound"/>.</exception>
    public Task<BulkOperation> StopAsync(string id, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var request = new V1.StopBulkOperationRequest { Namespace = _namespace, Id = id };
        return _core.CallAsync(
            (invoker, options) => new V1Jobs(invoker).StopBulkOperationAsync(request, options),
            static change => new BulkOperation(change),
            cancellationToken);
    }

    /// <summary>Waits for an operation to finish, polling at least once a second.</summary>
    /// <param name="id">The operation's ID.</param>
    /// <param name="progress">Receives the operation after each poll. Default: none.</param>
    /// <param name="cancellationToken">
    /// Stops waiting. The operation continues; <see cref="StopAsync"/> stops it.
    /// </param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.BulkOperationNotFound"/>.</exception>
    public Task<BulkOperation> WaitAsync(
        string id, IProgress<BulkOperation>? progress = null, CancellationToken cancellationToken = default) =>
        _core.Executor.RunAsync(async () =>
        {
            for (var pause = FirstPause; ; pause = pause * 2 < LastPause ? pause * 2 : LastPause)
            {
                var change = await GetAsync(id, cancellationToken);
                progress?.Report(change);
                if (change.State != BulkOperationState.Running)
                {
                    return change;
                }

                await Task.Delay(pause, _core.Options.TimeProvider, cancellationToken);
            }
        });

    private Task<BulkOperation> StartAsync(
        V1.StartBulkOperationRequest request, JobFilter filter, string? id, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(filter);
        request.Namespace = _namespace;
        request.Filter = Messages.ToFilter(filter);
        return _core.Executor.RunAsync(async () =>
        {
            // Generate the operation ID before the first attempt, so that a retry does not start a second operation.
            request.Id = id ?? _core.Ids.Next();
            return new BulkOperation(await _core.Caller.CallAsync(
                (invoker, options) => new V1Jobs(invoker).StartBulkOperationAsync(request, options),
                cancellationToken));
        });
    }
}

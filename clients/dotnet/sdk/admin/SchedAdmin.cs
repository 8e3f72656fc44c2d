using V1Cluster = Sched.V1.ClusterService.ClusterServiceClient;
using V1Queues = Sched.V1.QueueService.QueueServiceClient;
using V1Alerts = Sched.V1.AlertService.AlertServiceClient;

namespace Sched.Sdk;

/// <summary>
/// Manages queues and reports the cluster's status. Get it from <see cref="SchedClient.Admin"/>; it shares that
/// client's namespace, connections and error handling. Use <see cref="SchedClient.Invoker"/> for all other operator
/// RPCs.
/// </summary>
public sealed class SchedAdmin
{
    private readonly ClientCore _core;
    private readonly string _namespace;

    internal SchedAdmin(ClientCore core, string namespaceName)
    {
        _core = core;
        _namespace = namespaceName;
    }

    /// <summary>Lists the namespace's queues, with their policies and counters.</summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<IReadOnlyList<QueueInfo>> ListQueuesAsync(CancellationToken cancellationToken = default) =>
        FindQueuesAsync("", cancellationToken);

    /// <summary>Lists the namespace's queues whose names contain a string.</summary>
    /// <param name="contains">The substring to find (case-insensitive).</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public async Task<IReadOnlyList<QueueInfo>> FindQueuesAsync(
        string contains, CancellationToken cancellationToken = default)
    {
        var queues = new List<QueueInfo>();
        var request = new V1.ListQueuesRequest { Namespace = _namespace, Contains = contains };
        do
        {
            var page = await _core.CallAsync(
                (invoker, options) => new V1Queues(invoker).ListQueuesAsync(request, options),
                static response => response,
                cancellationToken);
            queues.AddRange(Messages.ToQueues(page));
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);

        queues.Sort(static (one, other) => string.CompareOrdinal(one.Name, other.Name));
        return queues;
    }

    /// <summary>Creates a queue, or changes an existing queue's policy. Idempotent.</summary>
    /// <param name="name">The queue's name.</param>
    /// <param name="policy">The settings to change. Null: none.</param>
    /// <param name="cancellationToken">Cancels the request. The queue may still be changed.</param>
    /// <returns>The cluster revision that includes the change.</returns>
    /// <exception cref="ArgumentOutOfRangeException">A limit is less than 1.</exception>
    /// <exception cref="SchedException"><see cref="ErrorReasons.NamespaceNotFound"/>.</exception>
    public Task<long> PutQueueAsync(
        string name, QueuePolicy? policy = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return SendAsync(Messages.ToQueue(_namespace, name, policy ?? new QueuePolicy()), cancellationToken);
    }

    /// <summary>
    /// Pauses a queue: it stops dispatching jobs, and workers release jobs that have not started. The queue still
    /// accepts jobs. Idempotent.
    /// </summary>
    /// <param name="name">The queue's name.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="cancellationToken">Cancels the request. The pause may take effect anyway.</param>
    /// <returns>The cluster revision that includes the change.</returns>
    /// <exception cref="SchedException"><see cref="ErrorReasons.QueueNotFound"/>.</exception>
    public Task<long> PauseQueueAsync(string name, string note = "", CancellationToken cancellationToken = default) =>
        PauseQueueAsync(name, until: null, note, PauseSource.Operator, cancellationToken);

    /// <summary>Pauses a queue until a time, replacing the previous pause of the same source. Idempotent.</summary>
    /// <param name="name">The queue's name.</param>
    /// <param name="until">When the queue resumes. A past time ends the pause. Null: no end.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="source">Whose pause it is: the operator's (default) or the application's.</param>
    /// <param name="cancellationToken">Cancels the request. The pause may take effect anyway.</param>
    /// <returns>The cluster revision that includes the change.</returns>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.QueueNotFound"/>; <see cref="ErrorReasons.FeatureNotEnabled"/>.
    /// </exception>
    public Task<long> PauseQueueAsync(
        string name,
        DateTimeOffset? until,
        string note = "",
        PauseSource source = PauseSource.Operator,
        CancellationToken cancellationToken = default)
    {
        var request = Messages.ToPauseQueue(_namespace, name, source, note);
        request.Until = until is { } end ? Messages.ToTimestamp(end) : null;
        return SendPauseAsync(request, cancellationToken);
    }

    /// <summary>Pauses a queue for a duration, replacing the previous pause of the same source.</summary>
    /// <param name="name">The queue's name.</param>
    /// <param name="duration">The length of the pause, 1 s to 366 days.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="source">Whose pause it is: the operator's (default) or the application's.</param>
    /// <param name="cancellationToken">Cancels the request. The pause may take effect anyway.</param>
    /// <returns>The cluster revision that includes the change.</returns>
    /// <exception cref="SchedException">
    /// <see cref="ErrorReasons.QueueNotFound"/>; <see cref="ErrorReasons.FeatureNotEnabled"/>.
    /// </exception>
    public Task<long> PauseQueueAsync(
        string name,
        TimeSpan duration,
        string note = "",
        PauseSource source = PauseSource.Operator,
        CancellationToken cancellationToken = default)
    {
        var request = Messages.ToPauseQueue(_namespace, name, source, note);
        request.Duration = Messages.ToDuration(duration);
        return SendPauseAsync(request, cancellationToken);
    }

    /// <summary>Ends the operator's pause of a queue. The pauses of other sources continue. Idempotent.</summary>
    /// <param name="name">The queue's name.</param>
    /// <param name="cancellationToken">Cancels the request. The queue may still be resumed.</param>
    /// <returns>The cluster revision that includes the change.</returns>
    /// <exception cref="SchedException"><see cref="ErrorReasons.QueueNotFound"/>.</exception>
    public Task<long> ResumeQueueAsync(string name, CancellationToken cancellationToken = default) =>
        ResumeQueueAsync(name, PauseSource.Operator, cancellationToken);

    /// <summary>Ends one source's pause of a queue. Idempotent.</summary>
    /// <param name="name">The queue's name.</param>
    /// <param name="source">Whose pause to end.</param>
    /// <param name="cancellationToken">Cancels the request. The queue may still be resumed.</param>
    /// <returns>The cluster revision that includes the change.</returns>
    /// <exception cref="SchedException"><see cref="ErrorReasons.QueueNotFound"/>.</exception>
    public Task<long> ResumeQueueAsync(string name, PauseSource source, CancellationToken cancellationToken = default)
    {
        var request = Messages.ToPauseQueue(_namespace, name, source, note: "");
        return _core.CallAsync(
            (invoker, options) => new V1Queues(invoker).ResumeQueueAsync(request, options),
            static response => response.Revision,
            cancellationToken);
    }

    /// <summary>
    /// Pauses a fairness key as an operator, so that an application cannot resume it. Otherwise it works like the pause
    /// of <see cref="KeyClient"/>.
    /// </summary>
    /// <param name="queue">The queue's name. The queue is created if necessary.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="until">When the key resumes. A past time ends the pause. Default: no end.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="cancellationToken">Cancels the request. The pause may take effect anyway.</param>
    /// <returns>The key after the change.</returns>
    public Task<KeySettings> PauseKeyAsync(
        string queue,
        string key,
        DateTimeOffset? until = null,
        string? note = null,
        CancellationToken cancellationToken = default) =>
        KeysAs(PauseSource.Operator).PauseAsync(queue, key, until, note, cancellationToken);

    /// <summary>Pauses a fairness key as an operator, for a duration.</summary>
    /// <param name="queue">The queue's name. The queue is created if necessary.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="duration">The length of the pause, 1 s to 366 days.</param>
    /// <param name="note">The reason for pausing, up to 200 characters.</param>
    /// <param name="cancellationToken">Cancels the request. The pause may take effect anyway.</param>
    /// <returns>The key after the change.</returns>
    public Task<KeySettings> PauseKeyAsync(
        string queue,
        string key,
        TimeSpan duration,
        string? note = null,
        CancellationToken cancellationToken = default) =>
        KeysAs(PauseSource.Operator).PauseAsync(queue, key, duration, note, cancellationToken);

    /// <summary>Ends one source's pause of a fairness key, if there is one.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="key">The fairness key.</param>
    /// <param name="source">Whose pause to end. Default: the operator's.</param>
    /// <param name="cancellationToken">Cancels the request. The key may still be resumed.</param>
    /// <returns>The key after the change, with its remaining pauses.</returns>
    public Task<KeySettings> ResumeKeyAsync(
        string queue,
        string key,
        PauseSource source = PauseSource.Operator,
        CancellationToken cancellationToken = default) =>
        KeysAs(source).ResumeAsync(queue, key, cancellationToken);

    /// <summary>Returns the cluster's leader and the number of reachable nodes.</summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<ClusterInfo> GetClusterAsync(CancellationToken cancellationToken = default) => _core.CallAsync(
        static (invoker, options) => new V1Cluster(invoker).GetClusterAsync(new V1.GetClusterRequest(), options),
        static cluster => new ClusterInfo(
            cluster.Name,
            cluster.Leader,
            cluster.Members.Count,
            cluster.Members.Count(static node => node.IsReachable))
        {
            MaintenanceNote = cluster.MaintenancePause?.Note,
        },
        cancellationToken);

    /// <summary>
    /// Pauses the cluster for maintenance: no job of any namespace is leased. Leased jobs, submissions and schedules
    /// continue. Requires the admin role. Idempotent.
    /// </summary>
    /// <param name="note">The reason, up to 200 characters. If it is empty, an existing pause keeps its note.</param>
    /// <param name="cancellationToken">Cancels the request. The pause may take effect anyway.</param>
    /// <returns>The cluster revision that includes the change.</returns>
    /// <exception cref="SchedException"><see cref="ErrorReasons.FeatureNotEnabled"/>.</exception>
    public Task<long> PauseClusterAsync(string note = "", CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(note);
        var request = new V1.PauseClusterRequest { Note = note };
        return _core.CallAsync(
            (invoker, options) => new V1Cluster(invoker).PauseClusterAsync(request, options),
            static response => response.Revision,
            cancellationToken);
    }

    /// <summary>
    /// Ends the maintenance pause. The pauses of queues, keys and schedules remain, and so does the pause after a
    /// restore. Requires the admin role. Idempotent.
    /// </summary>
    /// <param name="cancellationToken">Cancels the request. The cluster may still be resumed.</param>
    /// <returns>The cluster revision that includes the change.</returns>
    public Task<long> ResumeClusterAsync(CancellationToken cancellationToken = default) => _core.CallAsync(
        static (invoker, options) => new V1Cluster(invoker).ResumeClusterAsync(new() { Maintenance = true }, options),
        static response => response.Revision,
        cancellationToken);

    /// <summary>Lists the firing alerts of the namespace and the nodes, most severe first.</summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<IReadOnlyList<AlertInfo>> ListAlertsAsync(CancellationToken cancellationToken = default)
    {
        var request = new V1.ListAlertsRequest { Namespace = _namespace };
        return _core.CallAsync(
            (invoker, options) => new V1Alerts(invoker).ListAlertsAsync(request, options),
            static response => (IReadOnlyList<AlertInfo>)[.. response.Alerts.Select(static alert =>
                new AlertInfo(alert.Kind, alert.Object, alert.Message, alert.Since.ToDateTimeOffset())
                {
                    Severity = (AlertSeverity)alert.Severity,
                    IsSilenced = alert.IsSilenced,
                })],
            cancellationToken);
    }

    /// <summary>
    /// Creates a backup of the whole cluster, with everything acknowledged before the call. A random healthy follower
    /// creates it, if there is one. If that node fails, another one is tried. Use <c>schedctl backup verify</c> to
    /// check the backup and <c>schedd restore</c> to restore it.
    /// </summary>
    /// <param name="output">
    /// Receives the backup, which is valid only if this method succeeds. If a node fails after its first bytes, the
    /// stream is truncated for the next node; a stream that cannot seek fails the call instead.
    /// </param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="SchedException"><see cref="ErrorReasons.NoCheckpoint"/>.</exception>
    public Task BackupAsync(Stream output, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(output);
        return BackupAsync(output, new V1.BackupRequest(), preferredNode: null, cancellationToken);
    }

    /// <summary>Creates a backup on the preferred node, provided that it is a healthy follower.</summary>
    internal Task BackupAsync(
        Stream output, V1.BackupRequest request, string? preferredNode, CancellationToken cancellationToken) =>
        _core.Executor.RunAsync(async () =>
        {
            var cluster = await _core.Caller.CallAsync(
                static (invoker, options) => new V1Cluster(invoker).GetClusterAsync(new(), options),
                cancellationToken);
            var start = output.CanSeek ? output.Position : -1;
            await _core.Stream.ReceiveAsync(
                BackupSources.Order(cluster.Members, _core.Random, preferredNode),
                (invoker, options) => new V1Cluster(invoker).Backup(request, options),
                chunk => output.WriteAsync(chunk.Data.Memory, cancellationToken).AsTask(),
                TryStartOver,
                cancellationToken);

            bool TryStartOver()
            {
                if (start >= 0)
                {
                    output.SetLength(start);
                    output.Position = start;
                }

                return start >= 0;
            }
        });

    private Task<long> SendAsync(V1.PutQueueRequest request, CancellationToken cancellationToken) =>
        _core.CallAsync(
            (invoker, options) => new V1Queues(invoker).PutQueueAsync(request, options),
            static response => response.Revision,
            cancellationToken);

    private Task<long> SendPauseAsync(V1.PauseQueueRequest request, CancellationToken cancellationToken) =>
        _core.CallAsync(
            (invoker, options) => new V1Queues(invoker).PauseQueueAsync(request, options),
            static response => response.Revision,
            cancellationToken);

    private KeyClient KeysAs(PauseSource source) => new(_core, _namespace, source);
}

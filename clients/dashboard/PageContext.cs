using Sched.Sdk;
using Sched.V1;

namespace Sched.Dashboard;

/// <summary>The data for rendering a page: the request, the shared cluster snapshot and a client.</summary>
public sealed record PageContext
{
    /// <summary>The number of rows per page in long lists.</summary>
    public const int RowsMax = 100;

    public PageContext(Viewer viewer, ClusterView snapshot, DashboardRequest request, DateTimeOffset now)
    {
        Viewer = viewer;
        Snapshot = snapshot;
        Request = request;
        var home = snapshot.Spaces.Any(static space => space.Name == Links.DefaultSpace)
            ? Links.DefaultSpace
            : snapshot.Spaces is [var first, ..] ? first.Name
            : Links.DefaultSpace;
        SpaceName = request.Query["namespace"].ToString() is { Length: > 0 } name ? name : home;
        Client = viewer.Client.InNamespace(SpaceName);
        Links = new Links(request.Root, SpaceName, home);
        Clock = new Clock(now, request.Zone);
        Space = snapshot.Spaces.FirstOrDefault(space => space.Name == SpaceName);
    }

    public Viewer Viewer { get; }

    public ClusterView Snapshot { get; }

    public DashboardRequest Request { get; }

    public Links Links { get; }

    public Clock Clock { get; }

    public string SpaceName { get; }

    /// <summary>A client for the page's namespace.</summary>
    public SchedClient Client { get; }

    /// <summary>
    /// Raw gRPC service clients. Unlike Client, they are not bound to the page's namespace, so each request must
    /// specify it.
    /// </summary>
    public ClusterService.ClusterServiceClient ClusterCalls => new(Client.Invoker);

    public JobService.JobServiceClient Jobs => new(Client.Invoker);

    public QueueService.QueueServiceClient Queues => new(Client.Invoker);

    public ScheduleService.ScheduleServiceClient Schedules => new(Client.Invoker);

    public AlertService.AlertServiceClient Alerts => new(Client.Invoker);

    public WorkerService.WorkerServiceClient Workers => new(Client.Invoker);

    /// <summary>The API token RPCs.</summary>
    public AccessService.AccessServiceClient Tokens => new(Client.Invoker);

    public Cluster Cluster => Snapshot.Cluster;

    /// <summary>The namespace; null if there is none with this name.</summary>
    public Namespace? Space { get; }

    public bool IsSpaceKnown => Space is not null;

    /// <summary>The age of the cluster state shown while there is no leader; otherwise zero.</summary>
    public TimeSpan Age => Cluster.StateAge?.ToTimeSpan() ?? TimeSpan.Zero;

    /// <summary>True if there is no leader, so the state is stale and read-only.</summary>
    public bool IsOld => Cluster.Leader.Length == 0 && Snapshot.Error is null;

    /// <summary>Whether to show action buttons, which requires a leader and the operate role.</summary>
    public bool CanChange => May(Role.Operate);

    /// <summary>
    /// Whether the viewer has this role in the namespace. Always false while the page shows stale data.
    /// </summary>
    public bool May(Role role) => !IsOld && Snapshot.Token.May(role, SpaceName);

    /// <summary>Links jobs to their traces; null for no links.</summary>
    public TraceLinkTemplate? TraceLink { get; init; }

    /// <summary>The error that prevented the page from rendering; null if there is none.</summary>
    public SchedException? Rejection { get; init; }

    /// <summary>
    /// Returns a job's display name: its type, or what says more than that. For a child it is the group and index, and
    /// for a schedule's run the schedule name and fire time.
    /// </summary>
    public string NameOf(JobInfo job) => job switch
    {
        { Proto.ChildOf: { } child } => FamilyDescriber.NameOf(child),
        { Schedule.Length: > 0, ScheduledFireTime: { } fireTime } => $"{job.Schedule}, {Clock.Format(fireTime)}",
        _ => job.Type,
    };

    /// <summary>A newly created token, whose secret is shown once; otherwise null.</summary>
    public IssuedToken? Made { get; init; }

    /// <summary>Lists the namespace's workers.</summary>
    /// <param name="queue">Filters by queue; empty for all.</param>
    /// <param name="contains">Filters by a substring of the name.</param>
    /// <param name="jobs">How many jobs to read per worker.</param>
    public IAsyncEnumerable<Worker> ListWorkersAsync(string queue = "", string contains = "", int jobs = 0) =>
        PagedList.ReadAsync(
            new ListWorkersRequest
            {
                Namespace = SpaceName,
                Queue = queue,
                Contains = contains,
                JobsPerWorker = jobs,
                PageSize = FieldRanges.ListWorkersRequest.PageSize.Max,
            },
            request => Workers.ListWorkersAsync(request),
            static page => page.Workers);

    /// <summary>The index of the first row shown.</summary>
    public int FirstRow => Math.Max(0, InputParser.Number(Word("from")) ?? 0);

    /// <summary>
    /// Returns the part of a long list that belongs on the current page. The <c>MoreRows</c> component links to the
    /// next page.
    /// </summary>
    public IEnumerable<T> RowsOf<T>(IEnumerable<T> all) => all.Skip(FirstRow).Take(RowsMax);

    /// <summary>The page's URL with some query parameters replaced.</summary>
    public string With(params (string Name, string Value)[] words) => Links.To(
        Request.Target.Split('?')[0],
        Request.Query.Where(word => word.Key != "namespace" && !FlashMessage.Words.Contains(word.Key)
                && !JobList.Words.Contains(word.Key) && !Array.Exists(words, other => other.Name == word.Key))
            .SelectMany(static word => word.Value.Select(value => (word.Key, value ?? ""))).Concat(words));

    /// <summary>A query parameter; empty if it is absent.</summary>
    public string Word(string name) => Request.Query[name].ToString();
}

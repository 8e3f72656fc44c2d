using Sched.Engine;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Workers;

/// <summary>
/// Reads a page of workers in session order. Sessions and leases come from the engine; the leader adds connection
/// details.
/// </summary>
internal sealed class WorkerScan(Replica node)
{
    // The number of sessions scanned each time the engine lock is taken.
    private const int SessionsPerStep = 256;

    // Page limits. The job limit bounds store reads, and the byte limit keeps responses under the 4 MB that many
    // clients accept.
    private const int JobsMax = 1_000;
    private const int BytesMax = 1 << 20;

    /// <param name="space">Only workers of this namespace.</param>
    /// <param name="queue">Only workers of this queue; 0 for all.</param>
    /// <param name="request">The validated request.</param>
    /// <param name="after">The last session number on the previous page; 0 for the first page.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public async Task<ListWorkersResponse> ReadAsync(
        uint space, uint queue, ListWorkersRequest request, uint after, long epochUnixMs)
    {
        var page = new ListWorkersResponse();
        var pageSize = RequestDefaults.PageSize(request.PageSize);
        var (jobs, bytes) = (0, 0);
        IReadOnlyList<SessionView> sessions;
        do
        {
            sessions = node.Host.Read(engine => engine.Sessions.List(after, SessionsPerStep));
            foreach (var session in sessions.Where(IsAsked))
            {
                if (page.Workers.Count == pageSize || jobs >= JobsMax || bytes >= BytesMax)
                {
                    page.NextPageToken = new SearchCursor(0, after).ToToken();
                    return page;
                }

                var worker = await DescribeAsync(session, request.JobsPerWorker, epochUnixMs);
                page.Workers.Add(worker);
                (jobs, bytes, after) = (jobs + worker.Jobs.Count, bytes + worker.CalculateSize(), session.Number);
            }

            after = sessions.Count > 0 ? sessions[^1].Number : after;
        }
        while (sessions.Count == SessionsPerStep);

        return page;

        bool IsAsked(SessionView session) =>
            session.Namespace == space && (queue == 0 || session.Queues.Contains(queue))
            && session.WorkerName.Contains(request.Contains, StringComparison.OrdinalIgnoreCase)
            && node.Runtime.FindWorker(session.Number) is not { IsAbandoned: true };
    }

    private async Task<Worker> DescribeAsync(SessionView session, int jobsMax, long epochUnixMs)
    {
        var live = node.Runtime.FindWorker(session.Number);
        var message = new Worker
        {
            Session = SessionIds.DisplayIdOf(session.Id),
            Name = session.WorkerName,
            Version = session.WorkerVersion,
            Address = live?.Address ?? "",
            Queues = { node.Host.Read(engine => Array.ConvertAll(session.Queues, id => engine.Queues.Get(id).Name)) },
            JobTypes = { live?.Types ?? [] },
            Slots = live?.Slots ?? 0,
            ConnectedAt = Times.ToTimestamp(epochUnixMs, session.OpenedMs),
            Leased = session.Leased,
            Prefetched = live?.PrefetchedOf(session.Leased) ?? 0,
            Running = live?.RunningOf(session.Leased) ?? 0,
        };
        if (session.QuarantinedUntilMs is { } quarantineMs)
        {
            message.QuarantinedUntil = Times.ToTimestamp(epochUnixMs, quarantineMs);
        }

        if (live?.UnresponsiveSinceMs is { } silentMs)
        {
            message.UnresponsiveSince = Times.ToTimestamp(epochUnixMs, silentMs);
            message.ExpiresAt = Times.ToTimestamp(epochUnixMs, live.ExpiresMs);
        }

        if (jobsMax > 0 && session.Leased > 0)
        {
            message.Jobs.Add(await JobsOfAsync(session.Number, live?.Started, jobsMax, epochUnixMs));
        }

        return message;
    }

    private async Task<IEnumerable<WorkerJob>> JobsOfAsync(
        uint session, IReadOnlySet<long>? started, int countMax, long epochUnixMs)
    {
        var (leases, queues) = node.Host.Read(engine =>
        {
            var first = new List<LeaseView>();
            engine.Sessions.ListLeases(session, first, countMax);
            return (first, first.ConvertAll(lease => engine.Queues.Get(lease.Queue).Name));
        });
        var jobs = await node.Readers.ReadJobsAsync([.. leases.Select(static lease => lease.Run.Seq)]);

        // A job that has finished in the meantime may no longer have a record.
        return Enumerable.Range(0, jobs.Length).Where(i => jobs[i].Seq != 0).Select(i => new WorkerJob
        {
            Id = jobs[i].FormatId(),
            Type = JobBody.Read(jobs[i].Spec.Body).Type,
            Queue = queues[i],
            LeasedAt = Times.ToTimestamp(epochUnixMs, leases[i].Run.LeasedMs),
            Started = started?.Contains(leases[i].Token.Value) == true,
            Schedule = JobMapper.ScheduleOf(in jobs[i]),
            ScheduledFireTime = jobs[i].Occurrence is { } occurrence
                ? Times.ToTimestamp(epochUnixMs, occurrence.FireTimeMs)
                : null,
            Progress = JobMapper.Of(node.Runtime.ProgressOf(session, leases[i].Token), epochUnixMs),
        }).ToList();
    }
}

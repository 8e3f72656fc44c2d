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
internal sealed class WorkerPageReader(Replica node)
{
    // The number of sessions scanned each time the engine lock is taken.
    private const int SessionsPerLock = 256;

    // Page limits. The job limit bounds store reads, and the byte limit keeps responses under the 4 MB that many
    // clients accept.
    private const int MaxJobsPerPage = 1_000;
    private const int MaxPageBytes = 1 << 20;

    /// <param name="ns">Only workers of this namespace.</param>
    /// <param name="queue">Only workers of this queue; 0 for all.</param>
    /// <param name="request">The validated request.</param>
    /// <param name="after">The last session number on the previous page; 0 for the first page.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    public async Task<ListWorkersResponse> ReadPageAsync(
        uint ns, uint queue, ListWorkersRequest request, uint after, long epochUnixMs)
    {
        var page = new ListWorkersResponse();
        var pageSize = RequestDefaults.PageSizeOrDefault(request.PageSize);
        var (jobs, bytes) = (0, 0);
        IReadOnlyList<SessionView> sessions;
        do
        {
            sessions = node.Host.Read(engine => engine.Sessions.List(after, SessionsPerLock));
            foreach (var session in sessions.Where(MatchesRequest))
            {
                if (page.Workers.Count == pageSize || jobs >= MaxJobsPerPage || bytes >= MaxPageBytes)
                {
                    page.NextPageToken = new SearchCursor(0, after).ToPageToken();
                    return page;
                }

                var worker = await BuildWorkerMessageAsync(session, request.JobsPerWorker, epochUnixMs);
                page.Workers.Add(worker);
                (jobs, bytes, after) = (jobs + worker.Jobs.Count, bytes + worker.CalculateSize(), session.Number);
            }

            after = sessions.Count > 0 ? sessions[^1].Number : after;
        }
        while (sessions.Count == SessionsPerLock);

        return page;

        bool MatchesRequest(SessionView session) =>
            session.NamespaceNumber == ns && (queue == 0 || session.QueueNumbers.Contains(queue))
            && session.WorkerName.Contains(request.Contains, StringComparison.OrdinalIgnoreCase)
            && node.Runtime.Workers.FindWorker(session.Number) is not { IsAbandoned: true };
    }

    private async Task<Worker> BuildWorkerMessageAsync(SessionView session, int maxJobs, long epochUnixMs)
    {
        var live = node.Runtime.Workers.FindWorker(session.Number);
        var message = new Worker
        {
            Session = SessionIds.FormatDisplayId(session.Id),
            Name = session.WorkerName,
            Version = session.WorkerVersion,
            Address = live?.Address ?? "",
            Queues =
            {
                node.Host.Read(engine => Array.ConvertAll(session.QueueNumbers, id => engine.Queues.GetView(id).Name)),
            },
            JobTypes = { live?.JobTypes ?? [] },
            Slots = live?.Slots ?? 0,
            ConnectedAt = Times.ToTimestamp(epochUnixMs, session.OpenedAtMs),
            Leased = session.LeasedCount,
            Prefetched = live?.CountPrefetchedJobs(session.LeasedCount) ?? 0,
            Running = live?.CountRunningJobs(session.LeasedCount) ?? 0,
        };
        if (session.QuarantinedUntilMs is { } quarantineMs)
        {
            message.QuarantinedUntil = Times.ToTimestamp(epochUnixMs, quarantineMs);
        }

        if (live?.UnresponsiveSinceMs is { } unresponsiveMs)
        {
            message.UnresponsiveSince = Times.ToTimestamp(epochUnixMs, unresponsiveMs);
            message.ExpiresAt = Times.ToTimestamp(epochUnixMs, live.ExpiresMs);
        }

        if (maxJobs > 0 && session.LeasedCount > 0)
        {
            message.Jobs.Add(await ReadLeasedJobsAsync(session.Number, live?.StartedLeaseTokens, maxJobs, epochUnixMs));
        }

        return message;
    }

    private async Task<IEnumerable<WorkerJob>> ReadLeasedJobsAsync(
        uint session, IReadOnlySet<long>? started, int maxCount, long epochUnixMs)
    {
        var (leases, queues) = node.Host.Read(engine =>
        {
            var first = new List<LeaseView>();
            engine.Sessions.ListLeases(session, first, maxCount);
            return (first, first.ConvertAll(lease => engine.Queues.GetView(lease.QueueNumber).Name));
        });
        var jobs = await node.RecordReader.ReadJobsAsync([.. leases.Select(static lease => lease.Run.Seq)]);

        // A job that has finished in the meantime may no longer have a record.
        return Enumerable.Range(0, jobs.Length).Where(i => jobs[i].Seq != 0).Select(i => new WorkerJob
        {
            Id = jobs[i].FormatId(),
            Type = JobBody.Read(jobs[i].Spec.Body).Type,
            Queue = queues[i],
            LeasedAt = Times.ToTimestamp(epochUnixMs, leases[i].Run.LeasedAtMs),
            Started = started?.Contains(leases[i].Token.Value) == true,
            Schedule = JobMapper.GetScheduleName(in jobs[i]),
            ScheduledFireTime = jobs[i].Occurrence is { } occurrence
                ? Times.ToTimestamp(epochUnixMs, occurrence.FireTimeMs)
                : null,
            Progress = JobMapper.ToMessage(
                node.Runtime.Workers.GetLeaseProgress(session, leases[i].Token), epochUnixMs),
        }).ToList();
    }
}

using System.Globalization;
using Sched.JepsenStyle.History;

namespace Sched.JepsenStyle.Order;

/// <summary>
/// What the workers recorded about numbered jobs. Job n has key n modulo the number of keys, so the job before it has a
/// number that is lower by the number of keys. Events may be added in any order.
/// </summary>
internal sealed class OrderHistory(int jobs, int keys)
{
    private readonly JobStarts[] _jobs = new JobStarts[jobs];

    /// <summary>The number of jobs whose handler has succeeded at least once.</summary>
    public int Succeeded { get; private set; }

    public int Starts { get; private set; }

    public int Failures { get; private set; }

    public static string IdOf(int job) => job.ToString(CultureInfo.InvariantCulture);

    public void Add(HistoryEvent entry)
    {
        ref var job = ref _jobs[int.Parse(entry.Job, CultureInfo.InvariantCulture)];
        switch (entry)
        {
            case RunStarted start:
                Starts++;
                job.FirstUs = job.LastToken == 0 ? start.WallUs : Math.Min(job.FirstUs, start.WallUs);
                job.FirstToken = job.LastToken == 0 ? start.Token : Math.Min(job.FirstToken, start.Token);
                job.LastToken = Math.Max(job.LastToken, start.Token);
                break;
            case RunEnded { Outcome: HandlerOutcome.Failure }:
                Failures++;
                break;
            case RunEnded when !job.HasSucceeded:
                job.HasSucceeded = true;
                Succeeded++;
                break;
        }
    }

    /// <summary>
    /// The jobs that started although the job before them had not succeeded, had not started yet, or later ran under a
    /// newer lease.
    /// </summary>
    public int[] FindOutOfOrder() => [.. Enumerable.Range(0, jobs).Skip(keys).Where(number =>
    {
        var (previous, job) = (_jobs[number - keys], _jobs[number]);
        return job.LastToken > 0
            && (!previous.HasSucceeded || previous.FirstUs > job.FirstUs || previous.LastToken > job.FirstToken);
    })];

    private record struct JobStarts(long FirstUs, long FirstToken, long LastToken, bool HasSucceeded);
}

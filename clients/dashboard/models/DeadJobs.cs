using Sched.V1;

namespace Sched.Dashboard;

/// <summary>
/// A namespace's dead jobs, grouped by error. Only the newest jobs are grouped, up to the scan limit of one CountJobs
/// request.
/// </summary>
/// <param name="Count">The total number of dead jobs.</param>
/// <param name="Counted">The number of dead jobs that were grouped, starting from the newest.</param>
/// <param name="Groups">The error groups, excluding those that an alert already reports.</param>
internal sealed record DeadJobs(long Count, long Counted, IReadOnlyList<ErrorGroup> Groups)
{
    public static async Task<DeadJobs> ReadAsync(PageContext view, long count, IReadOnlyList<Alert> alerts)
    {
        if (count == 0 || view.IsOld)
        {
            return new DeadJobs(count, count, []);
        }

        var page = await view.Jobs.CountJobsAsync(new CountJobsRequest
        {
            Namespace = view.SpaceName,
            WithErrors = true,
            Filter = new V1.JobFilter { States = { V1.JobStateSets.FinalFailures } },
        });
        return new DeadJobs(count, page.States.Sum(static state => state.Count),
            ErrorGroup.Join(page.Errors.Where(error => !alerts.Any(alert => Covers(alert, error)))));
    }

    // The alerts of queues and job types cover no group, because they quote only the latest of possibly many errors.
    private static bool Covers(Alert alert, V1.ErrorGroup error) =>
        alert.Subject == AlertSubject.Schedule && alert.Object == error.Schedule && error.OtherSchedules.Count == 0;
}

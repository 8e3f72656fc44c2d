using Microsoft.AspNetCore.Http;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Handles the form posts that act on jobs.</summary>
internal static class JobCommands
{
    /// <summary>
    /// Handles an action posted from the job list page. It applies to all jobs matching the filter, to the selected
    /// jobs, or to a bulk operation.
    /// </summary>
    /// <returns>The URL to redirect to.</returns>
    public static async Task<string> OfListAsync(PageContext view, IFormCollection form)
    {
        if (form["do"] == "stop")
        {
            await view.Client.BulkOperations.StopAsync(form["change"].ToString());
            return view.With();
        }

        if (form["do"] == "undo-cancel")
        {
            var undo = await view.Client.BulkOperations.UndoAsync(form["change"].ToString());
            return view.With(("operation", undo.Id));
        }

        return BulkAction.All.FirstOrDefault(action => action.Do == form["do"]) is { } bulk
            ? await OfMatchingAsync(view, form, bulk)
            : await OfSelectionAsync(view, form, [.. form["id"].OfType<string>().Distinct()]);
    }

    /// <summary>Whether a job has failed and is not running, so that a requeue would run it again.</summary>
    public static bool CanRequeue(JobInfo job) =>
        job.FailedAt is not null && BulkAction.Requeue.States.Contains(job.State);

    /// <summary>Whether a job waits for a time, so that rescheduling it would run it.</summary>
    public static bool CanRunNow(JobInfo job, Clock clock) => job.State == JobState.Scheduled
        && !V1.FamilyDescriber.WaitsWithoutTimeout(job.Proto)
        && !V1.FamilyDescriber.WaitsForDependencies(job.Proto, clock.Now);

    /// <summary>Handles the actions on a single job.</summary>
    /// <returns>The URL to redirect to.</returns>
    public static async Task<string> OfOneAsync(PageContext view, IFormCollection form)
    {
        var id = view.Request.Name;

        // A dead job would be dismissed for good, or run again. The page offers these actions only for other jobs.
        if (form["do"].ToString() is "now" or "cancel" or "end"
            && (await view.Client.GetAsync(id)).State is var state and (JobState.Dead or JobState.Unknown))
        {
            throw new SchedException(
                ErrorCode.FailedPrecondition, "",
                $"The job is {$"{state}".ToLowerInvariant()} now. Nothing was changed.");
        }

        switch (form["do"])
        {
            case "requeue":
                await view.Client.RequeueAsync(id, allowDuplicateRun: form["double"] == "yes");
                break;
            case "over":
                await view.Client.RequeueAsync(id, startOver: true);
                break;
            case "signal":
                await view.Client.SignalAsync(id, form["signal"].ToString(), ReadSignalValue(form["value"].ToString()));
                break;
            case "now":
                await view.Client.RescheduleAsync(id, TimeSpan.Zero);
                break;
            case "move":
                await view.Client.MoveAsync(id, await TargetOfAsync(view, form), force: form["force"] == "yes");
                break;
            case "cancel":
                await view.Client.CancelAsync(id);
                break;
            case "end":
                await view.Client.CancelAsync(id, force: true);
                break;
            case "delete":
                await view.Client.DeleteAsync(id);
                return FlashMessage.At(view.Links.Jobs(), "delete", id);
        }

        return view.Links.Job(id);
    }

    private static byte[] ReadSignalValue(string text)
    {
        try
        {
            return SignalText.ToJson(text);
        }
        catch (FormatException error)
        {
            throw new SchedException(ErrorCode.InvalidArgument, "", error.Message);
        }
    }

    // Checks that the target queue exists. Otherwise a typo would create a queue that no worker polls.
    private static async Task<string> TargetOfAsync(PageContext view, IFormCollection form) =>
        (await QueueCommands.FindAsync(view, form["to"].ToString().Trim())).Name;

    private static async Task<string> OfMatchingAsync(PageContext view, IFormCollection form, BulkAction action)
    {
        var (query, operations) = (new JobListQuery(view), view.Client.BulkOperations);
        var filter = action.Narrow(query) ?? throw new SchedException(
            ErrorCode.InvalidArgument, "", $"Cannot {action.Word} the jobs on the tab '{query.Tab.Label}'.");
        if (action.IsDestructive && InputParser.Number(form["count"].ToString()) is { } confirmed)
        {
            await CheckCountAsync(view, filter, confirmed);
        }

        var started = await (action.Word switch
        {
            "requeue" => operations.RequeueAsync(
                filter, InputParser.Span(form["over"].ToString()), allowDuplicateRun: form["double"] == "yes"),
            "move" => operations.MoveAsync(filter, await TargetOfAsync(view, form), force: form["force"] == "yes"),
            "cancel" => operations.CancelAsync(filter),
            _ => operations.DeleteAsync(filter),
        });

        // A requeued job no longer has its error.
        return action == BulkAction.Requeue && query.IsOneError
            ? query.With(("operation", started.Id), ("error", ""), ("state", ""))
            : query.With(("operation", started.Id));
    }

    // A dialog can stay open for hours. Some growth is accepted, or a queue that is filling could never be emptied.
    private static async Task CheckCountAsync(PageContext view, JobFilter filter, long confirmed)
    {
        var tally = await JobTally.ReadUpToAsync(view, filter, 2 * confirmed);
        if (tally.Total > 2 * confirmed)
        {
            throw new SchedException(
                ErrorCode.FailedPrecondition, "",
                $"The filter now matches {tally.Text}, more than twice the {NumberText.Count(confirmed)} that you "
                + "confirmed. Nothing was changed. Review the list and confirm again.");
        }
    }

    private static async Task<string> OfSelectionAsync(PageContext view, IFormCollection form, string[] ids)
    {
        var (action, client, skipped) = (form["do"].ToString(), view.Client, 0);
        if (action == "requeue")
        {
            // The cluster reports success for a job that has not failed, so the states are needed for a correct count.
            var found = await Task.WhenAll(ids.Select(id => FindAsync(client, id)));
            JobInfo[] failed = [.. found.OfType<JobInfo>().Where(CanRequeue)];
            ids = [.. failed.Where(job => job.State != JobState.Unknown || form["double"] == "yes")
                .Select(static job => job.Id)];
            skipped = failed.Length - ids.Length;
        }

        if (action is "cancel" or "now")
        {
            // By ID, a cancel would also dismiss a dead job for good, and a reschedule would run it again.
            var found = await Task.WhenAll(ids.Select(id => FindAsync(client, id)));
            ids = [.. found.OfType<JobInfo>().Where(static job => BulkAction.Cancel.States.Contains(job.State))
                .Select(static job => job.Id)];
        }

        var errors = action switch
        {
            "requeue" => ErrorsOf(await client.RequeueManyAsync(ids, allowDuplicateRun: form["double"] == "yes")),
            "now" => ErrorsOf(await client.RescheduleManyAsync(ids, TimeSpan.Zero)),
            "move" => ErrorsOf(
                await client.MoveManyAsync(ids, await TargetOfAsync(view, form), force: form["force"] == "yes")),
            "delete" => ErrorsOf(await client.DeleteManyAsync(ids)),
            "cancel" => (await client.CancelManyAsync(ids)).Select(static result => result.Error),
            _ => throw new SchedException(ErrorCode.InvalidArgument, "", $"'{action}' is not an action on jobs."),
        };
        SchedException[] rejected = [.. errors.OfType<SchedException>()];
        var jobs = NumberText.Count(ids.Length - rejected.Length, "job");
        return FlashMessage.WithErrors(
            FlashMessage.At(view.With(), action, jobs, skipped: skipped), rejected, ids.Length);
    }

    // A selected job can be deleted, or reach the end of its retention, while the list is open.
    private static async Task<JobInfo?> FindAsync(SchedClient client, string id)
    {
        try
        {
            return await client.GetAsync(id);
        }
        catch (SchedException e) when (e.Reason == ErrorReasons.JobNotFound)
        {
            return null;
        }
    }

    private static IEnumerable<SchedException?> ErrorsOf(IEnumerable<ChangeResult> results) =>
        results.Select(static result => result.Error);
}

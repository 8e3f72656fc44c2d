using System.Globalization;
using Microsoft.AspNetCore.Http;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Handles the schedule actions.</summary>
internal static class ScheduleCommands
{
    /// <summary>Applies an action to the schedules selected on the list page.</summary>
    /// <returns>The URL to redirect to.</returns>
    public static async Task<string> OfListAsync(PageContext view, IFormCollection form)
    {
        var (did, changes) = (form["do"].ToString(), new List<string>());
        if (did == "undo")
        {
            var results = await view.Client.Schedules.UndoAsync(form["change"].ToString().Split(','));
            return FlashMessage.WithErrors(
                FlashMessage.At(view.With(), did, ""),
                [.. results.Select(static result => result.Error).OfType<SchedException>()], results.Count);
        }

        var names = form["name"].OfType<string>().ToArray();
        var (done, errors) = (new List<string>(), new List<SchedException>());
        foreach (var name in names)
        {
            try
            {
                changes.Add(await DoAsync(view, form, name));
                done.Add(name);
            }
            catch (SchedException error) when (!error.IsTransient || done.Count > 0)
            {
                errors.Add(error);
            }
        }

        var what = done is [var only] ? only : NumberText.Count(done.Count, "schedule");
        var undo = did == "trigger" ? "" : string.Join(',', changes.Where(static change => change.Length > 0));
        return FlashMessage.WithErrors(FlashMessage.At(view.With(), did, what, undo), errors, names.Length);
    }

    /// <summary>Handles the actions on a single schedule.</summary>
    /// <returns>The URL to redirect to: the new job or backfill, or the schedule.</returns>
    public static async Task<string> OfOneAsync(PageContext view, IFormCollection form)
    {
        var (name, did) = (view.Request.Name, form["do"].ToString());
        var change = await DoAsync(view, form, name);
        return did switch
        {
            "trigger" => view.Links.Job(change),
            "backfill" => view.Links.Schedule(change),
            "revert" => FlashMessage.At(view.Links.Schedule(name), "save", name, change),
            "delete" => FlashMessage.At(view.Links.Schedules, did, name, change),
            _ => FlashMessage.At(view.Links.Schedule(name), did, name, change),
        };
    }

    /// <summary>
    /// Reads the definition to edit, which is empty for a new schedule. For a deleted schedule, it returns the last
    /// definition and the deletion, so that an open form keeps its input.
    /// </summary>
    public static async Task<(ScheduleRequest Present, ScheduleChange? Deletion)> PresentAsync(PageContext view)
    {
        var (name, schedules) = (view.Request.Name, view.Client.Schedules);
        try
        {
            return (name.Length == 0 ? NewSchedule(view) : DefinitionOf(await schedules.GetAsync(name)), null);
        }
        catch (SchedException e) when (e.Reason == ErrorReasons.ScheduleNotFound)
        {
            if (await schedules.ListChangesAsync(name).FirstOrDefaultAsync()
                is { Kind: ScheduleChangeKind.Delete, Before: { } last } deletion)
            {
                return (last, deletion);
            }

            throw;
        }
    }

    /// <summary>Saves the schedule from the submitted form.</summary>
    /// <returns>The URL of the schedule, or of the form if a field is invalid.</returns>
    public static async Task<string> SaveAsync(PageContext view, IFormCollection sent)
    {
        var (present, deletion) = await PresentAsync(view);
        var form = new ScheduleForm(present, new FormFields(sent), view.Clock.Today);
        if (form.IsInputTooLong)
        {
            // The form cannot be reopened with this payload in its URL.
            throw new SchedException(
                ErrorCode.InvalidArgument, ErrorReasons.InvalidField, form.Fields.WrongIn("input"));
        }

        if (deletion is not null && sent["do"] == "restore" && form.Fields.AreValid)
        {
            await UndoAsync(view, deletion.Id);
            return await SaveAsync(view, sent);
        }

        try
        {
            if (form.Fields.AreValid && deletion is null)
            {
                var saved = await view.Client.Schedules.PutAsync(form.Result);
                return FlashMessage.At(view.Links.Schedule(saved.Name), "save", saved.Name, saved.Change);
            }
        }
        catch (SchedException e)
            when (e.Reason is ErrorReasons.EtagMismatch or ErrorReasons.ScheduleNotFound && !form.IsNew)
        {
            // Another change has come between the read and the put. Apply the user's edits to that one.
            return await SaveAsync(view, sent);
        }
        catch (SchedException e) when (e.Fields.Count > 0 || e.Reason is ErrorReasons.EtagMismatch
            or ErrorReasons.QueueNotFound or ErrorReasons.CalendarNotFound)
        {
            // Redirect back to the form, which validates the definition again and shows this error next to the field.
        }

        return view.Links.EditSchedule(view.Request.Name, form.Fields.Sent);
    }

    /// <summary>
    /// Performs the posted action on a schedule. Returns the new job's ID for a trigger, the backfill's name for a
    /// backfill, and otherwise the change ID that undoes the action.
    /// </summary>
    private static async Task<string> DoAsync(PageContext view, IFormCollection form, string name)
    {
        var (schedules, operationId) = (view.Client.Schedules, form["operation_id"].FirstOrDefault());
        switch (form["do"])
        {
            case "pause":
                return (await schedules.PauseAsync(name, form["note"].ToString())).Change;
            case "resume":
                return (await schedules.ResumeAsync(name)).Change;
            case "delete":
                return (await schedules.DeleteAsync(name)).Change;
            case "undo":
                await UndoAsync(view, form["change"].ToString());
                return "";
            case "revert":
                return (await schedules.RevertAsync(name, form["change"].ToString())).Change;
            case "backfill":
                var backfill = await schedules.BackfillAsync(
                    name, TimeOf(view, form, "from"), TimeOf(view, form, "to"), operationId,
                    maxConcurrency: InputParser.Number(form["together"].ToString()) ?? 1);
                return backfill;
            case "trigger":
                var run = TriggerForm.ReadOverride(form) is { } payload
                    ? await schedules.TriggerWithPayloadAsync(name, payload, operationId)
                    : await schedules.TriggerAsync(name, operationId);
                return run.Id;
        }

        return "";
    }

    private static async Task UndoAsync(PageContext view, string changes)
    {
        var results = await view.Client.Schedules.UndoAsync(changes.Split(','));
        if (results.FirstOrDefault(static result => result.Error is not null)?.Error is { } error)
        {
            throw error;
        }
    }

    private static ScheduleRequest NewSchedule(PageContext view) => new()
    {
        Name = "",
        Times = new ScheduleTimes { TimeZone = view.Clock.Zone.Id },
        Job = new JobRequest { Type = "" },
        Etag = ScheduleRequest.NoEtag,
    };

    private static ScheduleRequest DefinitionOf(ScheduleInfo schedule) => schedule.IsBackfill
        ? throw new SchedException(
            ErrorCode.InvalidArgument, ErrorReasons.InvalidField,
            $"'{schedule.Name}' is a backfill, which cannot be edited. Delete it, and start another backfill.")
        : schedule.Request;

    private static DateTimeOffset TimeOf(PageContext view, IFormCollection form, string field) =>
        DateTime.TryParse(form[field].ToString(), CultureInfo.InvariantCulture, out var time)
            ? view.Clock.FromLocal(time)
            : throw new SchedException(
                ErrorCode.InvalidArgument, ErrorReasons.InvalidField,
                $"'{form[field]}' is not a valid time. Go back and use a format like 2026-12-24T09:00.");
}

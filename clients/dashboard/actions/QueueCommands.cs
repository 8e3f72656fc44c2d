using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Handles the actions on queues and their fairness keys.</summary>
internal static class QueueCommands
{
    public static async Task<string> OfListAsync(PageContext view, IFormCollection form)
    {
        await DoAsync(view, form, form["name"].ToString());
        return view.With();
    }

    public static async Task<string> OfOneAsync(PageContext view, IFormCollection form)
    {
        if (form["do"] == "put")
        {
            return await PutAsync(view, new FormFields(form));
        }

        await DoAsync(view, form, view.Request.Name);
        return view.Links.Queue(view.Request.Name);
    }

    public static async Task<string> OfKeyAsync(PageContext view, IFormCollection form)
    {
        var (queue, key) = (view.Word("queue"), view.Request.Name);
        if (form["do"] == "put")
        {
            return await PutOverrideAsync(view, queue, key, new FormFields(form));
        }

        if (form["do"] == "pause")
        {
            await view.Queues.PauseKeyAsync(new V1.PauseKeyRequest
            {
                Namespace = view.SpaceName,
                Queue = queue,
                Key = key,
                Note = form["note"].ToString(),
                Duration = DurationOf(form),
                Source = V1.PauseSource.Operator,
            });
        }
        else if (form["do"] == "resume")
        {
            await view.Queues.ResumeKeyAsync(
                new() { Namespace = view.SpaceName, Queue = queue, Key = key, Source = SourceOf(form) });
        }

        return view.Links.Key(queue, key);
    }

    // Saves the queue's policy and returns the URL to redirect to. If a field is invalid, that URL reopens the form
    // with the submitted values.
    private static async Task<string> PutAsync(PageContext view, FormFields fields)
    {
        var name = view.Request.Name;
        var form = new QueueForm(await FindAsync(view, name), fields);
        if (!fields.AreValid)
        {
            return $"{view.Links.Queue(name, fields.Sent)}#policy";
        }

        await view.Client.Admin.PutQueueAsync(name, form.Result);
        return FlashMessage.At(view.Links.Queue(name), "save", name);
    }

    private static async Task<string> PutOverrideAsync(PageContext view, string queue, string key, FormFields fields)
    {
        var space = view.SpaceName;
        var present = await view.Queues.GetKeyAsync(new() { Namespace = space, Queue = queue, Key = key });
        var limits = new KeyForm(present.Override, fields).Result;
        if (!fields.AreValid)
        {
            return view.Links.Key(queue, key, fields.Sent);
        }

        _ = limits is null
            ? await view.Queues.DeleteKeyOverrideAsync(new() { Namespace = space, Queue = queue, Key = key })
            : await view.Queues.PutKeyOverrideAsync(
                new() { Namespace = space, Queue = queue, Key = key, Limits = limits });
        return FlashMessage.At(view.Links.Key(queue, key), "save", key);
    }

    public static async Task<QueueInfo> FindAsync(PageContext view, string name) =>
        (await view.Client.Admin.FindQueuesAsync(name)).FirstOrDefault(queue => queue.Name == name)
        ?? throw new SchedException(
            ErrorCode.NotFound, ErrorReasons.QueueNotFound,
            $"There is no queue '{name}'. Check the name, or create it: "
                + ShellCommand.For(name, view.SpaceName, "queue put"));

    private static async Task DoAsync(PageContext view, IFormCollection form, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var request = new V1.PauseQueueRequest
        {
            Namespace = view.SpaceName,
            Name = name,
            Note = form["note"].ToString(),
            Duration = DurationOf(form),
            Source = SourceOf(form),
        };
        if (form["do"] == "pause")
        {
            await view.Queues.PauseQueueAsync(request);
        }
        else if (form["do"] == "resume")
        {
            await view.Queues.ResumeQueueAsync(request);
        }
    }

    private static V1.PauseSource SourceOf(IFormCollection form) =>
        System.Enum.TryParse<V1.PauseSource>(form["source"].ToString(), ignoreCase: true, out var source)
            ? source
            : V1.PauseSource.Operator;

    // Null for a pause without an end.
    private static Duration? DurationOf(IFormCollection form) => InputParser.Span(form["for"].ToString())?.ToDuration();
}

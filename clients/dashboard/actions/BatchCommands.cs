using Microsoft.AspNetCore.Http;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Handles the form posts that act on a batch.</summary>
internal static class BatchCommands
{
    /// <returns>The URL to redirect to.</returns>
    public static async Task<string> OfOneAsync(PageContext view, IFormCollection form)
    {
        var name = view.Request.Name;
        var address = view.Links.Batch(name);
        switch (form["do"])
        {
            case "cancel":
                await view.Client.Batches.CancelAsync(name);
                return FlashMessage.At(address, "cancel", name);
            case "accept":
                await view.Client.Batches.AcceptAsync(name);
                return FlashMessage.At(address, "accept", name);
            case "retry":
                var withUnknown = form["double"] == "yes";
                await view.Client.BulkOperations.RequeueAsync(
                    new JobFilter
                    {
                        Batch = name,
                        States = withUnknown ? [JobState.Dead, JobState.Unknown] : [JobState.Dead],
                    },
                    allowDuplicateRun: withUnknown);
                break;
            case "stop":
                await view.Client.BulkOperations.StopAsync(form["change"].ToString());
                break;
        }

        return address;
    }
}

using Sched.Server.Health;

namespace Sched.Server.Http;

/// <summary>
/// Raises the alert for a dashboard page or metrics scrape that fails. <see cref="ErrorTranslator"/> does so for RPCs.
/// </summary>
internal static class InternalErrorReporter
{
    /// <summary>Adds the step to a branch of the pipeline.</summary>
    /// <param name="part">The branch's name in the alert.</param>
    public static IApplicationBuilder UseInternalErrorAlert(this IApplicationBuilder branch, string part)
    {
        var alert = branch.ApplicationServices.GetRequiredService<NodeAlerts>().InternalErrorTracker;
        return branch.Use(async (context, next) =>
        {
            try
            {
                await next(context);
            }
            catch (Exception e) when (ErrorTranslator.IsBug(e) && !context.RequestAborted.IsCancellationRequested)
            {
                alert.ReportFailure(part);
                throw;
            }

            if (context.Response.StatusCode == StatusCodes.Status500InternalServerError)
            {
                alert.ReportFailure(part);
            }
        });
    }
}

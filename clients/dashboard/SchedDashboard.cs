using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Sched.Dashboard.Pages;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>
/// The Sched dashboard. Each page is a plain route that reads and writes through the viewer's client.
/// </summary>
/// <param name="find">Returns the request's user, or null if the user must log in.</param>
/// <param name="time">The clock.</param>
/// <param name="loggers">Logs the dashboard's own errors.</param>
public sealed class SchedDashboard(Func<HttpContext, Viewer?> find, TimeProvider time, ILoggerFactory loggers)
{
    /// <summary>The request header that an open page sends when it refreshes its auto-updating sections.</summary>
    public const string RefreshHeader = "Sched-Refresh";

    private readonly ClusterViewCache _snapshots = new(time);
    private readonly PageRenderer _pageRenderer = new(loggers);

    /// <summary>
    /// Handles a request from a user who must log in. Null if the application handles authentication itself.
    /// </summary>
    public Func<HttpContext, Task>? LogIn { get; init; }

    /// <summary>
    /// Runs the function that builds and sends a request's response, or rejects the request. A form has been received
    /// by then. Default: runs the function immediately.
    /// </summary>
    public Func<HttpContext, Func<Task>, Task> Admit { get; init; } = static (_, respond) => respond();

    /// <summary>Links jobs to their traces; null for no links.</summary>
    public TraceLinkTemplate? TraceLink { get; init; }

    /// <summary>Maps the pages and their static files.</summary>
    /// <param name="routes">The route builder.</param>
    /// <param name="at">The dashboard's base path, such as <c>/jobs</c>; empty for the root.</param>
    /// <returns>The route group, for applying conventions such as authorization.</returns>
    public RouteGroupBuilder Map(IEndpointRouteBuilder routes, string at = "")
    {
        var all = routes.MapGroup(at);
        var page = new Routes(this, all, at);
        page.Show<Overview>("/");
        page.Show<Jobs>("/jobs");
        page.Show<JobDetails>("/jobs/{**id}");
        page.Show<Compare>("/compare/{**id}");
        page.Show<Batches>("/batches");
        page.Show<BatchDetails>("/batches/{**name}");
        page.Show<JobTypes>("/job-types");
        page.Show<Schedules>("/schedules");
        page.Show<ScheduleDetails>("/schedules/{**name}");
        page.Show<Calendars>("/calendars/{**name}");
        page.Show<HealthPage>("/schedule-health");
        page.Show<TimelinePage>("/timeline");
        page.Show<EditSchedule>("/edit/{**name}");
        page.Show<Queues>("/queues");
        page.Show<QueueDetails>("/queues/{**name}");
        page.Show<KeyDetails>("/keys/{**name}");
        page.Show<Workers>("/workers");
        page.Show<Nodes>("/nodes");
        page.Show<Access>("/access/{**name}");
        page.Show<Search>("/search");
        page.Change("/jobs", JobCommands.OfListAsync);
        page.Change("/jobs/{**id}", JobCommands.OfOneAsync);
        page.Change("/batches/{**name}", BatchCommands.OfOneAsync);
        page.Change("/schedules", ScheduleCommands.OfListAsync);
        page.Change("/schedules/{**name}", ScheduleCommands.OfOneAsync);
        page.Change("/edit/{**name}", ScheduleCommands.SaveAsync);
        page.Change("/queues", QueueCommands.OfListAsync);
        page.Change("/queues/{**name}", QueueCommands.OfOneAsync);
        page.Change("/keys/{**name}", QueueCommands.OfKeyAsync);
        page.Change("/nodes", NodeCommands.DoAsync);
        page.Change("/access/{**name}", AccessCommands.OfOneAsync);
        page.Answer("/access", async (context, view, form) =>
        {
            var made = await AccessCommands.CreateAsync(view, form);
            await (await _pageRenderer.DrawAsync<NewSecret>(view with { Made = made })).SendAsync(context);
        });
        page.Others();
        return all;
    }

    /// <summary>Sends the login page.</summary>
    public Task SendLogInAsync(HttpContext context, LogInView view) =>
        Admit(context, async () => await (await _pageRenderer.DrawAsync(view)).SendAsync(context));

    private async Task RespondAsync(
        HttpContext context, string at, Func<HttpContext, PageContext, IFormCollection, Task> answer)
    {
        if (await Forms.ReadOwnAsync(context) is { } form)
        {
            await Admit(context, () => HandleFormAsync(context, at, form, answer));
        }
    }

    private async Task HandleFormAsync(
        HttpContext context, string at, IFormCollection form,
        Func<HttpContext, PageContext, IFormCollection, Task> answer)
    {
        if (await FindAsync(context, at) is not { } view)
        {
            return;
        }

        try
        {
            await answer(context, view, form);
            _snapshots.Forget();
        }
        catch (SchedException e)
        {
            await (await _pageRenderer.RejectAsync(view, e)).SendAsync(context);
        }
        catch (ArgumentException)
        {
            // The client rejected a field, such as an empty ID, that the dashboard's own forms always fill in.
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
        }
    }

    private Task SendAsync<T>(HttpContext context, string at)
        where T : DashboardPage =>
        Admit(context, () => DrawAndSendAsync<T>(context, at));

    private async Task DrawAndSendAsync<T>(HttpContext context, string at)
        where T : DashboardPage
    {
        if (await FindAsync(context, at) is { } view)
        {
            var page = await view.Snapshot.Pages.GetOrAdd(view.Request.Key, _ => _pageRenderer.DrawAsync<T>(view));
            await page.SendAsync(context);
        }
    }

    /// <summary>
    /// Builds the page context for a request. If the user must log in first, sends the login response and returns null.
    /// </summary>
    private async Task<PageContext?> FindAsync(HttpContext context, string at)
    {
        var viewer = find(context);
        var snapshot = viewer is null ? null : await _snapshots.TakeAsync(viewer);
        if (snapshot is null || (snapshot.Error is { Code: ErrorCode.Unauthenticated } && LogIn is not null))
        {
            await LogIn!(context);
            return null;
        }

        return new PageContext(viewer!, snapshot, DashboardRequest.Read(context, at), time.GetUtcNow())
        {
            TraceLink = TraceLink,
        };
    }

    private sealed class Routes(SchedDashboard page, RouteGroupBuilder routes, string at)
    {
        public void Show<T>(string pattern)
            where T : DashboardPage =>
            routes.MapGet(pattern, context => page.SendAsync<T>(context, at));

        /// <summary>Maps a POST handler that returns a URL to redirect to.</summary>
        public void Change(string pattern, Func<PageContext, IFormCollection, Task<string>> change) =>
            Answer(pattern, async (context, view, form) =>
            {
                var next = await change(view, form);
                context.Response.StatusCode = StatusCodes.Status303SeeOther;
                context.Response.Headers.Location = next;
            });

        /// <summary>Maps a POST handler that writes its own response.</summary>
        public void Answer(string pattern, Func<HttpContext, PageContext, IFormCollection, Task> answer) =>
            routes.MapPost(pattern, context => page.RespondAsync(context, at, answer));

        public void Others()
        {
            routes.MapGet(DashboardAssets.Pattern, DashboardAssets.SendAsync);
            routes.MapFallback(context => page.SendAsync<NotFound>(context, at));
        }
    }
}

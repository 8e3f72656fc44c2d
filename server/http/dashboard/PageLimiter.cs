using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Builds dashboard pages with seats. A page costs milliseconds on the thread pool, which also runs Raft, so a burst of
/// pages would otherwise delay the heartbeats until the leader is deposed.
/// </summary>
internal sealed class PageLimiter(Replica node, Authenticator authenticator, DashboardAuthenticator logins)
{
    /// <summary>See <see cref="Sched.Dashboard.SchedDashboard.Admit"/>.</summary>
    /// <remarks>A request that already has its seat, such as a failed login that shows a page, keeps it.</remarks>
    public Task RunAsync(HttpContext context, Func<Task> respond) =>
        context.Features.Get<Caller>() is { Seat.Class: AdmissionClass.Page }
            ? respond()
            : RunWithSeatAsync(context, respond);

    private async Task RunWithSeatAsync(HttpContext context, Func<Task> respond)
    {
        // The prefix contains a space, so that an address never uses the seats of a namespace.
        var caller = logins.FindPrincipal(context) is { } principal
            ? authenticator.CreateCaller(principal, "")
            : new Caller(Principal.Nobody, "") { Namespace = $"address {CallerHeaders.GetQuotaKey(context)}" };
        context.Features.Set(caller);
        try
        {
            await node.Admission.RunAsync(
                caller, new SeatRequest(AdmissionClass.Page), RespondInTurnAsync, context.RequestAborted);
        }
        catch (ThrottledException)
        {
            await HttpResponseWriter.SendErrorAsync(
                context, ApiErrors.Throttled("Too many dashboard pages are waiting. Retry later.").ToException());
        }

        async Task<bool> RespondInTurnAsync()
        {
            // A client that reads slowly must not keep the seat.
            context.Response.OnStarting(() => caller.Seat.ReleaseFor(Task.CompletedTask));

            // Go behind the thread pool's waiting work. A page that awaits nothing else would give its seat back before
            // the next request asks for one, so a burst would wait in the thread pool, ahead of Raft.
            await Task.Yield();
            await respond();
            return true;
        }
    }
}

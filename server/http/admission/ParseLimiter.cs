using Grpc.Core;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Parses large requests with seats, so that one namespace cannot occupy the thread pool before its requests reach
/// <see cref="SeatInterceptor"/>. The namespace is in the body, so the caller's first namespace is charged.
/// </summary>
internal sealed class ParseLimiter(Replica node, Authenticator authenticator)
{
    // A request of up to one seat's size needs none, because parsing it costs about as much as receiving it.
    private const int BytesPerSeat = 1_024;

    /// <summary>Records the size of an RPC's request once it is buffered.</summary>
    public static void SetRequestBytes(HttpContext context, long bytes)
    {
        if (bytes > BytesPerSeat && RequestClass.FromContext(context).Kind is RequestKind.Grpc or RequestKind.HttpApi)
        {
            context.Features.Set(new LargeRequest((int)(bytes / BytesPerSeat)));
        }
    }

    /// <summary>Gives back the seats of a request that has been parsed.</summary>
    public static void ReleaseSeats(HttpContext context) => context.Features.Get<LargeRequest>()?.Seat.Release();

    /// <summary>
    /// Takes the seats for parsing one call of a multicall, which the caller must release. The calls that wait are
    /// bounded already, so none is rejected.
    /// </summary>
    public async ValueTask<Seat> EnterAsync(Caller caller, int bytes)
    {
        if (bytes <= BytesPerSeat)
        {
            return Seat.None;
        }

        var seat = node.Admission.CreateSeat(caller);
        await seat.EnterAsync(AdmissionClass.Parse, bytes / BytesPerSeat, mayReject: false, CancellationToken.None);
        await Task.CompletedTask.ConfigureAwait(
            seat.HasWaited ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);
        return seat;
    }

    /// <summary>The middleware.</summary>
    public Task LimitAsync(HttpContext context, RequestDelegate next) =>
        context.Features.Get<LargeRequest>() is { } request ? ParseInTurnAsync(context, request, next) : next(context);

    private async Task ParseInTurnAsync(HttpContext context, LargeRequest request, RequestDelegate next)
    {
        Caller caller;
        try
        {
            caller = authenticator.CreateCaller(await authenticator.AuthenticateAsync(context), "");
            context.Features.Set(caller);
        }
        catch (RpcException rejected)
        {
            await GrpcErrors.RejectAsync(context, rejected);
            return;
        }

        try
        {
            await node.Admission.RunAsync(
                caller, new SeatRequest(AdmissionClass.Parse, request.Seats), ParseAsync, context.RequestAborted);
        }
        catch (ThrottledException error)
        {
            // Free the buffered body, because the rejection is held back.
            if (context.Request.BodyReader.TryRead(out var body))
            {
                context.Request.BodyReader.AdvanceTo(body.Buffer.End);
            }

            await GrpcErrors.RejectAsync(context, ApiErrors.Throttled(error.Message).ToException());
        }

        async Task<bool> ParseAsync()
        {
            // This may be the thread of the request that has given the seats back, which must not wait for this one.
            request.Seat = caller.Seat;
            await Task.CompletedTask.ConfigureAwait(
                caller.Seat.HasWaited ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);
            await next(context);
            return true;
        }
    }

    private sealed class LargeRequest(int seats)
    {
        public int Seats => seats;

        public Seat Seat { get; set; } = Seat.None;
    }
}

using Google.Protobuf;
using Grpc.Core;
using Sched.Server.Auth;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Telemetry;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Cluster;

/// <summary>Serves the token lookups and submissions that followers forward to the leader.</summary>
internal sealed class ForwardedRequestHandler(
    Replica node, LeaderRouter route, JobEndpoint jobs, ErrorTranslator errors, Authenticator authenticator,
    TokenLookup tokens)
{
    private const string SubmitJobMethod = "/sched.v1.JobService/SubmitJob";

    public FindTokenResponse FindToken(FindTokenRequest request)
    {
        ApiErrors.ThrowIf(node.IsLeading ? null : route.CreateNoLeaderError());
        var principal = tokens.FindPrincipal(request.Hash.Span);
        if (principal is null)
        {
            authenticator.RecordAuthFailure(request.Address);
        }

        return new FindTokenResponse { Token = principal?.Token };
    }

    /// <summary>
    /// Serves single-job submissions from a <see cref="SubmitForwarder"/>. Each is handled independently, so a slow or
    /// rejected one does not affect the others. Call this on the scheduler.
    /// </summary>
    public async Task ServeSubmitsAsync(
        IAsyncStreamReader<ForwardedSubmits> requests,
        IServerStreamWriter<ForwardedResponses> responses,
        ServerCallContext context)
    {
        var writer = new BatchingWriter<ForwardedResponse>(
            group => responses.WriteAsync(new ForwardedResponses { Responses = { group } }));
        while (await requests.MoveNext(context.CancellationToken))
        {
            foreach (var submit in requests.Current.Submits)
            {
                _ = HandleSubmitAsync(submit, writer, context);
            }
        }
    }

    private async Task HandleSubmitAsync(
        ForwardedSubmit submit, BatchingWriter<ForwardedResponse> writer, ServerCallContext context)
    {
        var response = new ForwardedResponse { Number = submit.Number };
        using var span = NodeTracing.IsEnabled
            ? NodeTracing.StartRequestSpan(
                SubmitJobMethod, submit.Request, TraceHeaders.Parse(submit.TraceParent), isForwarded: true)
            : null;
        try
        {
            // Check leadership and take a seat here, because these submissions bypass the interceptors.
            ApiErrors.ThrowIf(route.IsLocalLeader ? null : route.CreateNoLeaderError());
            var principal = authenticator.AuthenticateForwarded(context, submit.Token);
            var ns = MethodPermissions.ResolveNamespace(submit.Request, principal);
            var name = CallerHeaders.AppendForwardingMember(context, submit.Caller);
            var caller = authenticator.CreateCaller(principal, name, submit.Call) with { Namespace = ns };
            ApiErrors.ThrowIf(MethodPermissions.Authorize(MethodPermissions.SubmitJobAccess, caller.Principal, ns));
            await tokens.ThrowIfRevokedAsync(caller.Principal, context.CancellationToken);
            ApiErrors.ThrowIf(UnknownFieldValidator.Validate(submit.Request));
            response.Response = await node.Admission.RunAsync(
                caller, new SeatRequest(AdmissionClass.Submit, SeatRequest.CountItems(submit.Request)),
                () => jobs.SubmitAsCallerAsync(submit.Request, caller, context.CancellationToken),
                context.CancellationToken);
        }
        catch (Exception e)
        {
            var error = e as RpcException ?? errors.Translate(e, context);
            span?.MarkFailed(error);
            response.Code = (int)error.StatusCode;
            response.Message = error.Status.Detail;
            response.Details = ByteString.CopyFrom(error.Trailers.GetValueBytes(ErrorTrailer.Name) ?? []);
        }

        writer.Add(response);
    }
}

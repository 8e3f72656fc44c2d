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
internal sealed class ForwardedRequests(
    LeaderRoute route, JobEndpoint jobs, ErrorTranslator errors, Authenticator authenticator, TokenLookup tokens)
{
    private const string SubmitJob = "/sched.v1.JobService/SubmitJob";

    public FindTokenResponse FindToken(FindTokenRequest request)
    {
        ApiErrors.ThrowIf(route.IsLocal ? null : route.NoLeader());
        var principal = tokens.Find(request.Hash.Span);
        if (principal is null)
        {
            authenticator.NoteRejection(request.Address);
        }

        return new FindTokenResponse { Token = principal?.Token };
    }

    /// <summary>
    /// Serves single-job submissions from a <see cref="SubmitForwarder"/>. Each is handled independently, so a slow or
    /// rejected one does not affect the others. Call this on the scheduler.
    /// </summary>
    public async Task SubmitAsync(
        IAsyncStreamReader<ForwardedSubmits> requests,
        IServerStreamWriter<ForwardedResponses> responses,
        ServerCallContext context)
    {
        var answers = new GroupedWriter<ForwardedResponse>(
            group => responses.WriteAsync(new ForwardedResponses { Responses = { group } }));
        while (await requests.MoveNext(context.CancellationToken))
        {
            foreach (var submit in requests.Current.Submits)
            {
                _ = RespondAsync(submit, answers, context);
            }
        }
    }

    private async Task RespondAsync(
        ForwardedSubmit submit, GroupedWriter<ForwardedResponse> answers, ServerCallContext context)
    {
        var answer = new ForwardedResponse { Number = submit.Number };
        using var span = NodeTracing.IsEnabled
            ? NodeTracing.StartRequest(
                SubmitJob, submit.Request, TraceHeaders.Parse(submit.TraceParent), isForwarded: true)
            : null;
        try
        {
            // Check leadership here, because these submissions bypass ForwardingInterceptor.
            ApiErrors.ThrowIf(route.IsLocal ? null : route.NoLeader());
            var caller = new Caller(
                authenticator.FindForwarded(context, submit.Token), CallerHeaders.Via(context, submit.Caller));
            var space = MethodPermissions.NamespaceOf(submit.Request, caller.Principal);
            ApiErrors.ThrowIf(MethodPermissions.Check(MethodPermissions.Submitting, caller.Principal, space));
            await tokens.ConfirmAsync(caller.Principal, context.CancellationToken);
            answer.Response = await jobs.SubmitAsync(submit.Request, caller, context.CancellationToken);
        }
        catch (Exception e)
        {
            var error = e as RpcException ?? errors.Translate(e, context);
            span?.Fail(error);
            answer.Code = (int)error.StatusCode;
            answer.Message = error.Status.Detail;
            answer.Details = ByteString.CopyFrom(error.Trailers.GetValueBytes(ErrorTrailer.Name) ?? []);
        }

        answers.Add(answer);
    }
}

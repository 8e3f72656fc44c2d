using System.Buffers;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Sched.Server.Auth;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Format;

namespace Sched.Server.Http;

/// <summary>
/// Handles pings from external jobs, which run <c>curl https://HOST/v1/ping/SECRET</c> when they finish. The secret is
/// an API token for one schedule's queue.
/// </summary>
internal sealed class PingHandler(
    InProcessInvoker calls, TokenLookup tokens, Authenticator authenticator, TimeProvider time)
{
    private const string WorkerServicePrefix = "/sched.v1.WorkerService/";
    private const int MaxExitCode = 255;

    private const int MaxOutputBytes = Engine.Limits.MaxInlineResultBytes;

    /// <param name="context">The request.</param>
    /// <param name="target">The path after <see cref="PingQueue.Path"/>: the secret and the job's status.</param>
    /// <exception cref="RpcException">The ping is rejected.</exception>
    public async Task HandlePingAsync(HttpContext context, string target)
    {
        var parts = target.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var (secret, status) = parts is [var first, var second] ? (first, second) : (target.TrimEnd('/'), "0");
        ThrowIfInvalidStatus(status);
        ApiErrors.ThrowIf(ApiTokenSecret.ParseAndHash($"Bearer {secret}", out var hash));
        var principal =
            tokens.IsAuthRequired ? await authenticator.AuthenticateAsync(context) : tokens.FindPrincipal(hash);
        if (principal?.Token.Grants is not [{ Queues: [var queue] } grant] || PingQueue.ScheduleOf(queue) is null)
        {
            throw AuthErrors.NotPingUrl().ToException();
        }

        var ack = CreateAck(status, await ReadOutputTailAsync(context));
        var address = context.Connection.RemoteIpAddress;
        using var client = calls.CreateAdminClient("ping", address);
        var recorder = new PingRecorder(
            async poll =>
                (PollJobsResponse)await calls.InvokeUnaryAsync(WorkerServicePrefix + "PollJobs", poll, context),
            request => calls.InvokeUnaryAsync(WorkerServicePrefix + "AckLease", request, context),
            client,
            time);
        var runId = context.Request.Query["run"].ToString();
        await recorder.RecordPingAsync(
            PingRecorder.CreatePollRequest(grant.Namespace, queue, hash, runId, CallerHeaders.FormatAddress(address)),
            ack, context.RequestAborted);

        // Send no response body: cron would email it.
    }

    /// <summary>
    /// Reads the job's output from the request body. Keeps only the tail, which usually shows the result.
    /// </summary>
    private static async Task<string> ReadOutputTailAsync(HttpContext context)
    {
        var reader = context.Request.BodyReader;
        ReadOnlyMemory<byte> tail = default;
        while (true)
        {
            var read = await reader.ReadAsync(context.RequestAborted);
            tail = Utf8Text.End(
                (byte[])[
                    .. tail.Span,
                    .. read.Buffer.Slice(Math.Max(0, read.Buffer.Length - MaxOutputBytes)).ToArray()
                ],
                MaxOutputBytes);
            reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                // Invalid UTF-8 becomes replacement characters.
                return Encoding.UTF8.GetString(tail.Span);
            }
        }
    }

    private static void ThrowIfInvalidStatus(string status) => ApiErrors.ThrowIf(
        status is "start" or "fail"
        || (int.TryParse(status, NumberStyles.None, CultureInfo.InvariantCulture, out var code) && code <= MaxExitCode)
            ? null
            : ApiErrors.InvalidField(
                "path", "the secret must be followed by 'start', 'fail', an exit code or nothing."));

    /// <summary>Converts a ping to an ack; null for a start ping.</summary>
    private static AckLeaseRequest? CreateAck(string status, string output) => status switch
    {
        "start" => null,
        "fail" => new AckLeaseRequest { Fail = output.Length > 0 ? output : "The job has reported a failure." },
        _ when status.Trim('0').Length > 0 => new AckLeaseRequest { Fail = $"Exit code {status}. {output}".TrimEnd() },
        _ => new AckLeaseRequest
        {
            Success = UnsafeByteOperations.UnsafeWrap(
                Utf8Text.End(Encoding.UTF8.GetBytes(output), MaxOutputBytes)),
        },
    };
}

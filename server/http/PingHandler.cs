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
    private const string Service = "/sched.v1.WorkerService/";
    private const int ExitCodeMax = 255;

    private const int OutputBytes = Engine.Limits.ResultBytesMax;

    /// <param name="context">The request.</param>
    /// <param name="target">The path after <see cref="PingQueue.Path"/>: the secret and the job's status.</param>
    /// <exception cref="RpcException">The ping is rejected.</exception>
    public async Task RespondAsync(HttpContext context, string target)
    {
        var parts = target.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var (secret, what) = parts is [var first, var second] ? (first, second) : (target.TrimEnd('/'), "0");
        ThrowIfUnknown(what);
        ApiErrors.ThrowIf(Secret.TryHash($"Bearer {secret}", out var hash));
        var principal = tokens.AreNeeded ? await authenticator.FindAsync(context) : tokens.Find(hash);
        if (principal?.Token.Grants is not [{ Queues: [var queue] } grant] || PingQueue.ScheduleOf(queue) is null)
        {
            throw AuthErrors.NoPing().ToException();
        }

        var ack = AckOf(what, await EndOfOutputAsync(context));
        var address = context.Connection.RemoteIpAddress;
        using var client = calls.Administrator("ping", address);
        var recorder = new PingRecorder(
            async poll => (PollJobsResponse)await calls.CallAsync(Service + "PollJobs", poll, context),
            request => calls.CallAsync(Service + "AckLease", request, context),
            client,
            time);
        var runId = context.Request.Query["run"].ToString();
        await recorder.RecordAsync(
            PingRecorder.PollOf(grant.Namespace, queue, hash, runId, CallerHeaders.NameOf(address)), ack,
            context.RequestAborted);

        // Send no response body: cron would email it.
    }

    /// <summary>
    /// Reads the job's output from the request body. Keeps only the tail, which usually shows the result.
    /// </summary>
    private static async Task<string> EndOfOutputAsync(HttpContext context)
    {
        var reader = context.Request.BodyReader;
        ReadOnlyMemory<byte> end = default;
        while (true)
        {
            var read = await reader.ReadAsync(context.RequestAborted);
            end = Utf8Text.End(
                (byte[])[.. end.Span, .. read.Buffer.Slice(Math.Max(0, read.Buffer.Length - OutputBytes)).ToArray()],
                OutputBytes);
            reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                // Invalid UTF-8 becomes replacement characters.
                return Encoding.UTF8.GetString(end.Span);
            }
        }
    }

    private static void ThrowIfUnknown(string what) => ApiErrors.ThrowIf(
        what is "start" or "fail" || (int.TryParse(what, NumberStyles.None, CultureInfo.InvariantCulture, out var code)
            && code <= ExitCodeMax)
            ? null
            : ApiErrors.InvalidField(
                "path", "the secret must be followed by 'start', 'fail', an exit code or nothing."));

    /// <summary>Converts a ping to an ack; null for a start ping.</summary>
    private static AckLeaseRequest? AckOf(string what, string output) => what switch
    {
        "start" => null,
        "fail" => new AckLeaseRequest { Fail = output.Length > 0 ? output : "The job has reported a failure." },
        _ when what.Trim('0').Length > 0 => new AckLeaseRequest { Fail = $"Exit code {what}. {output}".TrimEnd() },
        _ => new AckLeaseRequest
        {
            Success = UnsafeByteOperations.UnsafeWrap(
                Utf8Text.End(Encoding.UTF8.GetBytes(output), OutputBytes)),
        },
    };
}

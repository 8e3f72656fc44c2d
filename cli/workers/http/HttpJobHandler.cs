using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Sched.Sdk;
using Sched.Wire.Api;

namespace Sched.Cli.Workers;

/// <summary>Sends each job's HTTP request. The response determines the job's result.</summary>
/// <param name="allowed">The allowed URLs.</param>
/// <param name="timeout">The response timeout.</param>
/// <param name="signingKey">The request signing key; null to send unsigned requests.</param>
/// <param name="time">The clock.</param>
internal sealed partial class HttpJobHandler(
    UrlAllowList allowed, TimeSpan timeout, string? signingKey, TimeProvider time) : IDisposable
{
    private const string MayBeDone = "The request may have been processed, so the job is not retried automatically.";

    private static readonly TimeSpan MinSnooze = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxSnooze = TimeSpan.FromHours(1);

    private readonly HttpClient _named = NewClient(UrlAllowList.ConnectNamedAsync, usesProxy: true);

    // The client for URLs that are allowed only by the https://*/ wildcard. It has its own connection pool and no
    // proxy, because a shared connection or a proxy could reach a private address.
    private readonly HttpClient _public = NewClient(UrlAllowList.ConnectPublicAsync, usesProxy: false);

    /// <summary>The worker's own headers, such as credentials. Only sent to explicitly allowed URLs.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>Whether a 429 response with Retry-After pauses the job's queue instead of its fairness key.</summary>
    public bool PausesWholeQueue { get; init; }

    public async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken cancelled)
    {
        if (job.ContentType != HttpJob.ContentType)
        {
            return JobResult.Unsupported("The job has no URL. This worker only runs HTTP jobs.");
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        limit.CancelAfter(timeout);
        try
        {
            var call = HttpJob.Parse(job.Payload);
            return allowed.Allows(call.Url)
                ? await CallAsync(call, job, limit.Token, cancelled)
                : JobResult.Unsupported($"This worker is not allowed to call {call.Url.Host}. Start one that is: "
                    + $"schedctl worker http --allow {HttpJob.SiteOf(call.Url)}");
        }
        catch (FormatException error)
        {
            return JobResult.Fail(error.Message);
        }
        catch (HttpRequestException error) when (
            error.HttpRequestError is HttpRequestError.InvalidResponse or HttpRequestError.ConfigurationLimitExceeded)
        {
            return JobResult.Fail($"The response cannot be read: {error.Message} {MayBeDone}");
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            return JobResult.Retry((error.InnerException as HttpRequestException ?? error).Message);
        }
        catch (OperationCanceledException) when (!cancelled.IsCancellationRequested)
        {
            return JobResult.Retry($"No response within {TimeText.Show(timeout)}.");
        }
    }

    public void Dispose()
    {
        _named.Dispose();
        _public.Dispose();
    }

    [SuppressMessage("Reliability", "CA2000", Justification = "The client owns its handler.")]
    private static HttpClient NewClient(
        Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect, bool usesProxy) =>
        new(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = usesProxy,
            Proxy = new LoopbackBypassProxy(),
            ConnectCallback = connect,
        })
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };

    private async Task<JobResult> CallAsync(
        HttpJob call, JobContext job, CancellationToken cancelled, CancellationToken stopped)
    {
        using var request = new HttpRequestMessage(new HttpMethod(call.Method), call.Url);
        if (call.Body.Length > 0)
        {
            request.Content = new StringContent(
                call.Body, Encoding.UTF8, call.Body[0] is '{' or '[' ? "application/json"
                    : Form().IsMatch(call.Body) ? "application/x-www-form-urlencoded" : "text/plain");
        }
        else
        {
            // Set empty content, or .NET would resend the request if the connection breaks before the response.
            request.Content = new ByteArrayContent([]);
        }

        // Standard Webhooks keeps the ID across retries. A receiver may also compare only the part before the last '/'.
        var id = $"{PercentEncode(job.ExecutionId)}/0";
        request.Headers.Add("sched-attempt", $"{job.Attempt}");
        request.Headers.Add("sched-fencing-token", $"{job.FencingToken}");
        var headers = signingKey is null
            ? [("webhook-id", id)]
            : WebhookSignature.HeadersOf(signingKey, id, time.GetUtcNow(), Encoding.UTF8.GetBytes(call.Body));
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        foreach (var (name, value) in JobTraceContext.HeadersOf(job))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        var isNamed = allowed.IsNamed(call.Url);
        foreach (var (name, value) in isNamed ? Headers : [])
        {
            // .NET treats Content-Type as a content header, not a request header.
            if (!request.Headers.TryAddWithoutValidation(name, value))
            {
                request.Content?.Headers.Remove(name);
                request.Content?.Headers.TryAddWithoutValidation(name, value);
            }
        }

        // .NET also resends a request that has "Expect: 100-continue", even if the server has received its content.
        request.Headers.Remove("Expect");
        using var answer = await (isNamed ? _named : _public).SendAsync(
            request, HttpCompletionOption.ResponseHeadersRead, cancelled);

        // If the status is a success but the body is incomplete, fail without a retry, because the server has probably
        // done the work already.
        var body = await TryReadAsync(answer, cancelled, stopped);
        return answer.IsSuccessStatusCode && body is null
            ? JobResult.Fail($"{StatusOf(answer)} Its body was incomplete. {MayBeDone}")
            : ToResult(call, answer, body ?? []);
    }

    // A header value must be ASCII, and loses its leading spaces. Encoding '%' too keeps different IDs different.
    // A dot would be ambiguous in the signed text.
    private static string PercentEncode(string text) => string.Concat(text.EnumerateRunes().Select(static rune =>
        rune.Value == '.' ? "%2E"
        : rune.Value is > ' ' and <= '~' and not '%' ? rune.ToString()
        : Uri.EscapeDataString(rune.ToString())));

    /// <summary>
    /// Reads the start of the response body. Returns null if the read fails or times out. If the job is being stopped,
    /// returns an empty body instead, so that the status code alone decides the result.
    /// </summary>
    private static async Task<byte[]?> TryReadAsync(
        HttpResponseMessage answer, CancellationToken cancelled, CancellationToken stopped)
    {
        // Read one byte more than the limit, so that an oversized result is detected and marked as truncated.
        using var buffer = MemoryPool<byte>.Shared.Rent(JobResult.MaxResultBytes + 1);
        var body = buffer.Memory[..(JobResult.MaxResultBytes + 1)];
        try
        {
            using var content = await answer.Content.ReadAsStreamAsync(cancelled);
            var length = await content.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, cancelled);
            return body[..length].ToArray();
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            return stopped.IsCancellationRequested ? [] : null;
        }
    }

    private JobResult ToResult(HttpJob call, HttpResponseMessage answer, byte[] body)
    {
        if (answer.IsSuccessStatusCode)
        {
            return JobResult.Success(body);
        }

        // Drop a partial UTF-8 character left at the end by truncating the body.
        var whole = Encoding.UTF8.GetString(body).TrimEnd('\uFFFD');
        var text = JsonFields.TryText(Encoding.UTF8.GetBytes(whole), out var readable) ? readable.Trim() : "";
        var why = $"{StatusOf(answer)} {text}".TrimEnd();
        var after = answer.Headers.RetryAfter?.Delta ?? answer.Headers.RetryAfter?.Date - time.GetUtcNow();
        return answer.StatusCode switch
        {
            HttpStatusCode.Conflict or HttpStatusCode.Gone => JobResult.Fail(why),
            HttpStatusCode.TooManyRequests when after is { } pause =>
                JobResult.RateLimited(pause, wholeQueue: PausesWholeQueue, reason: why),
            HttpStatusCode.ServiceUnavailable when after is { } delay =>
                JobResult.Snooze(TimeSpan.FromTicks(Math.Clamp(delay.Ticks, MinSnooze.Ticks, MaxSnooze.Ticks)), why),

            // Do not retry a redirect: many sites answer a successful POST with a redirect, so the work may already be
            // done.
            >= HttpStatusCode.MultipleChoices and < HttpStatusCode.BadRequest => JobResult.Fail(
                $"{StatusOf(answer)} It redirects to {NewAddress(call, answer)}. {MayBeDone} If the URL has moved, "
                + "update the job."),
            _ => JobResult.Retry(why),
        };
    }

    private static string StatusOf(HttpResponseMessage answer) =>
        $"The response was {(int)answer.StatusCode} {answer.ReasonPhrase}".TrimEnd() + '.';

    private static string NewAddress(HttpJob call, HttpResponseMessage answer) =>
        answer.Headers.Location is { } location ? new Uri(call.Url, location).AbsoluteUri : "no other URL";

    /// <summary>
    /// The environment's proxy, bypassed for loopback addresses, which the proxy would resolve to itself.
    /// </summary>
    private sealed class LoopbackBypassProxy : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        public Uri? GetProxy(Uri destination) => HttpClient.DefaultProxy.GetProxy(destination);

        public bool IsBypassed(Uri host) => host.IsLoopback || HttpClient.DefaultProxy.IsBypassed(host);
    }

    // Matches a URL-encoded form body.
    [GeneratedRegex(@"^[\w.%+\[\]-]+=[^\s&]*(&[\w.%+\[\]-]+=[^\s&]*)*$")]
    private static partial Regex Form();
}

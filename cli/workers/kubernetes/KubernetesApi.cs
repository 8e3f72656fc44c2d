using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;

namespace Sched.Cli.Workers;

/// <summary>
/// The requests that the worker sends to the Kubernetes API server. The official client provides the configuration
/// and credentials. Objects stay JSON, because its models would drop the template fields that they do not know.
/// </summary>
internal sealed class KubernetesApi : IDisposable
{
    private const string Json = "application/json";
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly HttpClient _http;

    [SuppressMessage("Reliability", "CA2000", Justification = "The client disposes its handler.")]
    public KubernetesApi(KubernetesClientConfiguration configuration)
        : this(new Uri($"{configuration.Host.TrimEnd('/')}/"), new KubernetesHttpHandler(configuration))
    {
    }

    public KubernetesApi(Uri server, HttpMessageHandler handler) =>
        _http = new HttpClient(handler) { BaseAddress = server, Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>Returns null if the Job does not exist.</summary>
    public async Task<KubernetesJob?> FindJobAsync(string space, string name, CancellationToken token)
    {
        try
        {
            return ToJob(await SendAsync(HttpMethod.Get, $"{Jobs(space)}/{name}", null, token));
        }
        catch (KubernetesApiException error) when (error.HasStatusObject && error.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Creates a Job. A misspelled field is an error, and an existing Job is a conflict.</summary>
    public async Task<KubernetesJob> CreateJobAsync(string space, JsonObject job, CancellationToken token) =>
        ToJob(await SendAsync(HttpMethod.Post, $"{Jobs(space)}?fieldValidation=Strict", job, token));

    /// <summary>Applies a merge patch. It is a conflict if the Job has changed since it was read.</summary>
    public async Task<KubernetesJob> PatchJobAsync(KubernetesJob job, JsonObject patch, CancellationToken token)
    {
        (patch["metadata"] ??= new JsonObject())["resourceVersion"] = job.ResourceVersion;
        return ToJob(await SendAsync(HttpMethod.Patch, $"{Jobs(job.Namespace)}/{job.Name}", patch, token));
    }

    /// <summary>
    /// Deletes a Job. It is a conflict if the Job has changed since it was read. The Job keeps its name until its pods
    /// are gone, so the pods of two attempts never overlap.
    /// </summary>
    public Task DeleteJobAsync(KubernetesJob job, CancellationToken token) => SendAsync(
        HttpMethod.Delete,
        $"{Jobs(job.Namespace)}/{job.Name}",
        new JsonObject
        {
            ["propagationPolicy"] = "Foreground",
            ["preconditions"] = new JsonObject { ["uid"] = job.Uid, ["resourceVersion"] = job.ResourceVersion },
        },
        token);

    public async Task<JsonArray> ListPodsAsync(KubernetesJob job, CancellationToken token)
    {
        var selector = Uri.EscapeDataString($"batch.kubernetes.io/controller-uid={job.Uid}");
        var list = await SendAsync(HttpMethod.Get, $"{Pods(job.Namespace)}?labelSelector={selector}", null, token);
        return list["items"] as JsonArray ?? [];
    }

    /// <summary>Passes a container's log, with timestamps, to <paramref name="read"/> until it ends.</summary>
    public Task FollowLogAsync(
        string space,
        string pod,
        string container,
        DateTimeOffset? since,
        Func<Stream, Task> read,
        CancellationToken token)
    {
        var from = since is { } time ? $"&sinceTime={time.UtcDateTime:s}Z" : "";
        var path = $"{Pods(space)}/{pod}/log?container={container}&follow=true&timestamps=true{from}";
        return ExchangeAsync(HttpMethod.Get, path, null, read, token);
    }

    public void Dispose() => _http.Dispose();

    private static string Jobs(string space) => $"apis/batch/v1/namespaces/{space}/jobs";

    private static string Pods(string space) => $"api/v1/namespaces/{space}/pods";

    private static KubernetesJob ToJob(JsonNode json) => json["metadata"] is JsonObject
        ? new KubernetesJob(json)
        : throw new KubernetesApiException(null, "the response is not a Job");

    private async Task<JsonNode> SendAsync(HttpMethod method, string path, JsonObject? body, CancellationToken token)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(RequestTimeout);
        JsonNode? response = null;
        try
        {
            await ExchangeAsync(
                method, path, body,
                async stream => response = await JsonNode.ParseAsync(stream, cancellationToken: timeout.Token),
                timeout.Token);
            return response as JsonObject ?? throw new KubernetesApiException(null, "the response is not an object");
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            throw new KubernetesApiException(null, $"no response within {TimeText.Show(RequestTimeout)}");
        }
    }

    private async Task ExchangeAsync(
        HttpMethod method, string path, JsonObject? body, Func<Stream, Task> read, CancellationToken token)
    {
        using var request = new HttpRequestMessage(method, path)
        {
            Version = HttpVersion.Version20,
            Content = body is null ? null : new StringContent(
                body.ToJsonString(), Encoding.UTF8, method == HttpMethod.Patch ? "application/merge-patch+json" : Json),
        };
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token);
            if (!response.IsSuccessStatusCode)
            {
                var content = await response.Content.ReadAsStringAsync(token);
                throw ErrorOf(response.StatusCode, content);
            }

            await read(await response.Content.ReadAsStreamAsync(token));
        }
        catch (Exception error) when (error is HttpRequestException or IOException or JsonException)
        {
            token.ThrowIfCancellationRequested();
            throw new KubernetesApiException(null, error.GetBaseException().Message);
        }
    }

    // A proxy in front of the API server may respond with something other than a Status object.
    private static KubernetesApiException ErrorOf(HttpStatusCode code, string content)
    {
        var status = $"HTTP {(int)code}";
        try
        {
            return JsonNode.Parse(content) is JsonObject json
                ? new(code, $"{json["message"]} ({status})") { HasStatusObject = $"{json["kind"]}" == "Status" }
                : new(code, status);
        }
        catch (JsonException)
        {
            return new(code, status);
        }
    }
}

/// <summary>A failed request to the Kubernetes API server.</summary>
/// <param name="status">Null if there was no response. The request may then still have taken effect.</param>
/// <param name="message">The reason.</param>
internal sealed class KubernetesApiException(HttpStatusCode? status, string message) : Exception(message)
{
    public HttpStatusCode? Status => status;

    /// <summary>Whether the response is the API server's own, and not that of a proxy.</summary>
    public bool HasStatusObject { get; init; }

    /// <summary>Whether the worker was not let in, which an API server also reports while it starts.</summary>
    public bool IsAccessDenied => status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;

    /// <summary>Whether the API server is unreachable or overloaded.</summary>
    public bool IsOutage => status is null or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError;
}

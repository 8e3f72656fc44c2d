using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using System.Web;

namespace Sched.Tests.Cli;

/// <summary>
/// An API server with Jobs, resource versions, preconditions, foreground deletion and one pod with a log. Tests change
/// its state between requests, in <see cref="Before"/>.
/// </summary>
internal sealed class FakeKubernetesServer : HttpMessageHandler
{
    private const int MaxRequests = 1_000;

    private int _version;
    private int _requests;

    public Dictionary<string, JsonNode> Jobs { get; } = [];

    public JsonNode Job => Jobs.Values.Single();

    /// <summary>The writes: <c>create</c>, <c>patch</c>, <c>delete</c>, or the <c>abort</c> of a create.</summary>
    public List<string> Writes { get; } = [];

    /// <summary>The state of the pod's container; null while there is no pod.</summary>
    public string? ContainerState { get; set; }

    /// <summary>The log's lines, with timestamps.</summary>
    public List<string> Log { get; } = [];

    /// <summary>Runs before each request, with its verb. It returns a status to fail the request.</summary>
    public Func<string, HttpStatusCode?> Before { get; set; } = static _ => null;

    /// <summary>The verb of the next request that takes effect but loses its response.</summary>
    public string? LosesResponseOf { get; set; }

    public void Finish(string condition, DateTimeOffset at, string reason) =>
        Change(job => job["status"] = JsonNode.Parse($$"""
            {"conditions": [
                {"type": "{{condition}}", "status": "True", "reason": "{{reason}}", "lastTransitionTime": "{{at:O}}"}]}
            """));

    public void Change(Action<JsonNode> change)
    {
        change(Job);
        Job["metadata"]!["resourceVersion"] = $"{++_version}";
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var path = request.RequestUri!.AbsolutePath.Split('/');
        var body = request.Content is null ? null
            : JsonNode.Parse(await request.Content.ReadAsStringAsync(cancellationToken));
        var verb = path[^1] is "pods" or "log" ? path[^1]
            : request.Method == HttpMethod.Post ? "create"
            : request.Method == HttpMethod.Patch ? "patch"
            : request.Method == HttpMethod.Delete ? "delete" : "get";
        if (++_requests > MaxRequests)
        {
            throw new TimeoutException("The attempt does not end.");
        }

        var (status, content) = Before(verb) is { } failure ? (failure, "{}") : verb switch
        {
            "pods" => (HttpStatusCode.OK, Pods()),
            "log" => (HttpStatusCode.OK, LogSince(HttpUtility.ParseQueryString(request.RequestUri.Query)["sinceTime"])),
            "create" => Create(path[^2], body!),
            _ => Access(verb, path[^1], body),
        };
        if (verb == "create" && cancellationToken.IsCancellationRequested)
        {
            Writes.Add("abort");
            cancellationToken.ThrowIfCancellationRequested();
        }

        if (verb == LosesResponseOf)
        {
            LosesResponseOf = null;
            throw new HttpRequestException("The connection was reset.");
        }

        return new HttpResponseMessage(status) { Content = new StringContent(content) };
    }

    private static void Merge(JsonNode target, JsonNode patch)
    {
        foreach (var (key, value) in patch.AsObject())
        {
            if (value is JsonObject && target[key] is { } inner)
            {
                Merge(inner, value);
            }
            else
            {
                target[key] = value?.DeepClone();
            }
        }
    }

    private static bool Matches(JsonNode job, JsonNode? preconditions) => "uid resourceVersion".Split(' ').All(
        key => preconditions?[key] is not { } expected || JsonNode.DeepEquals(expected, job["metadata"]![key]));

    private (HttpStatusCode, string) Create(string space, JsonNode job)
    {
        if (!Jobs.TryAdd((string)job["metadata"]!["name"]!, job))
        {
            return (HttpStatusCode.Conflict, "{}");
        }

        Writes.Add("create");
        Merge(job["metadata"]!, new JsonObject
        {
            ["namespace"] = space,
            ["uid"] = $"uid-{++_version}",
            ["resourceVersion"] = $"{_version}",
        });
        return (HttpStatusCode.Created, job.ToJsonString());
    }

    private (HttpStatusCode, string) Access(string verb, string name, JsonNode? body)
    {
        if (!Jobs.TryGetValue(name, out var job))
        {
            return (HttpStatusCode.NotFound, """{"kind": "Status", "reason": "NotFound"}""");
        }

        if (body is not null)
        {
            if (!Matches(job, body[verb == "patch" ? "metadata" : "preconditions"]))
            {
                return (HttpStatusCode.Conflict, "{}");
            }

            Writes.Add(verb);
            var deletion = JsonNode.Parse("""{"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}}""")!;
            Change(each => Merge(each, verb == "patch" ? body : deletion));
        }
        else if (job["metadata"]!["deletionTimestamp"] is not null)
        {
            // The garbage collector is done after the Job has been read once more.
            Jobs.Remove(name);
        }

        return (HttpStatusCode.OK, job.ToJsonString());
    }

    private string Pods() => ContainerState is null ? """{"items": []}""" : $$"""
        {"items": [{"metadata": {"name": "pod"}, "status": {"containerStatuses": [
            {"name": "main", "restartCount": 0, "state": {{ContainerState}} }]} }]}
        """;

    private string LogSince(string? since) => string.Concat(Log
        .Where(line => since is null || TimeOf(line.Split(' ')[0]) >= TimeOf(since))
        .Select(static line => line + "\n"));

    private static DateTimeOffset TimeOf(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
}

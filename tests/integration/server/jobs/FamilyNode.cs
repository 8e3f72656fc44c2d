using System.Text.Json.Nodes;
using Sched.Testing;
using Sched.Tests.Integration.Access;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>An in-memory node on which an HTTP worker runs jobs with children.</summary>
internal sealed class FamilyNode(SecuredNode secured, JsonApi admin, JsonApi app) : IAsyncDisposable
{
    public TestNode Node => secured.Node;

    public JsonApi Admin => admin;

    /// <summary>The application, which submits the jobs and runs them.</summary>
    public JsonApi App => app;

    private JobService.JobServiceClient Jobs => new(Node.ConnectAsAdministrator());

    public static async Task<FamilyNode> StartAsync(int? featureLevel = null)
    {
        var secured = new SecuredNode(featureLevel);
        return new FamilyNode(
            secured, await secured.TokenAsync("admin", Role.Admin), await secured.TokenAsync("app", Role.App));
    }

    /// <summary>Returns the body of a request with a whole group.</summary>
    public static string Group(string name, params string[] children) =>
        $"{{'name': '{name}', 'count': {children.Length}, 'hash': 'h', 'jobs': [{string.Join(", ", children)}]}}";

    /// <summary>Returns children for a queue.</summary>
    public static string[] Children(int count, string queue = "c") =>
        [.. Enumerable.Range(0, count).Select(i => $"{{'type': 't', 'queue': '{queue}', 'payload': 'p{i}'}}")];

    public Task<JsonApi> TokenAsync(string name, params Role[] roles) => secured.TokenAsync(name, roles);

    /// <summary>Creates a token with the role <c>app</c> in a new namespace.</summary>
    public async Task<JsonApi> ForeignTokenAsync()
    {
        await admin.MustAsync("PUT /v1/namespaces/foreign", "{'create_queues': true}");
        var (reason, client) = await secured.IssueAsync(
            admin, "tokens", "'name': 'foreign', 'grants': {'role': 'APP', 'namespace': 'foreign'},");
        Assert.Empty(reason);
        return client;
    }

    /// <summary>Submits a job to the queue that is named after it, and returns its lease.</summary>
    /// <param name="id">The job's ID.</param>
    /// <param name="fields">More fields, each followed by a comma.</param>
    public async Task<string> StartJobAsync(string id, string fields = "")
    {
        await app.MustAsync("POST /v1/jobs", $"{{{fields} 'id': '{id}', 'type': 't', 'queue': '{id}'}}");
        return await LeaseAsync(id);
    }

    public async Task<JsonNode> PollAsync(string queue) =>
        (await app.MustAsync($"POST /v1/queues/{queue}:poll", "{'capabilities': ['saved_state', 'steps']}"))
        ["jobs"]![0]!;

    public async Task<string> LeaseAsync(string queue) => (string)(await PollAsync(queue))["lease"]!;

    public Task AckAsync(string lease, string ack) => app.MustAsync($"POST /v1/leases/{lease}", ack);

    /// <summary>Runs the next jobs of a queue, one for each ack.</summary>
    public async Task WorkAsync(string queue, params string[] acks)
    {
        foreach (var ack in acks)
        {
            await AckAsync(await LeaseAsync(queue), ack);
        }
    }

    /// <summary>Calls RunChildren, and returns the response's state.</summary>
    public async Task<string?> RunAsync(string lease, string body, JsonApi? caller = null) =>
        (string?)(await (caller ?? app).MustAsync($"POST /v1/leases/{lease}/children", body))["state"];

    /// <summary>Calls RunChildren, which must fail.</summary>
    public async Task<(string Reason, string? Index, string Message)> RejectAsync(
        string lease, string body, JsonApi? caller = null)
    {
        var reply = await (caller ?? app).SendAsync($"POST /v1/leases/{lease}/children", body);
        Assert.NotEqual(200, reply.Status);
        var error = JsonNode.Parse(reply.Text)!;
        return (reply.Reason, (string?)error["metadata"]?["index"], (string)error["message"]!);
    }

    public async Task<JsonArray> ListOutcomesAsync(string lease, string name, int first = 0) =>
        (await app.MustAsync($"GET /v1/leases/{lease}/children?name={name}&first_index={first}"))["outcomes"]!
        .AsArray();

    /// <summary>Reads a job once the leader has finished the work that earlier requests have caused.</summary>
    public async Task<Job> GetAsync(string id)
    {
        await SettleAsync();
        return await Jobs.GetJobAsync(new() { Id = id });
    }

    /// <summary>Returns the descendants of a job, by group and index.</summary>
    public async Task<Job[]> ListFamilyAsync(string parent, bool onlyChildren = false)
    {
        await SettleAsync();
        var (jobs, request) = (new List<Job>(), new ListJobsRequest { PageSize = 2 });
        request.Filter = new() { Parent = parent, DirectChildren = onlyChildren };
        do
        {
            var page = await Jobs.ListJobsAsync(request);
            jobs.AddRange(page.Jobs);
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);

        return
        [
            .. jobs.OrderBy(static job => job.ChildOf.Group, StringComparer.Ordinal)
                .ThenBy(static job => job.ChildOf.Index),
        ];
    }

    public ValueTask DisposeAsync() => secured.DisposeAsync();

    private Task SettleAsync() => Node.WhenAsync(static engine =>
    {
        var lastNamespace = 0U;
        return engine.Families.ListSteps(ref lastNamespace).Count + engine.BulkOperations.ListRunning().Count
            + engine.History.ListPendingFollowUps(1).Count == 0;
    });
}

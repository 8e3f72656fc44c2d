using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Sched.Tests.Integration.Raft;

namespace Sched.Tests.Integration.Server;

/// <summary>Puts a marker into every kind of user data of one key, and looks for it in every read of the API.</summary>
/// <param name="connect">Returns the current connection.</param>
/// <param name="ns">The namespace.</param>
/// <param name="key">The fairness key.</param>
internal sealed class TenantData(Func<JsonApi> connect, string ns, string key)
{
    /// <summary>Starts every marker.</summary>
    public const string Secret = "secret";

    /// <summary>The kinds of data that the API shows once <see cref="CreateAsync"/> has returned.</summary>
    public static readonly string[] Kinds =
    [
        "attempt", "childerror", "childpayload", "childresult", "deaderror", "deadpayload", "definition",
        "deleteddefinition", "filter", "followup", "header", "label", "member", "note", "olddefinition", "output",
        "ready", "rekeyeddefinition", "result", "runerror", "running", "scheduled", "signal", "state", "step",
        "undoable",
    ];

    private const string OtherKey = "shared";
    private const string Yearly = "'cron': '0 0 1 1 *'";

    private readonly List<string> _names = [];

    /// <summary>The lease of a job that is still running.</summary>
    public string RunningLease { get; private set; } = "";

    public async Task CreateAsync()
    {
        await CreateJobsAsync();
        await CreateFamilyAsync();
        await CreateSchedulesAsync();
        await PostAsync("batches", $"'name': '{key}-batch', 'on_finish': {{{Spec("callback")}}}");
        await SubmitAsync("member", $"'batch': '{key}-batch', 'delay': '99h'");
        await PostAsync($"batches/{key}-batch:close");

        await SubmitAsync("undoable", "'delay': '99h'");
        var filter = $"{{'key': '{key}', 'payload': '{Mark("undoable")}'}}";
        await RunAsync($"'id': '{key}-cancel', 'filter': {filter}, 'cancel': {{}}");
        filter = $"{{'key': '{key}', 'text': '{Mark("filter")}'}}";
        await RunAsync($"'id': '{key}-delete', 'filter': {filter}, 'delete': {{}}");
        _names.AddRange([$"{key}-batch", $"{key}-cancel", $"{key}-delete"]);
    }

    /// <summary>Remembers the IDs of the namespace's jobs, including those that the cluster has generated.</summary>
    public async Task NoteJobsAsync() => _names.AddRange(
        (await connect().MustAsync($"GET /v1/jobs?namespace={ns}&page_size=1000"))["jobs"]!.AsArray()
            .Select(static job => (string)job!["id"]!));

    /// <summary>Returns the kinds of this key's data that any read shows.</summary>
    public async Task<string[]> FindKindsAsync()
    {
        string[] routes =
        [
            .. from each in Routes.Api
               where each.Route.StartsWith("GET ", StringComparison.Ordinal) && each.Route != "GET /v1/backup"
               from name in each.Route.Contains('{', StringComparison.Ordinal) ? _names : [""]
               select Routes.Fill(each.Route, name, ns),
            .. _names.Select(name => $"GET /v1/schedules:changes?namespace={ns}&name={Uri.EscapeDataString(name)}"),
            $"GET /v1/jobs?namespace={ns}&page_size=1000",
            $"GET /v1/jobs:count?namespace={ns}&with_errors=true",
        ];
        var kinds = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var chunk in routes.Distinct().Chunk(8))
        {
            var replies = await Task.WhenAll(chunk.Select(route => connect().SendAsync(route)));
            kinds.UnionWith(replies.SelectMany(reply => Regex.Matches(reply.Text, $"{Mark("")}([a-z]+)"))
                .Select(static match => match.Groups[1].Value));
        }

        return [.. kinds];
    }

    /// <summary>Starts a bulk operation, and returns it once it has ended.</summary>
    public async Task<JsonNode> RunAsync(string fields) =>
        await WaitForAsync((string)(await PostAsync("bulk-operations", fields))["id"]!);

    public async Task<JsonNode> WaitForAsync(string id)
    {
        JsonNode operation = null!;
        await Eventually.HoldsAsync(
            async () => (operation = await connect().MustAsync($"GET /v1/bulk-operations/{id}?namespace={ns}"))
                ["finished_at"] is not null,
            $"the operation {id} ends");
        return operation;
    }

    private string Mark(string kind) => $"{Secret}-{ns}-{key}-{kind}";

    // Each job has a queue of its own, so that a poll gets that job.
    private string Spec(string kind) => $"'type': 't', 'queue': '{key}-{kind}', 'payload': '{Mark(kind)}'";

    private async Task CreateJobsAsync()
    {
        await SubmitAsync("scheduled", $"'delay': '99h', 'headers': {{'h': '{Mark("header")}'}}");
        await SubmitAsync("ready", $"'labels': {{'l': '{Mark("label")}'}}");

        var followUp = $"{{{Spec("followup")}, 'key': '{OtherKey}'}}";
        await SubmitAsync("deadpayload", $"'on_dead': {followUp}");
        await AckAsync(await LeaseAsync("deadpayload"), $"'retry': '{Mark("attempt")}'");
        await PostAsync("jobs:requeue", $"'ids': ['{key}-deadpayload']");
        await AckAsync(await LeaseAsync("deadpayload"), $"'fail': '{Mark("deaderror")}'");
        await PostAsync("jobs", $"'id': '{key}-done', 'type': 't', 'queue': '{key}-done', 'key': '{key}', "
            + $"'on_success': {followUp}");
        await AckAsync(await LeaseAsync("done"), $"'success': '{Mark("result")}'");

        await SubmitAsync("running", "'run_timeout': '1h'");
        RunningLease = await LeaseAsync("running");
        var (lease, output) = (RunningLease.Split('.'), Mark("output"));
        await PostAsync(
            $"sessions/{lease[0]}/output",
            $"'pieces': [{{'fencing_token': {lease[1]}, 'job_seq': {lease[2]}, 'data': '{output}'}}]");
        await connect().MustAsync(
            $"POST /v1/leases/{RunningLease}/state", $"{{'number': 1, 'state': '{Mark("state")}'}}");
    }

    private async Task CreateFamilyAsync()
    {
        await PostAsync("jobs", $"'id': '{key}-parent', 'type': 't', 'queue': '{key}-parent', 'key': '{key}'");
        var lease = await LeaseAsync("parent");
        await connect().MustAsync(
            $"POST /v1/leases/{lease}/steps",
            $"{{'number': 1, 'step': {{'name': 's', 'state': 'STEP_FINISHED', 'value': '{Mark("step")}'}}}}");
        await PostAsync($"jobs/{key}-parent:signal", $"'name': 'ok', 'value': '{Mark("signal")}'");
        var child = $"{{{Spec("childpayload")}, 'key': '{OtherKey}'}}";
        await connect().MustAsync($"POST /v1/leases/{lease}/children", FamilyNode.Group("g", child, child, child));
        await AckAsync(await LeaseAsync("childpayload"), $"'success': '{Mark("childresult")}'");
        await AckAsync(await LeaseAsync("childpayload"), $"'fail': '{Mark("childerror")}'");
    }

    private async Task CreateSchedulesAsync()
    {
        await PutScheduleAsync("current", "olddefinition");
        await PutScheduleAsync("current", "definition");
        await PostAsync($"schedules/{key}-current:trigger", "'operation_id': '1'");
        await AckAsync(await LeaseAsync("definition"), $"'fail': '{Mark("runerror")}'");
        await PostAsync("schedules:pause", $"'names': ['{key}-current'], 'note': '{Mark("note")}'");

        await PutScheduleAsync("deleted", "deleteddefinition");
        await PostAsync("schedules:delete", $"'names': ['{key}-deleted']");
        await PutScheduleAsync("rekeyed", "rekeyeddefinition");
        await PostAsync("schedules", $"'schedules': [{{'name': '{key}-rekeyed', {Yearly}, 'job': {{'type': 't'}}}}]");
        _names.AddRange([$"{key}-current", $"{key}-deleted", $"{key}-rekeyed"]);
    }

    private Task<JsonNode> PutScheduleAsync(string name, string kind) => PostAsync(
        "schedules",
        $"'schedules': [{{'name': '{key}-{name}', {Yearly}, 'job': {{{Spec(kind)}, 'key': '{key}'}}}}]");

    private Task<JsonNode> SubmitAsync(string kind, string fields) =>
        PostAsync("jobs", $"'id': '{key}-{kind}', 'key': '{key}', {Spec(kind)}, {fields}");

    private async Task<string> LeaseAsync(string kind)
    {
        const string Fields = "'wait': '20s', 'session_ttl': '1h', 'capabilities': ['saved_state', 'steps']";
        return (string)(await PostAsync($"queues/{key}-{kind}:poll", Fields))["jobs"]![0]!["lease"]!;
    }

    private Task<JsonNode> AckAsync(string lease, string fields) =>
        connect().MustAsync($"POST /v1/leases/{lease}", $"{{{fields}}}");

    private Task<JsonNode> PostAsync(string path, string fields = "") =>
        connect().MustAsync($"POST /v1/{path}?namespace={ns}", $"{{{fields}}}");
}

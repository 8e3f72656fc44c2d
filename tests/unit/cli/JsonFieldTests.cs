using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Sched.Tests.Architecture;
using Sched.Tests.Fakes;
using Sched.V1;
using Sched.Wire.Api.Json;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>
/// Scripts rely on JSON field names. Each name is either in the protocol or listed in docs/reference/scripting.md.
/// </summary>
public sealed class JsonFieldTests
{
    private static readonly string Page = File.ReadAllText(Repository.Absolute("docs/reference/scripting.md"));

    private static readonly HashSet<string> Protocol =
    [
        .. new[] { JobReflection.Descriptor, ScheduleReflection.Descriptor }
            .SelectMany(static file => file.MessageTypes).SelectMany(static type => JsonShape.Of(type).Names),
    ];

    [Theory]
    [InlineData("job submit -t t")]
    [InlineData("job submit --from -")]
    [InlineData("job submit --from - --new-ids")]
    [InlineData("job get a")]
    [InlineData("job get a --attempts")]
    [InlineData("job log a")]
    [InlineData("job list")]
    [InlineData("job cancel a b")]
    [InlineData("job cancel --unique-key k")]
    [InlineData("job set k -t t")]
    [InlineData("job requeue a b")]
    [InlineData("job reschedule a b --due +0s")]
    [InlineData("job move a b --to q")]
    [InlineData("job delete a b")]
    [InlineData("job errors")]
    [InlineData("job requeue --failed --dry-run")]
    [InlineData("job requeue --failed --yes")]
    [InlineData("bulk list")]
    [InlineData("bulk stop a")]
    [InlineData("schedule runs s")]
    [InlineData("queue pause q")]
    [InlineData("queue put q")]
    [InlineData("namespace put n")]
    [InlineData("namespace delete n --yes")]
    [InlineData("queue delete q --yes")]
    [InlineData("cluster secret")]
    [InlineData("cluster init")]
    [InlineData("cluster remove n1")]
    [InlineData("cluster transfer")]
    [InlineData("job get rejected")]
    public async Task Every_field_is_documented(string line)
    {
        var terminal = new Terminal { Input = "{\"type\":\"t\"}\n{\"type\":\"t\",\"id\":\"rejected\"}\n" };
        terminal.Cluster.Serve = Serve;
        await terminal.RunAsync(line + " -o json");
        string[] lines =
            [.. (terminal.Out + terminal.Error).Split('\n', StringSplitOptions.RemoveEmptyEntries)];
        Assert.NotEmpty(lines);
        Assert.All(
            lines.SelectMany(FieldsOf).Where(static field =>
                !Protocol.Contains(field.Replace(JsonShape.Base64Suffix, "", StringComparison.Ordinal))),
            field => Assert.Contains($"`{field}`", Page, StringComparison.Ordinal));
    }

    private static IEnumerable<string> FieldsOf(string line)
    {
        using var document = JsonDocument.Parse(line);
        return [.. FieldsOf(document.RootElement)];
    }

    // These objects have free-form keys: user-defined names or options.
    private static bool IsOfUser(string name) => name is "headers" or "labels" or "metadata";

    private static IEnumerable<string> FieldsOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => element.EnumerateObject().SelectMany(property =>
            FieldsOf(IsOfUser(property.Name) ? default : property.Value).Prepend(property.Name)),
        JsonValueKind.Array => element.EnumerateArray().SelectMany(FieldsOf),
        _ => [],
    };

    private static object Serve(FakeCall call) => call.Method switch
    {
        "SubmitJobs" => new SubmitJobsResponse
        {
            Results =
            {
                call.Request<SubmitJobsRequest>().Jobs.Select(static job => job.Id == "rejected" ? No() : Yes()),
            },
        },
        "GetJob" when call.Request<GetJobRequest>().Id == "rejected" =>
            throw FakeCluster.Error(StatusCode.NotFound, "JOB_NOT_FOUND", ("id", "rejected")),
        "GetJob" => NewJob("text"u8),
        "GetOutput" when call.Request<GetOutputRequest>().Offset > 0 => new GetOutputResponse(),
        "GetOutput" => new GetOutputResponse { FencingToken = 1, Data = ByteString.CopyFromUtf8("text") },
        "ListAttempts" => new ListAttemptsResponse { Attempts = { new Attempt() } },
        "ListJobs" => new ListJobsResponse { Jobs = { NewJob([255]) } },
        "CancelJobs" => new CancelJobsResponse
        {
            Results =
            {
                new CancelResult { Cancelled = new CancelledJob { Id = "a" } },
                new CancelResult { Error = new ItemError { Code = 5, Reason = "JOB_NOT_FOUND" } },
            },
        },
        "CancelByUniqueKey" => new CancelByUniqueKeyResponse { Jobs = { new CancelledJob { Id = "a" } } },
        "CountJobs" => new CountJobsResponse
        {
            States = { new StateCount { State = JobState.Dead, Count = 1 } },
            Errors = { new ErrorGroup() },
        },
        "ListBulkOperations" => new ListBulkOperationsResponse { Operations = { NewChange() } },
        "StartBulkOperation" or "GetBulkOperation" or "StopBulkOperation" => NewChange(),
        "RequeueJobs" or "RescheduleJobs" or "MoveJobs" or "DeleteJobs" => new ChangeJobsResponse
        {
            Results =
            {
                new ChangeResult { Changed = new ChangedJob { Id = "a" } },
                new ChangeResult { Error = new ItemError { Code = 9, Reason = "INVALID_STATE" } },
            },
        },
        "ListQueues" => new ListQueuesResponse { Queues = { new Queue { Name = "q" } } },
        "PutQueue" or "PauseQueue" => new PutQueueResponse(),
        "PutNamespace" => new PutNamespaceResponse(),
        "DeleteQueue" or "DeleteNamespace" => new Deletion { IsDone = true, Existed = true },
        "GetCluster" => new Cluster(),
        "InitCluster" => new InitClusterResponse(),
        "RemoveMember" => new MemberChange { IsDone = true },
        _ => new TransferLeadershipResponse { Leader = "n2" },
    };

    private static SubmitResult Yes() => new() { Submitted = new SubmitJobResponse { Id = "a" } };

    private static SubmitResult No() => new() { Error = new ItemError { Code = 6, Reason = "JOB_ID_REUSED" } };

    private static BulkOperation NewChange() =>
        new() { Requeue = new BulkRequeue(), State = BulkState.BulkDone, Rejections = { new BulkRejection() } };

    private static Job NewJob(ReadOnlySpan<byte> payload) => new()
    {
        Spec = new JobSpec { Id = "a", Payload = ByteString.CopyFrom(payload) },
        Result = ByteString.CopyFrom(payload),
        Progress = new JobProgress(),
        FencingToken = 1,
        History = { new Attempt() },
    };
}

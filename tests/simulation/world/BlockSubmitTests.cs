using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Xunit;
using JobSpec = Sched.V1.JobSpec;

namespace Sched.Tests.Simulation.World;

/// <summary>
/// The SDK and the server encode a request with 64 or more jobs in a compact form called a block. Submitting a block
/// must return the same results and store the same jobs as submitting the jobs in smaller requests.
/// </summary>
public sealed class BlockSubmitTests
{
    private const int Count = 64;

    // Only the job at this index gets the test case's payload and, in mixed requests, the test case's other fields.
    private const int Outlier = 40;

    private static readonly Duration DueStep = new() { Nanos = 7_000_000 };

    private delegate Task<Answer[]> Submit(SchedClient client, JobSpec[] jobs);

    public static TheoryData<string> Cases => [.. BlockSubmitCases.All.Keys];

    [Fact]
    public void Every_field_of_a_job_has_a_valid_case_and_an_invalid_case()
    {
        var cases = BlockSubmitCases.All.Values;
        Assert.All(LeafFields(JobSpec.Descriptor, []), path =>
        {
            var name = string.Join('.', path.Select(static field => field.Name));
            Assert.Contains(cases, each => each.Field is null && IsSet(each.Job, path));
            Assert.Contains(cases, each => $"{each.Field}.".StartsWith($"{name}.", StringComparison.Ordinal));
        });
    }

    [Theory, MemberData(nameof(Cases))]
    public void A_block_gets_the_same_results_as_small_requests(string name) => Simulator.World.Play(async script =>
    {
        var (@case, namespaces) = (BlockSubmitCases.All[name], 0);
        var (alike, mixed) = (JobsOf(@case, static _ => true), JobsOf(@case, static i => i == Outlier));

        var expected = await RunAsync(InHalves(AsListAsync), alike);
        AssertRejection(@case, expected);
        Assert.Equal(expected, await RunAsync(AsListAsync, alike));
        Assert.Equal(await RunAsync(InHalves(AsListAsync), mixed), await RunAsync(AsListAsync, mixed));
        if (@case.Job.Id.Length == 0)
        {
            Assert.Equal(expected, await RunAsync(AsBlockAsync, alike));
        }

        foreach (var jobs in @case.FitsSdk ? [alike, mixed] : Array.Empty<JobSpec[]>())
        {
            Assert.Equal(await RunAsync(InHalves(WithSdkAsync), jobs), await RunAsync(WithSdkAsync, jobs));
        }

        Task<List<string>> RunAsync(Submit submit, JobSpec[] jobs) =>
            ObserveAsync(script.Client.InNamespace($"space-{++namespaces}"), @case, submit, jobs);
    });

    [Fact]
    public void A_valid_block_is_accepted_without_being_split() => Simulator.World.Play(async script =>
    {
        var block = BlockOf(JobsOf(BlockSubmitCases.All["on_success"], static _ => true));

        var response = await JobService(script.Client).SubmitJobsAsync(new V1.SubmitJobsRequest { Block = block });

        Assert.NotNull(response.BlockResult);
    });

    [Fact]
    public void A_block_with_alternating_keys_and_unsorted_due_times_gets_the_same_results_as_small_requests() =>
        Simulator.World.Play(async script =>
        {
            var @case = BlockSubmitCases.All["future due"];
            var jobs = JobsOf(@case, static _ => true);
            (jobs[0].Due, jobs[Outlier].Due) = (jobs[Outlier].Due, jobs[0].Due);
            for (var i = 0; i < Count; i++)
            {
                jobs[i].Key = new string('k', i % 3);
            }

            var expected = await ObserveAsync(script.Client.InNamespace("a"), @case, InHalves(AsListAsync), jobs);

            Assert.Equal(expected, await ObserveAsync(script.Client.InNamespace("b"), @case, AsListAsync, jobs));
            Assert.Equal(expected, await ObserveAsync(script.Client.InNamespace("c"), @case, WithSdkAsync, jobs));
        });

    [Fact]
    public void A_block_with_a_key_column_is_accepted_whole_unless_the_column_is_inconsistent() =>
        Simulator.World.Play(async script =>
        {
            var block = BlockOf(JobsOf(BlockSubmitCases.All["future due"], static _ => true));
            block.Keys.Add(Enumerable.Range(0, Count).Select(static i => $"key-{i}"));
            var (tooFew, twice) = (block.Clone(), block.Clone());
            tooFew.Keys.RemoveAt(0);
            twice.Common.Key = "shared";

            foreach (var (wrong, field) in new[] { (tooFew, "block.keys"), (twice, "block.common.key") })
            {
                var error = await Assert.ThrowsAsync<SchedException>(
                    async () => await JobService(script.Client).SubmitJobsAsync(
                        new() { Block = wrong }, cancellationToken: TestContext.Current.CancellationToken));
                Assert.Equal(field, Assert.Single(error.Fields).Path);
            }

            Assert.NotNull((await JobService(script.Client).SubmitJobsAsync(new() { Block = block })).BlockResult);
        });

    [Fact]
    public void The_request_size_limit_counts_the_common_fields_of_a_block_once_for_each_job() =>
        Simulator.World.Play(async script =>
        {
            var next = new JobSpec { Type = "next", Payload = ByteString.CopyFrom(new byte[60_000]) };
            var jobs = JobsOf(new BlockSubmitCase(new JobSpec { OnSuccess = next }), static _ => true, count: 75);

            foreach (var submit in new Submit[] { AsListAsync, AsBlockAsync })
            {
                Assert.All(await submit(script.Client, jobs), static answer =>
                    Assert.StartsWith($"rejected {ErrorReasons.RequestTooLarge} ", answer.Text));
            }

            Assert.All(await WithSdkAsync(script.Client, jobs), static answer => Assert.NotNull(answer.Id));
        });

    // Checks that the job was rejected for the expected reason. Without this check, a case would pass if all ways of
    // submitting rejected it for the same unrelated reason.
    private static void AssertRejection(BlockSubmitCase @case, List<string> lines)
    {
        var rejection = lines.FindLast(static line => line.StartsWith("rejected", StringComparison.Ordinal));
        Assert.Equal(@case.Reason, rejection?.Split(' ')[1]);
        if (@case.Reason == ErrorReasons.InvalidField)
        {
            Assert.Contains(@case.Field, rejection!.Split(' ')[3].Split(','));
        }
    }

    /// <summary>Submits the jobs in a new namespace, and describes the results and some of the stored jobs.</summary>
    private static async Task<List<string>> ObserveAsync(
        SchedClient client, BlockSubmitCase @case, Submit submit, JobSpec[] jobs)
    {
        if (@case.Namespace is { } settings)
        {
            await new V1.QueueService.QueueServiceClient(client.Invoker).PutNamespaceAsync(
                new V1.PutNamespaceRequest(settings) { Name = client.Namespace });
        }

        await @case.Prepare(client);
        var answers = await submit(client, jobs);

        // The SDK's IDs are random and cannot be compared between runs, so replace each ID with the index of the first
        // result that has it.
        var ids = Array.ConvertAll(answers, static answer => answer.Id);
        List<string> lines = [.. answers.Select(answer => $"{answer.Text} {Array.IndexOf(ids, answer.Id)}")];
        foreach (var i in new[] { 0, Outlier, Count - 1 }.Where(i => ids[i] is not null))
        {
            var job = await JobService(client).GetJobAsync(new() { Namespace = client.Namespace, Id = ids[i] });
            Assert.Equal(job.DueAt, answers[i].Due);
            (job.Spec.Id, job.Spec.Due) = ("", null);
            lines.Add($"{job.Spec} {job.State} {(jobs[i].Due is null ? job.DueAt - job.SubmittedAt : job.DueAt)}");

            // Resubmit the job on its own. If it is reported as a duplicate, block submits and single submits compute
            // the same content hash.
            var again = new JobSpec(jobs[i]) { Id = ids[i]!.Split('/')[^1] };
            lines.Add($"again: {(await AsListAsync(client, [again]))[0].Text}");
        }

        return lines;
    }

    private static JobSpec[] JobsOf(BlockSubmitCase @case, Predicate<int> hasCase, int count = Count)
    {
        var (jobs, due) = (new JobSpec[count], @case.Job.Due);
        for (var i = 0; i < count; i++)
        {
            var job = jobs[i] = new JobSpec { Id = $"{BlockSubmitCases.FirstId[..^2]}{i:x2}", Type = "t" };
            job.MergeFrom(hasCase(i) ? @case.Job : @case.Others);
            job.Payload = i == Outlier && !job.Payload.IsEmpty ? job.Payload : ByteString.CopyFromUtf8($"{i}");
            if (job.Due is { Nanos: >= 0 })
            {
                (job.Due, due) = (due, due + DueStep);
            }
        }

        return jobs;
    }

    private static V1.JobBlock BlockOf(JobSpec[] jobs) => new()
    {
        Common = new JobSpec(jobs[0]) { Payload = ByteString.Empty },
        DueOffsetsMs =
            { jobs[0].Due is { Nanos: >= 0 } ? jobs.Select(static (_, i) => i * DueStep.Nanos / 1_000_000) : [] },
        Lengths = { jobs.Select(static job => job.Payload.Length) },
        Payloads = ByteString.CopyFrom([.. jobs.SelectMany(static job => job.Payload)]),
    };

    private static Submit InHalves(Submit submit) => async (client, jobs) =>
        [.. await submit(client, jobs[..(Count / 2)]), .. await submit(client, jobs[(Count / 2)..])];

    private static Task<Answer[]> AsListAsync(SchedClient client, JobSpec[] jobs) =>
        SendAsync(client, new V1.SubmitJobsRequest { Jobs = { jobs } }, jobs);

    private static Task<Answer[]> AsBlockAsync(SchedClient client, JobSpec[] jobs) =>
        SendAsync(client, new V1.SubmitJobsRequest { Block = BlockOf(jobs) }, jobs);

    private static async Task<Answer[]> SendAsync(SchedClient client, V1.SubmitJobsRequest request, JobSpec[] jobs)
    {
        request.Namespace = client.Namespace;
        V1.SubmitJobsResponse response;
        try
        {
            response = await JobService(client).SubmitJobsAsync(request);
        }
        catch (SchedException error)
        {
            return Array.ConvertAll(jobs, _ => new Answer($"{Answer.Of(error).Text} as a whole"));
        }

        return response.BlockResult is not { } first
            ? [.. response.Results.Select(static result => Answer.Of(Sdk.Internal.SubmitCall.ToResult("", result)))]
            : [.. jobs.Select((job, i) => Answer.Of(first) with
            {
                Id = job.Id,
                Due = job.Due is null ? first.DueAt : first.DueAt + (job.Due - jobs[0].Due),
            })];
    }

    // Submits the jobs through the SDK. UUIDs are removed from the jobs first, because the SDK builds blocks only from
    // jobs whose IDs it generates itself.
    private static async Task<Answer[]> WithSdkAsync(SchedClient client, JobSpec[] jobs)
    {
        var requests = Array.ConvertAll(
            jobs, static job => JobRequest.Of(job) with { Id = Guid.TryParse(job.Id, out _) ? null : job.Id });
        return [.. (await client.TrySubmitManyAsync(requests)).Select(Answer.Of)];
    }

    private static V1.JobService.JobServiceClient JobService(SchedClient client) => new(client.Invoker);

    // Returns the path to every leaf field of a message. Follow-up jobs (which are recursive), maps and well-known
    // types are treated as leaves.
    private static IEnumerable<FieldDescriptor[]> LeafFields(MessageDescriptor message, FieldDescriptor[] parents) =>
        message.Fields.InFieldNumberOrder().SelectMany(field =>
            field is { FieldType: FieldType.Message, IsRepeated: false }
            && field.MessageType != JobSpec.Descriptor
            && field.MessageType.File.Package == JobSpec.Descriptor.File.Package
                ? LeafFields(field.MessageType, [.. parents, field])
                : [[.. parents, field]]);

    private static bool IsSet(IMessage message, FieldDescriptor[] path)
    {
        var (value, unset) = (
            path[0].Accessor.GetValue(message), path[0].Accessor.GetValue(message.Descriptor.Parser.ParseFrom([])));
        return path.Length > 1 ? value is IMessage inner && IsSet(inner, path[1..])
            : path[0].HasPresence ? path[0].Accessor.HasValue(message)
            : !Equals(value, unset);
    }

    /// <param name="Text">The parts of the result that depend on neither the time nor random IDs.</param>
    private sealed record Answer(string Text, string? Id = null, Timestamp? Due = null)
    {
        public static Answer Of(SubmitResult result) => result.Job is { } job
            ? new(
                $"accepted {job.IsDuplicate} {job.IsExisting} {(int)job.State}", job.Superseded ? null : job.Id,
                Timestamp.FromDateTimeOffset(job.Due))
            : Of(result.Error!);

        public static Answer Of(V1.SubmitJobResponse job) =>
            new($"accepted {job.Duplicate} {job.Existing} {(int)job.State}", job.Superseded ? null : job.Id, job.DueAt);

        public static Answer Of(SchedException error) => new(
            $"rejected {error.Reason} {error.Code} "
            + string.Join(',', error.Fields.Select(static field => field.Path)));
    }
}

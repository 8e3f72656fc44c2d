using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>Failures in the middle of a submit-many call. Each scenario has its own namespace.</content>
public sealed partial class ConformanceTests
{
    private const string StopFeature = "Stop a submit-many call without reordering a key";
    private const string New = "new";

    // More than a request of any client, and more than schedctl reads at once.
    private const int ManyJobs = 4_100;

    // The clients run concurrently, because each of them waits for its timeout.
    [Fact, Trait(Feature, StopFeature)]
    [Trait("Category", "Heavy")]
    public async Task A_transient_failure_stops_the_call_and_no_later_job_is_stored()
    {
        const int Unlucky = 1_500;
        var drivers = Driver.Clients.Select(cluster.DriverOf).Append(null).ToArray();

        // A follower would tell the .NET clients the leader's address, and they would then bypass the relay.
        var name = (await cluster.Observer.Admin.GetClusterAsync(Stop)).Leader;
        var leader = cluster.Cluster.Nodes.Index().Single(each => each.Item.Name == name).Index;

        await Task.WhenAll(drivers.Select(async driver =>
        {
            var (space, jobs) = (await NewNamespaceAsync(driver, new()), JobsOfOneKey());
            var node = AddressFor(driver, leader);
            using var relay = new Relay(new IPEndPoint(IPAddress.Loopback, 0), IPEndPoint.Parse(node))
            {
                CutAt = "unlucky"u8.ToArray(),
            };

            // The text appears twice, because the relay may read one occurrence in two pieces.
            jobs[Unlucky]["id"] = "unlucky-unlucky";
            var results = await SubmitManyAsync(driver, space, jobs, $"{relay.Address}");

            // An error without a reason means that no node has responded.
            var accepted = results.Count(static result => result == New);
            Assert.InRange(accepted, 1, Unlucky);
            Assert.Equal(Results(New, accepted, then: ""), results);
            Assert.All(
                await SubmitManyAsync(driver, space, jobs[accepted..]), static result => Assert.Equal(New, result));
        }));
    }

    [Theory, MemberData(nameof(ClientsAndCli)), Trait(Feature, StopFeature)]
    public async Task A_full_quota_stops_the_call_and_no_later_job_is_stored(string client)
    {
        const int Large = 10;
        var driver = DriverOrCli(client);
        var (space, jobs) = (await NewNamespaceAsync(driver, new() { Bytes = 50_000 }), JobsOfOneKey());
        jobs[Large]["payload"] = new string('x', 60_000);
        jobs[Large + 1] = JobAfter($"{Large}", id: "dependent");
        jobs[^1]["key"] = "other";

        var results = await SubmitManyAsync(driver, space, jobs);

        Assert.Equal(Results(New, Large, then: ErrorReasons.QuotaExceeded), results);
        await NewNamespaceAsync(driver, new() { Bytes = 50_000_000 });
        Assert.All(await SubmitManyAsync(driver, space, jobs[Large..]), static result => Assert.Equal(New, result));
    }

    [Theory, MemberData(nameof(ClientsAndCli)), Trait(Feature, StopFeature)]
    public async Task A_permanent_rejection_does_not_stop_the_call_or_its_key(string client)
    {
        const int Reused = 1_500;
        var driver = DriverOrCli(client);
        var (space, jobs) = (await NewNamespaceAsync(driver, new()), JobsOfOneKey());
        await SubmitOlderJobAsync(space, $"{Reused}");

        var results = await SubmitManyAsync(driver, space, jobs);

        Assert.Equal(jobs.Select(static (_, i) => i == Reused ? ErrorReasons.JobIdReused : New), results);
    }

    [Theory, MemberData(nameof(ClientsAndCli)), Trait(Feature, StopFeature)]
    public async Task The_dependents_of_a_rejected_job_fail_although_an_older_job_has_its_ID(string client)
    {
        var driver = DriverOrCli(client);
        var (space, jobs) = (await NewNamespaceAsync(driver, new()), JobsOfOneKey());
        await SubmitOlderJobAsync(space, "0");
        await SubmitOlderJobAsync(space, "late");
        jobs[1] = JobAfter("0", id: "early");
        jobs[^3] = JobAfter("0", id: "late");
        jobs[^2] = JobAfter("late", id: "indirect");
        jobs[^1] = JobAfter("2", id: "unrelated");

        var results = await SubmitManyAsync(driver, space, jobs);

        string[] expected =
        [
            ErrorReasons.JobIdReused, ErrorReasons.JobNotFound, .. Enumerable.Repeat(New, ManyJobs - 5),
            ErrorReasons.JobNotFound, ErrorReasons.JobNotFound, New,
        ];
        Assert.Equal(expected, results);
    }

    // Otherwise a caller who resubmits the dependent would attach it to the older job. schedctl stops reading, so it
    // reports nothing for the dependent's line, and its caller resubmits the rejected parent too.
    [Theory, MemberData(nameof(Clients)), Trait(Feature, StopFeature)]
    public async Task A_stopped_call_does_not_report_the_dependent_of_a_rejected_job_as_resubmittable(string client)
    {
        const int Dependent = 3_500;
        var driver = cluster.DriverOf(client);
        var (space, jobs) = (await NewNamespaceAsync(driver, new() { Bytes = 50_000 }), JobsOfOneKey());
        await SubmitOlderJobAsync(space, "1");
        jobs[0]["payload"] = new string('x', 60_000);
        jobs[1]["key"] = "other";
        jobs[Dependent] = JobAfter("1", id: "dependent");

        var results = await SubmitManyAsync(driver, space, jobs);

        Assert.Equal(
            (ErrorReasons.QuotaExceeded, ErrorReasons.JobIdReused, ErrorReasons.JobNotFound),
            (results[0], results[1], results[Dependent]));
    }

    // A proxy with default settings rejects these jobs in one request.
    [Theory, MemberData(nameof(ClientsAndCli)), Trait(Feature, "Submit many jobs, with an error per job")]
    public async Task Jobs_of_several_mebibytes_in_total_are_stored(string client)
    {
        var driver = DriverOrCli(client);
        var (space, jobs) = (await NewNamespaceAsync(driver, new()), JobsOfOneKey()[..1_000]);
        Array.ForEach(jobs, static job => job["payload"] = new string('x', 3_000));

        Assert.Equal(jobs.Select(static _ => New), await SubmitManyAsync(driver, space, jobs));
    }

    private static JsonObject[] JobsOfOneKey() =>
    [
        .. Enumerable.Range(0, ManyJobs)
            .Select(static i => new JsonObject { ["type"] = "t", ["id"] = $"{i}", ["key"] = "k" }),
    ];

    private static JsonObject JobAfter(string parent, string id) =>
        new() { ["type"] = "t", ["id"] = id, ["after"] = new JsonObject { ["jobs"] = new JsonArray(parent) } };

    private static IEnumerable<string> Results(string first, int count, string then) =>
        Enumerable.Range(0, ManyJobs).Select(i => i < count ? first : then);

    // Null stands for schedctl.
    private Driver? DriverOrCli(string client) => client == Cli ? null : cluster.DriverOf(client);

    private string AddressFor(Driver? driver, int node = 0) =>
        cluster.AddressOf(cluster.Cluster[node], driver?.Client ?? Cli);

    // Creates the client's namespace for this test, or changes its limits.
    private async Task<string> NewNamespaceAsync(Driver? driver, V1.NamespaceLimits limits)
    {
        var name = $"{driver?.Client ?? Cli}-{_tag}";
        await new V1.QueueService.QueueServiceClient(cluster.Observer.Invoker).PutNamespaceAsync(
            new V1.PutNamespaceRequest { Name = name, Limits = limits }, cancellationToken: Stop);
        return name;
    }

    private async Task SubmitOlderJobAsync(string space, string id)
    {
        using var client = cluster.Observer.InNamespace(space);
        await client.SubmitAsync(new JobRequest { Id = id, Type = "older" }, Stop);
    }

    // Returns "new", "duplicate" or an error's reason for each job.
    private async Task<string[]> SubmitManyAsync(
        Driver? driver, string space, JsonObject[] specs, string? address = null)
    {
        var endpoint = $"http://{address ?? AddressFor(driver)}";
        return driver is null
            ? await SubmitLinesAsync(space, specs, endpoint)
            : (await driver.CallAsync("submitSpecsTo", new { endpoint, name = space, specs })).Results;
    }

    private async Task<string[]> SubmitLinesAsync(string space, JsonObject[] jobs, string endpoint)
    {
        var file = cluster.Cluster.PathOf($"{space}.jsonl");
        await File.WriteAllLinesAsync(file, jobs.Select(static job => job.ToJsonString()), Stop);
        using var program = new RunningProgram(
            Checkout.Schedctl, ["job", "submit", "--from", file, "--namespace", space, "-o", "json"], endpoint);
        var end = await program.EndAsync();
        string[] results =
        [
            .. end.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!)
                .Select(static row => (string?)row["reason"] ?? (row["duplicate"] is null ? New : "duplicate")),
        ];
        using var summary = JsonDocument.Parse(end.Error.TrimEnd().Split('\n')[^1]);
        if (summary.RootElement.GetProperty("complete").GetBoolean())
        {
            return results;
        }

        // The lines that schedctl has not read count as failed, like the line from which to continue.
        var resume = summary.RootElement.GetProperty("resume_from_line").GetInt32() - 1;
        Assert.Equal(Array.FindIndex(results, static result => result != New), resume);
        return [.. results, .. Enumerable.Repeat(results[resume], jobs.Length - results.Length)];
    }
}

using System.Text;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

public sealed partial class ConformanceTests
{
    private const string Json = "application/json";

    // Each value is hard for the JSON parser of some language, or is not JSON.
    private static readonly byte[][] HardValues =
    [
        .. new[]
        {
            new string('9', 4_301), "1e999999999", new string('[', 2_000) + new string(']', 2_000), @"""\ud800""",
            @"{""\udc00"":1}", @"""\u0000""", "\"\0\"", """{"a":1,"a":2}""", """{"__proto__":{"a":1}}""", "NaN", "",
        }.Select(Encoding.UTF8.GetBytes),
        [(byte)'"', 0xff, (byte)'"'],
    ];

    private static readonly Dictionary<string, string> HardHeaders = new()
    {
        ["__proto__"] = "a",
        ["constructor"] = "=\u2028",
        ["traceparent"] = "00-\U0001F600",
        ["tracestate"] = ",=,",
    };

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Keep working after an unreadable payload")]
    public async Task An_unreadable_payload_affects_only_its_own_job(string client)
    {
        var driver = cluster.DriverOf(client);
        var requests =
            from value in HardValues
            from type in (string?[])[Json, null, "application/octet-stream; json"]
            select Once("add", client) with
            {
                Payload = (byte[])[.. """{"b":1,"a":"""u8, .. value, (byte)'}'],
                ContentType = type,
                Headers = HardHeaders,
                Labels = HardHeaders,
            };

        var ids = await SubmitAsync(requests);

        // A handler can accept some values. The .NET client leaves well-formed JSON to a build that can read it.
        await Task.WhenAll(ids.Select(HasOutcomeAsync));
        Assert.Equal(5, (await driver.ResultAsync(await driver.SubmitAsync(Add(2, 3)))).Value);
        Assert.Same(driver, cluster.DriverOf(client));
        await Task.WhenAll((await Task.WhenAll(ids.Select(GetAsync)))
            .Where(static job => job.State is not (JobState.Succeeded or JobState.Dead))
            .Select(job => cluster.Observer.CancelAsync(job.Id, cancellationToken: Stop)));
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Keep working after an unreadable payload")]
    public async Task A_payload_that_is_not_JSON_fails_its_job(string client)
    {
        cluster.DriverOf(client);

        var ids = await SubmitAsync([Once("add", client) with { Payload = "{"u8.ToArray(), ContentType = Json }]);

        Assert.Equal(JobState.Dead, (await FinishedAsync(ids[0])).State);
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Keep working after an unreadable payload")]
    public async Task An_unreadable_result_affects_only_its_continuation(string client)
    {
        var driver = cluster.DriverOf(client);
        var options = new JobWorkerOptions
        {
            Endpoints = [.. cluster.Cluster.Nodes.Select(static node => $"http://{node.Address}")],
            Namespace = Driver.Namespace,
            Queues = [_tag],
            Codec = cluster.Codec,
        };
        var echo = new JobWorker(options).On("echo", static (job, _) => new(JobResult.Success(job.Payload.Span)));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var running = echo.RunAsync(stop.Token);

        await SubmitAsync(HardValues.Select(value => Once("echo", _tag) with
        {
            Payload = (byte[])[.. """{"value":"""u8, .. value, (byte)'}'],
            OnSuccess = Once("twice", client) with { Payload = "{}"u8.ToArray(), ContentType = Json },
        }));

        await Task.WhenAll((await FindAsync("twice", HardValues.Length)).Select(job => FinishedAsync(job.Id)));
        Assert.Equal(5, (await driver.ResultAsync(await driver.SubmitAsync(Add(2, 3)))).Value);
        Assert.Same(driver, cluster.DriverOf(client));
        await stop.CancelAsync();
        await running;
    }

    private JobRequest Once(string type, string queue) =>
        new() { Type = type, Queue = queue, Key = _tag, Retry = new() { MaxAttempts = 1 } };

    private async Task<string[]> SubmitAsync(IEnumerable<JobRequest> jobs) =>
        await Task.WhenAll(jobs.Select(async job => (await cluster.Observer.SubmitAsync(job, Stop)).Id));

    private Task HasOutcomeAsync(string id) => Eventually.HoldsAsync(
        async () => await GetAsync(id) is { State: JobState.Succeeded } or { Error.Length: > 0 },
        $"job {id} has an outcome");
}

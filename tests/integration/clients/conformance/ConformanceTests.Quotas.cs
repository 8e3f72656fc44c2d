using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>Steps and children in a namespace that is at its quota.</content>
public sealed partial class ConformanceTests
{
    private const long Unlimited = 1L << 62;

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Finish steps and children in a full namespace")]
    [Trait("Category", "Heavy")]
    public async Task A_full_namespace_drains_without_using_attempts_while_a_producer_refills_it(string client)
    {
        await SetLimitsAsync(Unlimited, Unlimited);
        using var driver = new Driver(client, cluster, "--namespace", _tag);
        await driver.ResultAsync(await driver.SubmitAsync(Add(1, 1)));

        await SetLimitsAsync(jobs: Unlimited, bytes: 20_000);
        var stepped = await DrainAsync(driver, "stepped", "{}"u8.ToArray());

        // The handler itself fails once.
        Assert.All(stepped, static job => Assert.Equal((JobState.Succeeded, 1), (job.State, FailuresOf(job))));

        foreach (var (jobs, bytes) in new[] { (20, Unlimited), (Unlimited, 20_000L) })
        {
            await SetLimitsAsync(jobs, bytes);
            var parents = await DrainAsync(driver, "parent", """{"count":2}"""u8.ToArray());

            Assert.All(parents, static job => Assert.Equal((1 + 2, 0), (ValueOf(job), FailuresOf(job))));

            // A parent is suspended once for its children, and once more if it has waited for capacity.
            Assert.Contains(parents, static job => job.History.Count > 1);
        }
    }

    private async Task SetLimitsAsync(long jobs, long bytes) =>
        await new V1.QueueService.QueueServiceClient(cluster.Observer.Invoker).PutNamespaceAsync(
            new V1.PutNamespaceRequest { Name = _tag, Limits = new() { Jobs = jobs, Bytes = bytes } },
            cancellationToken: Stop);

    /// <summary>
    /// Fills this test's namespace, and keeps it full until those jobs have finished. Returns all accepted jobs.
    /// </summary>
    private async Task<JobInfo[]> DrainAsync(Driver driver, string type, byte[] payload)
    {
        var producer = cluster.Observer.InNamespace(_tag);
        var request = new JobRequest
        {
            Type = type,
            Queue = driver.Client,
            Key = _tag,
            Payload = payload,
            ContentType = Json,
            Headers = new Dictionary<string, string> { ["note"] = new('x', 600) },
            Retry = new() { MaxAttempts = 2, Delays = [TimeSpan.FromMilliseconds(10)] },
        };
        List<string> accepted = [];
        await driver.CallAsync("pauseKey", new { name = _tag, delay = OneHour });
        await Eventually.HoldsAsync(FillAsync, "the namespace is full");
        var (first, firstCount) = (WaitForAcceptedAsync(), accepted.Count);
        await driver.CallAsync("resumeKey", new { name = _tag });

        await Eventually.HoldsAsync(
            async () => await FillAsync() && first.IsCompleted && accepted.Count > firstCount,
            $"the first {firstCount} jobs of type '{type}' have finished");

        await first;
        return await WaitForAcceptedAsync();

        Task<JobInfo[]> WaitForAcceptedAsync() => Task.WhenAll(accepted.Select(id => producer.WaitAsync(id, Stop)))
            .WaitAsync(TimeSpan.FromSeconds(90), Stop);

        // Returns true if the quota has rejected a job.
        async Task<bool> FillAsync()
        {
            var results = await producer.TrySubmitManyAsync([.. Enumerable.Repeat(request, 10)], Stop);
            var errors = results.Select(static result => result.Error).OfType<SchedException>().ToList();
            accepted.AddRange(results.Where(static result => result.Error is null).Select(static result => result.Id));
            Assert.All(errors, static error => Assert.Equal(ErrorReasons.QuotaExceeded, error.Reason));
            return errors.Count > 0;
        }
    }
}

using Microsoft.Extensions.Logging.Abstractions;
using Sched.Testing;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Lists, counts and bulk operations select the same jobs by ID prefix.</summary>
public sealed class IdPrefixFilterTests : IAsyncDisposable
{
    private static readonly DateTimeOffset Start = new(2026, 3, 24, 20, 0, 0, TimeSpan.Zero);

    private readonly TestNode _node = new(new TestClock(Start), NullLoggerFactory.Instance);

    private JobService.JobServiceClient Jobs => new(_node.Connect());

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_UUIDv7_prefix_selects_jobs_that_were_submitted_long_after_its_timestamp()
    {
        var order = Guid.CreateVersion7(Start.AddMinutes(1)).ToString();
        string[] ids = [$"{order}-1", $"{order}-2", $"{order}-3"];
        await SubmitAsync("other");
        _node.MoveTo(Start.AddHours(1));
        foreach (var id in ids)
        {
            await SubmitAsync(id);
        }

        var filter = new JobFilter { IdPrefix = order };
        var list = await Jobs.ListJobsAsync(new() { Filter = filter }, cancellationToken: Stop);
        var count = await Jobs.CountJobsAsync(new() { Filter = filter }, cancellationToken: Stop);
        var delete = await Jobs.StartBulkOperationAsync(
            new() { Id = "delete", Filter = filter, Delete = new BulkDelete() }, cancellationToken: Stop);

        Assert.Equal(ids, list.Jobs.Select(static job => job.Spec.Id));
        Assert.Equal(3, count.States.Sum(static state => state.Count));
        Assert.Equal(3, delete.Total);
    }

    private async Task SubmitAsync(string id) =>
        await Jobs.SubmitJobAsync(new() { Job = new JobSpec { Id = id, Type = "t" } }, cancellationToken: Stop);
}

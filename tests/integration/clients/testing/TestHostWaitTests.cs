using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <summary>Dependents and suspended jobs on the test host's clock.</summary>
public sealed class TestHostWaitTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _database = $"Data Source={Guid.NewGuid():N};Mode=Memory;Cache=Shared";
    private SchedTest _sched = null!;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private IJobClient Jobs => _sched.Services.GetRequiredService<IJobClient>();

    public async ValueTask InitializeAsync()
    {
        var application = Host.CreateEmptyApplicationBuilder(new());
        application.AddSched(new JobCatalog().Add<Counter, Increment, int>().Add<Counter, AwaitChild, int>(), sched =>
        {
            sched.Slots = 1;
            sched.Outbox = _ => new SqliteConnection(_database);
        });
        _sched = await SchedTest.StartAsync(application);
        _sched.FailOnDeadJobs = true;
    }

    public ValueTask DisposeAsync() => _sched.DisposeAsync();

    [Fact]
    public async Task A_dependent_from_the_outbox_is_held_until_its_parent_has_run_and_reads_its_result()
    {
        await using var connection = new SqliteConnection(_database);
        await connection.OpenAsync(Cancelled);
        await using (var transaction = await connection.BeginTransactionAsync(Cancelled))
        {
            var writer = Jobs.In(transaction);
            await writer.EnqueueAsync(new Increment(), new() { Id = "a", Delay = Hour }, Cancelled);
            await writer.EnqueueAsync(new Increment(), new() { Id = "b", After = WaitTargets.ForJobs("a") }, Cancelled);
            await transaction.CommitAsync(Cancelled);
        }

        await _sched.RunDueAsync();
        Assert.Equal("a", Assert.Single((await Jobs.GetAsync("b", Cancelled)).WaitsFor).JobId);
        Assert.Equal("b", Assert.Single((await Jobs.GetAsync("a", Cancelled)).AwaitedBy));

        await _sched.AdvanceAsync(Hour);
        Assert.Equal(2, await Jobs.GetResultAsync<int>("b", Cancelled));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, -1)]
    public async Task A_suspended_job_resumes_after_its_child_or_its_timeout(int childHours, int expected)
    {
        var parent = await Jobs.EnqueueAsync(new AwaitChild(childHours), Cancelled);
        await _sched.RunDueAsync();
        var suspended = await Jobs.GetAsync(parent.Id, Cancelled);
        Assert.Equal((true, "wait", 0), (suspended.IsSuspended, suspended.Step, suspended.Attempts));

        await _sched.AdvanceAsync(2.5 * Hour);

        Assert.Equal(JobState.Succeeded, (await Jobs.GetAsync(parent.Id, Cancelled)).State);
        Assert.Equal(expected, await Jobs.GetResultAsync<int>(parent.Id, Cancelled));
    }

    private sealed record Increment : IReturns<int>;

    private sealed record AwaitChild(int Hours) : IReturns<int>;

    private sealed class Counter(IJobClient jobs) : IJob<Increment, int>, IJob<AwaitChild, int>
    {
        public async Task<int> RunAsync(Increment message, JobContext job, CancellationToken cancellationToken) =>
            1 + (await job.GetParentsAsync(cancellationToken)).Sum(parent => parent.GetResult<int>(job));

        public async Task<int> RunAsync(AwaitChild message, JobContext job, CancellationToken cancellationToken)
        {
            if (job.SavedState.IsEmpty)
            {
                var options = new JobOptions { ChildOf = job, Id = "child", Delay = message.Hours * Hour };
                var child = await jobs.EnqueueAsync(new Increment(), options, cancellationToken);
                await job.SuspendAsync(
                    "1"u8.ToArray(), WaitTargets.ForJobs(child.Id), 2 * Hour, "wait", cancellationToken);
            }

            var outcome = await job.GetWaitOutcomeAsync(cancellationToken);
            return outcome.HasTimedOut ? -1 : outcome.Targets[0].GetResult<int>(job);
        }
    }
}

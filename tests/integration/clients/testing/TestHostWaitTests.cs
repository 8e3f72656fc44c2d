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
        application.AddSched(new JobCatalog().Add<Counter, Increment, int>().Add<Counter, AwaitOther, int>(), sched =>
        {
            sched.Slots = 1;
            sched.Outbox = _ => new SqliteConnection(_database);
        });
        _sched = await SchedTest.StartAsync(application);
        _sched.FailOnDeadJobs = true;
    }

    public ValueTask DisposeAsync() => _sched.DisposeAsync();

    [Fact]
    public async Task A_dependent_from_the_outbox_is_held_until_its_dependency_has_run_and_reads_its_result()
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
    public async Task A_suspended_job_resumes_after_its_target_or_its_timeout(int targetHours, int expected)
    {
        var waiter = await Jobs.EnqueueAsync(new AwaitOther(targetHours), Cancelled);
        await _sched.RunDueAsync();
        var suspended = await Jobs.GetAsync(waiter.Id, Cancelled);
        Assert.Equal((true, "wait", 0), (suspended.IsSuspended, suspended.Step, suspended.Attempts));

        await _sched.AdvanceAsync(2.5 * Hour);

        Assert.Equal(JobState.Succeeded, (await Jobs.GetAsync(waiter.Id, Cancelled)).State);
        Assert.Equal(expected, await Jobs.GetResultAsync<int>(waiter.Id, Cancelled));
    }

    private sealed record Increment : IReturns<int>;

    private sealed record AwaitOther(int Hours) : IReturns<int>;

    private sealed class Counter(IJobClient jobs) : IJob<Increment, int>, IJob<AwaitOther, int>
    {
        public async Task<int> RunAsync(Increment message, JobContext job, CancellationToken cancellationToken) =>
            1 + (await job.GetDependenciesAsync(cancellationToken)).Sum(each => each.GetResult<int>(job));

        public async Task<int> RunAsync(AwaitOther message, JobContext job, CancellationToken cancellationToken)
        {
            var options = new JobOptions { Delay = message.Hours * Hour };
            var id = await job.StepAsync(
                "submit",
                async stop => (await jobs.EnqueueAsync(new Increment(), options, stop)).Id,
                cancellationToken);
            return await job.StepAsync(
                "wait",
                async stop => await job.WaitForAsync(WaitTargets.ForJobs(id), 2 * Hour, stop)
                    is { HasTimedOut: false } outcome
                    ? outcome.Targets[0].GetResult<int>(job)
                    : -1,
                cancellationToken);
        }
    }
}

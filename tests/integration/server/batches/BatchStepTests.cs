using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Batches;

/// <summary>The IDs of the jobs that a handler with steps adds to its batch.</summary>
public sealed class BatchStepTests : IAsyncLifetime
{
    private SchedTest _sched = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var application = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "batches" });
        application.AddSched(new JobCatalog().Add<Importer, Import>());
        _sched = await SchedTest.StartAsync(application);
    }

    public ValueTask DisposeAsync() => _sched.DisposeAsync();

    [Theory]
    [InlineData("two steps", false)]
    [InlineData("two steps", true)]
    [InlineData("repeated step", false)]
    [InlineData("cursor with IDs", true)]
    public async Task Equal_messages_are_neither_dropped_nor_doubled(string shape, bool resumes)
    {
        _sched.ResumeAfterEveryStep = resumes;

        Assert.Equal((JobState.Succeeded, 2), await ImportAsync(shape));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_step_with_a_cursor_cannot_use_default_IDs(bool resumes)
    {
        _sched.ResumeAfterEveryStep = resumes;

        Assert.Equal((JobState.Dead, 1), await ImportAsync("cursor without IDs"));
    }

    private async Task<(JobState State, int Credits)> ImportAsync(string shape)
    {
        var client = _sched.Services.GetRequiredService<SchedClient>();
        var jobs = _sched.Services.GetRequiredService<IJobClient>();
        var batch = await jobs.OpenBatchAsync("b", cancellationToken: Stop);
        await batch.EnqueueAsync(
            new Import(shape), new() { Id = "import", MaxAttempts = 2, RetryDelays = [TimeSpan.FromSeconds(1)] }, Stop);
        await _sched.AdvanceAsync(TimeSpan.FromMinutes(1));
        return (
            (await client.GetAsync("b/import", Stop)).State,
            await client.ListAsync(new() { Type = "credit" }, cancellationToken: Stop).CountAsync(Stop));
    }

    [Job("import")]
    internal sealed record Import(string Shape);

    internal sealed class Importer : IJob<Import>
    {
        private static readonly JobRequest Credit = new() { Type = "credit", Delay = TimeSpan.FromDays(1) };

        public Task RunAsync(Import message, JobContext job, CancellationToken cancellationToken) =>
            message.Shape switch
            {
                "two steps" => AddInTwoStepsAsync(job, cancellationToken),
                "repeated step" => RepeatStepAsync(job, cancellationToken),
                _ => AddPagesAsync(job, message.Shape == "cursor with IDs", cancellationToken),
            };

        private static async Task AddInTwoStepsAsync(JobContext job, CancellationToken token)
        {
            await job.StepAsync("first", async stop => { await job.Batch.EnqueueAsync(Credit, stop); }, token);
            await job.StepAsync("second", async stop => { await job.Batch.EnqueueAsync(Credit, stop); }, token);
        }

        private static async Task RepeatStepAsync(JobContext job, CancellationToken token)
        {
            await Assert.ThrowsAsync<IOException>(() => AddAsync(fails: true));
            await AddAsync(fails: false);

            Task AddAsync(bool fails) => job.StepAsync(
                "add",
                async stop =>
                {
                    await job.Batch.EnqueueAsync(Credit, stop);
                    await job.Batch.EnqueueAsync(Credit, stop);
                    if (fails)
                    {
                        throw new IOException("The file is locked.");
                    }
                },
                token);
        }

        private static Task AddPagesAsync(JobContext job, bool setsIds, CancellationToken token) => job.StepAsync(
            "pages",
            async stop =>
            {
                for (var page = job.GetCursor<int>(); page < 2; page++)
                {
                    await job.Batch.EnqueueAsync(Credit, new JobOptions { Id = setsIds ? $"{page}" : null }, stop);
                    await job.SaveCursorAsync(page + 1, stop);
                }
            },
            token);
    }
}

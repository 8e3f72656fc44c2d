using Microsoft.Extensions.Logging;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>A worker warns about a handler that waits for a job which the handler keeps from starting.</summary>
public sealed class WaitingHandlerTests
{
    [Theory]
    [InlineData(1, "default", false, "AwaitedJobHasNoSlot")]
    [InlineData(2, "default", true, "AwaitedJobIsBehindHandler")]
    [InlineData(2, "default", false, null)]
    [InlineData(1, "other", false, null)]
    public void A_handler_that_blocks_its_awaited_job_causes_one_warning(
        int slots, string otherQueue, bool isOrdered, string? warning) => Simulator.World.Play(async script =>
    {
        var (client, log) = (script.Client, new EventNameLog());
        if (isOrdered)
        {
            await client.Admin.PutQueueAsync("default", new() { Ordering = QueueOrdering.Block });
        }

        var options = script.WorkerOptions with { Queues = ["default"], Slots = slots, Logger = log };
        _ = new JobWorker(options, async (job, stop) =>
        {
            if (job.Type == "waiter")
            {
                await client.SubmitAsync(new() { Id = "other", Type = "other", Queue = otherQueue, Key = "k" }, stop);
                await client.WaitAsync("other", stop);
            }

            return JobResult.Success();
        }).RunAsync(CancellationToken.None);

        await client.SubmitAsync(new JobRequest { Type = "waiter", Key = "k" });
        await script.WaitAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(
            warning, log.Names.SingleOrDefault(static name => name.StartsWith("Awaited", StringComparison.Ordinal)));
    });

    private sealed class EventNameLog : ILogger
    {
        public List<string> Names { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Names.Add(eventId.Name ?? "");
    }
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Docs;

/// <summary>Runs the C# example of docs/develop/customer-schedules.md.</summary>
public sealed class CustomerScheduleExamples
{
    [Fact]
    public async Task The_example_triggers_a_run_and_deletes_its_schedule()
    {
        var application = Host.CreateEmptyApplicationBuilder(new());
        application.AddSched(new JobCatalog());
        await using var test = await SchedTest.StartAsync(application);
        var stop = TestContext.Current.CancellationToken;
        var client = test.Services.GetRequiredService<SchedClient>();

        await RunAsync(test.Services.GetRequiredService<IJobClient>());

        await test.AssertNotScheduledAsync("digest-17");
        var run = await client.ListAsync(cancellationToken: stop).SingleAsync(stop);
        Assert.Equal(("mail", "17"), (run.Queue, run.Key));
    }

    [Fact]
    public void The_page_shows_this_code()
    {
        static string Squeeze(string text) => string.Concat(text.Where(static each => !char.IsWhiteSpace(each)));
        var source = File.ReadAllText($"{Checkout.Root}/tests/integration/docs/CustomerScheduleExamples.cs");

        Assert.All(
            new MarkdownPage("docs/develop/customer-schedules.md").Code("csharp"),
            block => Assert.Contains(Squeeze(block), Squeeze(source), StringComparison.Ordinal));
    }

    private static async Task RunAsync(IJobClient jobs)
    {
        var times = new ScheduleTimes { Cron = ["0 8 * * MON-FRI"], TimeZone = "Asia/Tokyo" };
        var preview = await jobs.PreviewScheduleAsync(times); // Throws SchedException if the times are invalid.
        Console.WriteLine($"{preview.Description}, first at {preview.Next[0].Local}");

        await jobs.PutScheduleAsync("digest-17", times, new Digest(17), new() { Key = "17", Paused = false });

        await foreach (var schedule in jobs.ListSchedulesAsync(new() { Key = "17" }))
        {
            Console.WriteLine($"{schedule.Name} is {schedule.State}");
        }

        await jobs.TriggerScheduleAsync("digest-17", operationId: $"{Guid.NewGuid()}");
        await jobs.PauseScheduleAsync("digest-17");
        await jobs.DeleteScheduleAsync("digest-17");
    }

    [Job(Queue = "mail", MaxAttempts = 5)]
    internal sealed record Digest(int Customer);
}

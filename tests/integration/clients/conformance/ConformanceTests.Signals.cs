using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Conformance;

/// <content>Signals, sleep and large values.</content>
public sealed partial class ConformanceTests
{
    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Sleep, and wait for a signal")]
    public async Task A_job_that_waits_for_a_signal_continues_in_another_language_until_its_timeout(string client)
    {
        var (driver, sender, successor) = (cluster.DriverOf(client), NextDriver(client, 1), NextDriver(client, 2));
        var id = await driver.SubmitAsync(Job("review", new { text = "é" }));
        await GetWhenAsync(id, static job => job.Proto.WaitsForSignal == "approval");
        await cluster.Observer.MoveAsync(id, successor.Client, cancellationToken: Stop);

        await sender.CallAsync("signal", new { id, name = "approval", text = "anna" });
        await driver.CallAsync("signal", new { id, name = "approval", text = "anna" });

        var result = await driver.ResultAsync(id);
        Assert.Equal((0, successor.Client, $"{client} é anna"), (result.Value, result.Client, result.Trace));
        var job = await GetAsync(id);
        Assert.Equal(1, job.Attempts);
        Assert.Equal(
            Enumerable.Repeat(V1.AttemptOutcome.Suspended, 3), job.Proto.History.Select(static each => each.Outcome));
        var late = await driver.TryCallAsync("signal", new { id, name = "veto", text = "bert" });
        Assert.Equal(ErrorReasons.SignalTooLate, late.Rejected);
    }

    [Theory, MemberData(nameof(Clients)), Trait(Feature, "Use payloads, step values, signals and results of 256 KiB")]
    public async Task Large_values_and_early_signals_arrive_whole_from_another_language(string client)
    {
        var (driver, sender) = (cluster.DriverOf(client), NextDriver(client, 1));

        // The limit applies to the encoded value, which is a third larger.
        var scale = cluster.HasCodec ? 750 : 1_000;
        var (text, name) = (new string('t', 200 * scale), new string('n', 60 * scale));
        var id = await sender.SubmitAsync(Job("review", new { text }) with { Queue = client, Delay = OneHour });
        await sender.CallAsync("signal", new { id, name = "approval", text = name });
        await driver.CallAsync("signal", new { id, name = "veto", text = new string('v', 260 * scale) });

        await sender.CallAsync("reschedule", new { id, delay = "0s" });

        var result = await sender.ResultAsync(id);
        Assert.Equal((1, client), (result.Value, result.Client));
        Assert.Equal($"{client} {text} {name}", result.Trace);
        Assert.Single((await GetAsync(id)).Proto.History);
    }

    private Driver NextDriver(string client, int distance) =>
        cluster.DriverOf(Driver.Clients[(Array.IndexOf(Driver.Clients, client) + distance) % Driver.Clients.Length]);
}

using System.Net.Http.Json;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Kills and restarts the sample app (docs/samples/shop) while it sends an email. The email must be sent promptly and
/// only once.
/// </summary>
internal sealed class MailDemo(HarnessRun harness, LocalCluster cluster)
{
    private const string Mail = "To anna@example.org: Thank you for order 7.";

    // The shop takes one second to send an email in this demo, so a kill after this delay interrupts the sending.
    private static readonly TimeSpan HalfAMail = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly Uri _address = new($"http://127.0.0.1:{Ports.Hold()}");

    public static async Task<bool> TellAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var cluster = await harness.StartOneAsync(expectedJobs: 1_000, cancellation);
        var outcome = await new MailDemo(harness, cluster).RunAsync(cancellation);
        harness.Print("mail", outcome);
        return outcome.Holds;
    }

    private async Task<MailCheckResult> RunAsync(CancellationToken cancellation)
    {
        using var client = cluster.NewClient();
        using var first = Start("first");
        harness.Say("Started a node and a web shop. Anna places an order.");
        var id = await OrderAsync(cancellation);
        await UntilAsync(client, id, JobState.Leased, cancellation);
        await Task.Delay(HalfAMail, cancellation);
        await first.KillAsync();
        var killed = TimeProvider.System.GetTimestamp();
        var sentBefore = CountMails("first");
        harness.Say("Killed the shop with SIGKILL while it was sending Anna's email. Restarting it.");

        using var second = Start("second");
        await UntilAsync(client, id, JobState.Succeeded, cancellation);
        var seconds = TimeProvider.System.GetElapsedTime(killed).TotalSeconds;
        harness.Say($"The email was sent {seconds:F0} s after the kill.");
        return new MailCheckResult(Math.Round(seconds, 1), sentBefore, sentBefore + CountMails("second"));
    }

    private RunningProgram Start(string name) => RunningProgram.WithLog(
        LogOf(name),
        "/usr/bin/env",
        [
            $"{Checkout.HooksVariable}={Checkout.Hooks}", "SCHED_TEST_SLOW_MAIL=1", Checkout.Shop,
            "--urls", $"{_address}", "--Sched:Endpoints", string.Join(',', cluster.Endpoints),
        ]);

    private string LogOf(string name) => Path.Combine(harness.Directory, $"{name}.log");

    private int CountMails(string name) => File.ReadLines(LogOf(name)).Count(static line => line == Mail);

    private async Task<string> OrderAsync(CancellationToken cancellation)
    {
        using var http = new HttpClient { BaseAddress = _address };
        var start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                using var answer = await http.PostAsJsonAsync(
                    "/orders", new { order = 7, mail = "anna@example.org" }, cancellation);
                answer.EnsureSuccessStatusCode();
                return await answer.Content.ReadAsStringAsync(cancellation);
            }
            catch (HttpRequestException error) when (error.HttpRequestError == HttpRequestError.ConnectionError
                && TimeProvider.System.GetElapsedTime(start) < Timeout)
            {
                // The shop is still starting, so retry.
                await Task.Delay(Pause, cancellation);
            }
        }
    }

    private static async Task UntilAsync(
        SchedClient client, string id, JobState state, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        while ((await client.GetAsync(id, cancellation)).State != state)
        {
            if (TimeProvider.System.GetElapsedTime(start) > Timeout)
            {
                throw new InvalidOperationException($"The email job did not reach state {state}; see the logs.");
            }

            await Task.Delay(Pause, cancellation);
        }
    }
}

/// <summary>How long after the kill the email was sent, and how many times.</summary>
internal sealed record MailCheckResult(double SecondsUntilSent, int MailsBeforeKill, int Mails)
{
    public bool Holds => SecondsUntilSent < 30 && MailsBeforeKill == 0 && Mails == 1;
}

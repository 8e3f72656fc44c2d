using System.Globalization;
using System.Text;
using Google.Protobuf.WellKnownTypes;
using Sched.JepsenStyle.Cluster;
using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Demo;

/// <summary>
/// Fills a cluster with three weeks of activity from a sample shop, to show off the dashboard: successful and failed
/// nightly runs, an SMTP outage this morning, a hung run, and the data of <see cref="SaasWorkload"/>. The clock starts
/// in the past and jumps from event to event. A single node runs this replay, because several nodes would have to agree
/// on the time after each jump. Two more nodes then join, and the cluster runs until the demo is stopped.
/// </summary>
internal sealed class DashboardDemo(HarnessRun harness, LocalCluster cluster, ShopClock clock) : IDisposable
{
    private const int DaysBack = 20;

    private static readonly TimeSpan Quarter = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly RetryPolicy Once = new() { MaxAttempts = 1 };
    private static readonly TimeSpan Between = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly SchedClient _client = cluster.NewClient();
    private int _orders = 1_048_000;

    private SaasWorkload Saas => new(_client);

    public static async Task<bool> TellAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var page = $"127.0.0.1:{harness.Options.Number("--port", 7073, 1, 65_535)}";
        var clock = new ShopClock(Path.Combine(harness.Directory, "clock"), DateTimeOffset.UtcNow);
        clock.MoveTo(clock.Present.AddDays(-DaysBack));
        var cluster = await harness.StartFirstAsync(
            node =>
            {
                node.InjectFault("SCHED_TEST_CLOCK", clock.File);
                string[] http = node.Name == "n1" ? ["--http", page] : [];
                node.Settings = [.. node.Settings, "--cluster-name", "nordwind", .. http];
            },
            cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var workers = new ShopWorkers(cluster.Endpoints, clock).RunAsync(stop.Token);
        using var demo = new DashboardDemo(harness, cluster, clock);
        await demo.PlayAsync(cancellation);
        harness.Say($"Open http://{page} in a browser. Press Ctrl-C to stop.");
        await demo.GoOnAsync(cancellation);
        await stop.CancelAsync();
        await workers;
        return true;
    }

    public void Dispose() => _client.Dispose();

    private async Task PlayAsync(CancellationToken cancellation)
    {
        foreach (var result in await _client.Schedules.PutManyAsync(ShopSchedules.All, cancellationToken: cancellation))
        {
            if (result.Error is { } error)
            {
                throw error;
            }
        }

        harness.Say("Replaying three weeks of shop activity.");
        foreach (var time in Times())
        {
            clock.MoveTo(time);
            await ConfirmAsync(cancellation);
            if (time >= clock.Present.AddDays(-1))
            {
                await SubmitAsync(cancellation);
            }

            await SettleAsync(cancellation);
            if (time > clock.Present.AddHours(-2))
            {
                await RenderInvoicesAsync(cancellation);
            }

            if (time == clock.Present.AddDays(-1))
            {
                await Saas.PutDigestsAsync(cancellation);
                await _client.Schedules.PauseAsync(
                    "price-import", "The supplier sends wrong prices until 4 January.", cancellation);
            }
        }

        var rate = new QueueLimits { Rate = new RateLimit { Count = 50 } };
        await _client.Admin.PutQueueAsync("mail", new QueuePolicy { Limits = rate }, cancellation);
        await _client.Admin.PauseQueueAsync("campaigns", "waiting for the new copy", cancellation);
        foreach (var node in cluster.Nodes.Skip(1))
        {
            cluster.Restart(node);
            await cluster.AddMemberAsync(node, cancellation);
        }

        await StartSaasWorkAsync(cancellation);
    }

    // Waits for the jobs to finish, because a clock jump would add to their duration.
    private async Task RenderInvoicesAsync(CancellationToken cancellation)
    {
        await Saas.RenderInvoicesAsync(4, cancellation);
        while ((await _client.Admin.ListQueuesAsync(cancellation))
            .Any(static queue => queue.Name == SaasWorkload.Invoices && queue.Ready + queue.Running > 0))
        {
            await Task.Delay(Pause, cancellation);
        }
    }

    // The second import and the largest tenant's backlog each last about a quarter of an hour.
    private async Task StartSaasWorkAsync(CancellationToken cancellation)
    {
        var limits = new QueueLimits { Rate = new RateLimit { Count = 10 } };
        await _client.Admin.PutQueueAsync(SaasWorkload.Imports, new QueuePolicy { Limits = limits }, cancellation);
        await Saas.ImportAsync("import-leads.csv", rows: 40, cancellation);
        await Saas.ImportAsync("import-contacts.csv", rows: 9_000, cancellation);
        await Saas.PlaceOrdersAsync(first: 1, count: 30, cancellation);
        await Saas.SyncContactsAsync(2_000, cancellation);
    }

    /// <summary>
    /// Returns the times that the clock jumps to: first the times of the nightly runs, then steps of 15 minutes, and
    /// finally steps of 5 minutes.
    /// </summary>
    private IEnumerable<DateTimeOffset> Times()
    {
        var yesterday = clock.Present.AddDays(-1);
        var first = new DateTimeOffset(clock.Present.UtcDateTime.Date, TimeSpan.Zero).AddDays(1 - DaysBack);
        foreach (var time in Enumerable.Range(0, DaysBack)
            .SelectMany(day => ShopSchedules.NightMinutes.Select(minute => first.AddDays(day).AddMinutes(minute)))
            .TakeWhile(time => time < yesterday))
        {
            yield return time;
        }

        for (var time = yesterday; time < clock.Present.AddHours(-2); time += Quarter)
        {
            yield return time;
        }

        for (var time = clock.Present.AddHours(-2); time <= clock.Present; time += Quarter / 3)
        {
            yield return time;
        }
    }

    /// <summary>Tells the cluster to accept the new time, as an operator must after a clock jump.</summary>
    private async Task ConfirmAsync(CancellationToken cancellation)
    {
        while (!await TryConfirmAsync(cancellation))
        {
            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>
    /// Waits until all jobs that became due in this clock step have been leased. It does not wait for them to finish,
    /// because some runs last longer than one step.
    /// </summary>
    private async Task SettleAsync(CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        do
        {
            await Task.Delay(Pause, cancellation);
        }
        while ((await _client.Admin.ListQueuesAsync(cancellation)).Sum(static queue => queue.Ready) > 0
            && TimeProvider.System.GetElapsedTime(start) < Timeout);
    }

    private async Task<bool> TryConfirmAsync(CancellationToken cancellation)
    {
        try
        {
            var now = Timestamp.FromDateTimeOffset(clock.Now);
            await _client.Cluster().AcceptTimeAsync(new() { Clock = now }, cancellationToken: cancellation);
            return true;
        }
        catch (SchedException e) when (e.Reason == ErrorReasons.NoClockQuorum)
        {
            return false;
        }
    }

    private async Task SubmitAsync(CancellationToken cancellation)
    {
        var jobs = new List<JobRequest>();
        for (var i = 0; i < 60 + (30 * Math.Sin(clock.Now.Hour / 4.0)); i++)
        {
            var order = ++_orders;
            jobs.Add(NewJob("order-mail", "mail", order) with { Retry = Once });
            jobs.Add(NewJob("reserve-stock", "orders", order));
            if (i % 12 == 0)
            {
                jobs.Add(NewJob("capture-payment", "payments", order) with { RunTimeout = TimeSpan.FromMinutes(1) });
            }
        }

        await _client.TrySubmitManyAsync(jobs, cancellation);
    }

    private static JobRequest NewJob(string type, string queue, int order) => new()
    {
        Id = string.Create(CultureInfo.InvariantCulture, $"{type}-{order}"),
        Type = type,
        Queue = queue,
        Key = $"customer-{order % 977}",
        ContentType = "application/json",
        Payload = Encoding.UTF8.GetBytes($$"""{"order":{{order}},"amount":"{{order % 190}}.90 EUR"}"""),
    };

    /// <summary>
    /// Submits newsletter jobs that are due tonight, then keeps generating orders until the demo is stopped.
    /// </summary>
    private async Task GoOnAsync(CancellationToken cancellation)
    {
        var tonight = clock.Present.UtcDateTime.Date.AddHours(26);
        await _client.TrySubmitManyAsync(
            [.. Enumerable.Range(0, 4_000).Select(i => NewJob("newsletter", "mail", i) with { Due = tonight })],
            cancellation);
        try
        {
            while (true)
            {
                await SubmitAsync(cancellation);
                await Task.Delay(Between, cancellation);
            }
        }
        catch (OperationCanceledException)
        {
            // Cancellation is the normal way to stop the demo.
        }
    }
}

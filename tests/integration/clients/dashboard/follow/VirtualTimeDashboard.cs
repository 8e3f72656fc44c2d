using System.Net;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sched.Sdk;
using Sched.Testing;
using Sched.Tests.Integration.Testing;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>An in-memory node on a virtual clock, and its dashboard. The test is the only worker.</summary>
internal sealed class VirtualTimeDashboard : IAsyncDisposable
{
    public static readonly DateTimeOffset Start = new(2026, 3, 24, 20, 0, 0, TimeSpan.Zero);

    private readonly Dictionary<string, string> _sessions = [];
    private SchedTest _sched = null!;
    private WebApplication _web = null!;
    private HttpUser _user = null!;

    public SchedClient Client => _sched.Services.GetRequiredService<SchedClient>();

    public TestNode Node => _sched.Services.GetRequiredService<TestNode>();

    public Uri Address => new(_web.Urls.Single());

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static async Task<VirtualTimeDashboard> StartAsync(SchedDashboardOptions? options = null)
    {
        // The default timeout is too short for a call that is the first to run its code on a busy machine.
        var application = new Notes().NewApplication(("RunWorker", "false"), ("Timeout", "00:02:00"));
        var dashboard = new VirtualTimeDashboard { _sched = await SchedTest.StartAsync(application, Start) };
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<TimeProvider>(new UncachedTime(dashboard._sched));
        dashboard._web = builder.Build();
        dashboard._web.MapSched("", dashboard.Client, options);
        await dashboard._web.StartAsync(Stop);
        dashboard._user = new HttpUser(dashboard.Address);
        return dashboard;
    }

    /// <summary>Gets a page and asserts status 200.</summary>
    public async Task<string> ReadAsync(string path) => HtmlOf(await _user.OpenAsync(path));

    /// <summary>Submits a form, and returns the page that it leads to.</summary>
    public async Task<string> PressAsync(string path, params (string Name, string Value)[] form) =>
        HtmlOf(await _user.SendAsync(path, form));

    /// <summary>Waits for the queue's next job, and leases it.</summary>
    public async Task<LeasedJob> LeaseAsync(string queue)
    {
        _sessions.TryAdd(queue, Guid.NewGuid().ToString());
        var request = new PollJobsRequest
        {
            Queue = queue,
            Session = _sessions[queue],
            Worker = "w",
            Capabilities = { "saved_state" },
            SessionTtl = Duration.FromTimeSpan(TimeSpan.FromHours(12)),
        };
        await Raft.Eventually.HoldsAsync(
            async () => (await Client.Admin.ListQueuesAsync(Stop)).Any(each => each.Name == queue && each.Ready > 0),
            "a job is ready");
        return Assert.Single((await Workers.PollJobsAsync(request, cancellationToken: Stop)).Jobs);
    }

    /// <summary>Runs the queue's next job, which succeeds unless an error is given.</summary>
    /// <returns>The job's ID.</returns>
    public async Task<string> RunAsync(string queue, string? error = null)
    {
        var job = await LeaseAsync(queue);
        await AckAsync(job, error);
        return job.Id;
    }

    /// <summary>Reports a success, or else a permanent failure with the given error.</summary>
    public async Task AckAsync(LeasedJob job, string? error)
    {
        var ack = error is null
            ? new AckLeaseRequest { Lease = job.Lease, Success = ByteString.Empty }
            : new AckLeaseRequest { Lease = job.Lease, Fail = error };
        await Workers.AckLeaseAsync(ack, cancellationToken: Stop);
    }

    /// <summary>Interrupts the queue's next job, which makes an at-most-once job UNKNOWN.</summary>
    /// <returns>The job's ID.</returns>
    public async Task<string> InterruptAsync(string queue)
    {
        var job = await LeaseAsync(queue);
        await Workers.AckLeaseAsync(new() { Lease = job.Lease, Release = true }, cancellationToken: Stop);
        return job.Id;
    }

    public async ValueTask DisposeAsync()
    {
        _user.Dispose();
        await _web.DisposeAsync();
        await _sched.DisposeAsync();
    }

    private WorkerService.WorkerServiceClient Workers => new(Node.Connect());

    private static string HtmlOf((Uri At, HttpStatusCode Status, string Text) page)
    {
        Assert.True(page.Status == HttpStatusCode.OK, $"{page.At}: {page.Status}\n{DashboardNode.TextOf(page.Text)}");
        return page.Text;
    }

    // The node's time of day, with timestamps that run so fast that the dashboard reuses no page.
    private sealed class UncachedTime(SchedTest sched) : TimeProvider
    {
        private long _calls;

        public override long TimestampFrequency => 1;

        public override DateTimeOffset GetUtcNow() => sched.Now;

        public override long GetTimestamp() => 10 * Interlocked.Increment(ref _calls);
    }
}

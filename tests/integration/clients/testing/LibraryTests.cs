extern alias library;

using System.Net.Http.Headers;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <summary>The sample in docs/samples/library, an application migrated from Hangfire.</summary>
public sealed class LibraryTests
{
    private static readonly DateTimeOffset Noon = new(2027, 5, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly HandlerLines _lines = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_tenant_propagates_to_every_job_caused_by_a_request()
    {
        await using var sched = await StartAsync();
        using var client = ClientOf(sched, "acme", "bert");

        await PostAsync(client, "/users?mail=carl@example.org");
        await PostAsync(client, "/brands?list=new&count=3");
        await PostAsync(client, "/scan/7");
        await sched.RunDueAsync();

        Assert.Equal(
            [
                "acme/bert: brand 1", "acme/bert: brand 2", "acme/bert: brand 3",
                "acme/bert: mail to boss@example.org: Brands are there", "acme/bert: mail to carl@example.org: Welcome",
                "acme/bert: scan 7 begins", "acme/bert: scan 7 ends",
            ],
            _lines.Take());
    }

    [Fact]
    public async Task A_user_defined_schedule_runs_as_that_users_tenant()
    {
        await using var sched = await StartAsync();
        using var client = ClientOf(sched, "acme", "bert");
        var answer = await client.PutAsync(
            new Uri("/settings/scan?cron=0 18 * * *&zone=UTC", UriKind.Relative), null, Cancelled);
        answer.EnsureSuccessStatusCode();

        await sched.AdvanceAsync(TimeSpan.FromHours(7));

        Assert.Equal(["acme/bert: scan 0 begins", "acme/bert: scan 0 ends"], _lines.Take());
    }

    [Fact]
    public async Task A_deleted_schedule_is_not_recreated()
    {
        await using var sched = await StartAsync();
        using var client = ClientOf(sched, "root", "anna");
        (await client.DeleteAsync(new Uri("/settings/stats", UriKind.Relative), Cancelled)).EnsureSuccessStatusCode();

        await sched.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal(["Run backup", "Run cleanup"], _lines.Take());
        Assert.DoesNotContain(
            await sched.Services.GetRequiredService<SchedClient>().Schedules.ListAsync(cancellationToken: Cancelled)
                .Select(static schedule => schedule.Name).ToListAsync(Cancelled),
            static name => name == "report-stats");
    }

    [Fact]
    public async Task A_retried_put_does_not_recreate_a_schedule_deleted_between_its_attempts()
    {
        await using var sched = await StartAsync();
        var client = sched.Services.GetRequiredService<SchedClient>();
        var service = new V1.ScheduleService.ScheduleServiceClient(
            sched.Services.GetRequiredService<TestNode>().Connect());
        var spec = (await service.GetScheduleAsync(new() { Name = "report-stats" }, cancellationToken: Cancelled)).Spec;
        spec.Name = "retried";
        spec.Labels.Clear();
        var put = new V1.PutSchedulesRequest
        {
            Schedules = { new V1.PutSchedule { Schedule = spec, Etag = ScheduleRequest.NoEtag } },
        };
        async Task<V1.ChangedSchedule> PutAsync(string call) => (await service.PutSchedulesAsync(
            put, new Grpc.Core.Metadata { { "sched-call", call } }, cancellationToken: Cancelled)).Results[0].Changed;

        var first = await PutAsync("1");
        await client.Schedules.DeleteAsync("retried", cancellationToken: Cancelled);
        var retried = await PutAsync("1");

        var error = await Assert.ThrowsAsync<SchedException>(() => client.Schedules.GetAsync("retried", Cancelled));
        Assert.Equal(ErrorReasons.ScheduleNotFound, error.Reason);
        Assert.Equal(first, retried);
        Assert.True((await PutAsync("2")).Created);
    }

    [Fact]
    public async Task A_second_process_does_not_recreate_a_deleted_schedule()
    {
        await using var sched = await StartAsync();
        var client = sched.Services.GetRequiredService<SchedClient>();
        Assert.True((await client.Schedules.DeleteAsync("report-stats", cancellationToken: Cancelled)).Existed);

        await ActivatorUtilities.CreateInstance<Hosting.DeclaredSchedules>(sched.Services).ApplyAsync(Cancelled);

        var error = await Assert.ThrowsAsync<SchedException>(
            () => client.Schedules.GetAsync("report-stats", Cancelled));
        Assert.Equal(ErrorReasons.ScheduleNotFound, error.Reason);
    }

    private Task<SchedTest> StartAsync() => SchedTest.StartAsync(
        new WebApplicationFactory<library::SendMail>().WithWebHostBuilder(web => web.ConfigureServices(
            services => services.AddLogging(logs => logs.AddProvider(_lines)))),
        Noon);

    private static HttpClient ClientOf(SchedTest sched, string tenant, string user)
    {
        var client = sched.CreateClient();
        client.DefaultRequestHeaders.Add("tenant", tenant);
        client.DefaultRequestHeaders.Add("user", user);
        client.DefaultRequestHeaders.AcceptLanguage.Add(new StringWithQualityHeaderValue("de-DE"));
        return client;
    }

    private static async Task PostAsync(HttpClient client, string path) =>
        (await client.PostAsync(new Uri(path, UriKind.Relative), null, Cancelled)).EnsureSuccessStatusCode();

    /// <summary>Captures the log lines of the application's handlers.</summary>
    private sealed class HandlerLines : ILoggerProvider, ILogger
    {
        private readonly Lock _linesLock = new();
        private readonly List<string> _lines = [];

        public string[] Take()
        {
            lock (_linesLock)
            {
                string[] taken = [.. _lines.Order(StringComparer.Ordinal)];
                _lines.Clear();
                return taken;
            }
        }

        // Captures only the sample's logs. Its classes have no namespace, so their categories contain no dot. The
        // worker's "Sched" category is excluded explicitly.
        public ILogger CreateLogger(string categoryName) =>
            categoryName.Contains('.', StringComparison.Ordinal) || categoryName == "Sched" ? NoLogger : this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            lock (_linesLock)
            {
                _lines.Add(formatter(state, exception));
            }
        }

        public void Dispose()
        {
        }

        private static ILogger NoLogger => Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;
    }
}

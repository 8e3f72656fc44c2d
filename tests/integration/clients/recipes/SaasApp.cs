extern alias saas;

using System.Collections.Concurrent;
using System.Data.Common;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Text.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Trace;
using Sched.Testing;
using Xunit;
using Db = saas::Db;

namespace Sched.Tests.Integration.Recipes;

/// <summary>A call of the sample to an external service.</summary>
internal sealed record GatewayCall(TimeSpan At, string Tenant, string Service, string Request);

/// <summary>Runs docs/samples/saas in strict mode, with its own database and fake external services.</summary>
internal sealed class SaasApp : IAsyncDisposable
{
    /// <summary>The time at which each test begins. It is 21:00 in Tokyo.</summary>
    public static readonly DateTimeOffset Start = new(2027, 3, 12, 12, 0, 0, TimeSpan.Zero);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("sched-saas-");
    private readonly WebApplicationFactory<Db> _factory = new();
    private readonly ConcurrentQueue<GatewayCall> _calls = new();
    private readonly CommitFault _fault = new();
    private HttpClient _http = null!;

    public SchedTest Sched { get; private set; } = null!;

    /// <summary>Runs before a call is recorded. It can delay the call or make it fail.</summary>
    public Func<GatewayCall, Task> OnCall { get; set; } = static _ => Task.CompletedTask;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string DatabasePath => Path.Combine(_directory.FullName, "saas.db");

    public static async Task<SaasApp> StartAsync()
    {
        var app = new SaasApp();
        app.Sched = await SchedTest.StartAsync(
            app._factory.WithWebHostBuilder(
                web => web.ConfigureTestServices(app.Configure).UseSetting("Database", app.DatabasePath)),
            Start);
        app.Sched.FailOnDeadJobs = true;
        app._http = app.Sched.CreateClient();
        return app;
    }

    /// <summary>Reads the data of a response's server-sent events.</summary>
    public static async IAsyncEnumerable<T> EventsOf<T>(HttpResponseMessage response)
    {
        var body = await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(Cancelled);
        await foreach (var item in SseParser.Create(body).EnumerateAsync(Cancelled))
        {
            yield return JsonSerializer.Deserialize<T>(item.Data, JsonSerializerOptions.Web)!;
        }
    }

    public GatewayCall[] CallsTo(string service) => [.. _calls.Where(call => call.Service == service)];

    /// <summary>Makes the next transaction roll back after it has written everything.</summary>
    public void FailNextCommit() => _fault.IsArmed = true;

    /// <summary>Sends a string as text and any other body as JSON. Completes when the headers have arrived.</summary>
    public Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, object? body = null, string tenant = "acme") => _http.SendAsync(
        new HttpRequestMessage(method, path)
        {
            Headers = { { "X-Tenant", tenant } },
            Content = body switch
            {
                null => null,
                string text => new StringContent(text),
                _ => JsonContent.Create(body),
            },
        },
        HttpCompletionOption.ResponseHeadersRead,
        Cancelled);

    /// <summary>Sends a request that must succeed, and returns the response's text without JSON's quotes.</summary>
    public async Task<string> PostAsync(string path, object? body = null, string tenant = "acme")
    {
        using var response = await SendAsync(HttpMethod.Post, path, body, tenant);
        var text = await response.Content.ReadAsStringAsync(Cancelled);
        Assert.True(response.IsSuccessStatusCode, text);
        return text.Trim('"');
    }

    public async Task<T> QueryAsync<T>(Func<Db, Task<T>> query)
    {
        await using var scope = Sched.Services.CreateAsyncScope();
        return await query(scope.ServiceProvider.GetRequiredService<Db>());
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Sched.DisposeAsync();
        await _factory.DisposeAsync();
        SqliteConnection.ClearPool(new SqliteConnection($"Data Source={DatabasePath}"));
        _directory.Delete(recursive: true);
    }

    private void Configure(IServiceCollection services) => services
        .AddSingleton<TextWriter>(provider => new CallRecorder(this, provider.GetRequiredService<TimeProvider>()))
        .ConfigureDbContext<Db>(options => options.AddInterceptors(_fault))
        .AddLogging(static logs => logs.ClearProviders())

        // A tracer listens to the whole process, so it would change the jobs of other tests.
        .RemoveAll<TracerProvider>();

    private sealed class CallRecorder(SaasApp app, TimeProvider time) : StringWriter
    {
        public override async Task WriteLineAsync(string? value)
        {
            var parts = value!.Split(' ', 3);
            var call = new GatewayCall(time.GetUtcNow() - Start, parts[0], parts[1], parts[2]);
            await app.OnCall(call);
            app._calls.Enqueue(call);
        }
    }

    private sealed class CommitFault : DbTransactionInterceptor
    {
        public bool IsArmed { get; set; }

        public override ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default)
        {
            (var fails, IsArmed) = (IsArmed, false);
            return fails ? throw new IOException("The commit failed.") : ValueTask.FromResult(result);
        }
    }
}

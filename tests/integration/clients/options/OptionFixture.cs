extern alias cli;

using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using cli::Sched.Cli;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Integration.Http;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Options;

/// <summary>
/// A dedicated namespace on the shared node, with helpers that reach it through the SDK, HTTP and schedctl.
/// Rejections from schedctl or HTTP are thrown as <see cref="ArgumentException"/>.
/// </summary>
internal sealed class OptionFixture : IAsyncDisposable
{
    private readonly OneNode _node;
    private readonly PlainHttp _http;
    private readonly List<IHost> _hosts = [];
    private readonly List<IHost> _started = [];

    private OptionFixture(OneNode node)
    {
        (_node, _http) = (node, new PlainHttp(node.Http));
        Client = new SchedClient(new() { Endpoints = [node.Endpoint], Namespace = $"n{Guid.NewGuid():N}" });
    }

    public static CancellationToken Stop => TestContext.Current.CancellationToken;

    public SchedClient Client { get; }

    /// <summary>A file path unique to this fixture.</summary>
    public string File => Path.Combine(_node.Dir, Client.Namespace);

    public static async Task<OptionFixture> OpenAsync(OneNode node)
    {
        var context = new OptionFixture(node);
        await new V1.QueueService.QueueServiceClient(context.Client.Invoker).PutNamespaceAsync(
            new() { Name = context.Client.Namespace }, cancellationToken: Stop);
        await context.Client.Batches.OpenAsync(JobOptionCases.Batch, cancellationToken: Stop);
        await context.Client.Batches.OpenAsync(JobOptionCases.DependencyBatch, cancellationToken: Stop);
        await context.Client.Batches.CloseAsync(JobOptionCases.DependencyBatch, Stop);
        await context.Client.SubmitAsync(
            new JobRequest { Type = "earlier", Id = JobOptionCases.DependencyJob, Queue = "dependencies" }, Stop);
        await context.Client.Calendars.PutAsync(new() { Name = "holidays", Weekend = [] }, Stop);
        return context;
    }

    /// <summary>Runs schedctl in this process, which is much faster than starting it. Returns its output.</summary>
    public async Task<string> SchedctlAsync(string[] arguments, string input = "")
    {
        using var output = new StringWriter();
        using var lines = new MemoryStream(Encoding.UTF8.GetBytes(input));
        using var error = new StringWriter();
        var code = await Application.RunAsync(
            [.. arguments, "--endpoint", _node.Endpoint, "--namespace", Client.Namespace, "--output", "json"],
            new CliEnvironment { Out = output, Error = error, In = lines },
            Stop);
        Assert.InRange(code, ExitCodes.Ok, ExitCodes.Usage);
        return code == ExitCodes.Ok ? $"{output}" : throw new ArgumentException($"{output}{error}");
    }

    public async Task<JsonNode> PostAsync(string path, JsonObject body)
    {
        var (status, answer) = await _http.PostAsync($"{path}?namespace={Client.Namespace}", body.ToJsonString());
        Assert.True(status is HttpStatusCode.OK or HttpStatusCode.BadRequest, $"{answer}");
        return status == HttpStatusCode.OK ? answer : throw new ArgumentException($"{answer}");
    }

    /// <summary>Starts an application that runs until the fixture is disposed.</summary>
    public async Task<IJobClient> StartAsync(
        Action<SchedOptions>? configure = null, JobCatalog? catalog = null, params (string, string)[] settings)
    {
        var application = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "options" });
        foreach (var (name, value) in
            settings.Append(("Endpoints", _node.Endpoint)).Append(("Namespace", Client.Namespace)))
        {
            application.Configuration[$"Sched:{name}"] = value;
        }

        // The default timeout is too short on a busy machine.
        application.Configuration["Sched:Timeout"] = "00:01:00";
        application.AddSched(catalog ?? new JobCatalog(), sched =>
        {
            sched.RunWorker = catalog is not null;
            configure?.Invoke(sched);
        });
        var host = application.Build();
        _hosts.Add(host);
        await host.StartAsync(Stop);
        _started.Add(host);
        return host.Services.GetRequiredService<IJobClient>();
    }

    /// <summary>Reads a job and converts it back to the submitted spec.</summary>
    public async Task<IMessage> ReadJobAsync(string id)
    {
        var job = (await Client.GetAsync(id, Stop)).Proto;
        var spec = job.Spec.Clone();
        (spec.Batch, spec.Id) = (job.BatchName, spec.Id[(spec.Id.IndexOf('/', StringComparison.Ordinal) + 1)..]);

        // The cluster stores a delay as a due time, so convert it back. Round to whole hours, because an outbox job's
        // delay is measured from the insert, slightly before submission.
        if ((spec.Due - job.SubmittedAt).ToTimeSpan() is { TotalDays: < 1 } delay)
        {
            spec.Delay = TimeSpan.FromHours(Math.Round(delay.TotalHours)).ToDuration();
        }

        foreach (var added in spec.Headers.Keys.Where(IsAddedHeader).ToArray())
        {
            spec.Headers.Remove(added);
        }

        return spec;
    }

    /// <summary>Reads a schedule and converts it back to the submitted spec.</summary>
    public async Task<V1.ScheduleSpec> ReadScheduleAsync(string name)
    {
        var schedule = (await Client.Schedules.GetAsync(name, Stop)).Proto;
        schedule.Spec.Paused = schedule.State == V1.ScheduleState.Paused;
        return schedule.Spec;
    }

    /// <summary>Finishes an empty batch, and reads the follow-up that the cluster then submits.</summary>
    public async Task<IMessage> ReadFollowUpAsync(string batch)
    {
        await Client.Batches.CloseAsync(batch, Stop);
        JobInfo? found = null;
        await Eventually.HoldsAsync(
            async () => (found = await Client.ListAsync(new JobFilter(), cancellationToken: Stop).FirstOrDefaultAsync(
                job => job.Proto.Spec.Headers.GetValueOrDefault("sched-batch") == batch, Stop)) is not null,
            $"a job follows batch '{batch}'");
        return await ReadJobAsync(found!.Id);
    }

    /// <summary>Polls until a resource that the application creates in the background can be read.</summary>
    public static async Task<T> AwaitAsync<T>(Func<Task<T>> read)
    {
        await Eventually.HoldsAsync(
            async () => await Record.ExceptionAsync(read) is not SchedException { Code: ErrorCode.NotFound },
            "it exists");
        return await read();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_started.Select(static host => host.StopAsync(Stop)));
        _hosts.ForEach(static host => host.Dispose());
        _http.Dispose();
        Client.Dispose();
    }

    // Trace headers may be added, because other tests in this process register trace listeners.
    private static bool IsAddedHeader(string name) =>
        name is "traceparent" or "tracestate" || name.StartsWith("sched-", StringComparison.Ordinal);
}

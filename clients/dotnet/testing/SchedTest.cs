using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Wire.Api;

namespace Sched.Testing;

/// <summary>
/// Runs your application and a Sched node in the test process, with a fake clock. Tests never need to sleep and can run
/// in parallel.
/// </summary>
/// <example>
/// <code>
/// using Sched.Testing;
///
/// var application = Host.CreateApplicationBuilder();
/// application.AddSched(new JobCatalog().Add&lt;NightlyReport&gt;());
/// await using var test = await SchedTest.StartAsync(application);
/// await test.AdvanceAsync(TimeSpan.FromDays(3)); // Runs the report three times.
///
/// [Cron("30 2 * * *")]
/// public sealed class NightlyReport : IJob
/// {
///     public Task RunAsync(JobContext job, CancellationToken cancellationToken) =&gt; Task.CompletedTask;
/// }
/// </code>
/// </example>
public sealed class SchedTest : IAsyncDisposable
{
    private readonly Func<HttpClient> _createClient;
    private readonly Func<ValueTask> _stop;

    // Unlike the application's client, this client works during an outage.
    private readonly SchedClient _client;
    private readonly HashSet<(string Id, long FencingToken)> _reportedFailures = [];
    private readonly HashSet<string> _reportedUnrunnable = new(StringComparer.Ordinal);

    // Lets one relay pass run at a time: the test starts passes, and so does a caller that waits for an outbox job.
    private readonly SemaphoreSlim _relaying = new(1);
    private int _relayedCount;
    private long _reportedRejections;

    private SchedTest(IServiceProvider services, Func<HttpClient> createClient, Func<ValueTask> stop)
    {
        (Services, _createClient, _stop) = (services, createClient, stop);
        _client = new SchedClient(new SchedClientOptions
        {
            Endpoints = [TestNode.Address],
            Token = "",
            Namespace = services.GetRequiredService<SchedClient>().Namespace,
            Codec = services.GetService<SchedOptions>()?.Codec,
            Connect = _ => Node.Connect(),
        });
    }

    /// <summary>The application's services, such as a fake mail server or the <see cref="SchedClient"/>.</summary>
    public IServiceProvider Services { get; }

    /// <summary>
    /// The current time on the fake clock, which moves only when the test advances it. The application reads it through
    /// the <see cref="TimeProvider"/> in its services.
    /// </summary>
    public DateTimeOffset Now => Node.Now;

    /// <summary>How long a handler may run, in real time, before the test fails. Default: 30 s.</summary>
    public TimeSpan HandlerTimeout
    {
        get => Node.WaitTimeout;
        set => Node.WaitTimeout = value;
    }

    /// <summary>
    /// Strict mode: <see cref="RunDueAsync"/> and <see cref="AdvanceAsync"/> throw as soon as a job is dead, unknown or
    /// expired, a due job has no worker or no handler that can read it, or the cluster has rejected an outbox
    /// operation. Each is reported once. A failed attempt that will be retried does not count. Default: false.
    /// </summary>
    public bool FailOnDeadJobs { get; set; }

    /// <summary>
    /// Releases a job after each step, each saved cursor and each group of children, so that its handler starts again
    /// as it would after a deployment. Tests then find code that works only without a resume, such as a variable that a
    /// step assigns. It uses no attempt and no time, and resumes each job at most 1,000 times. Default: false.
    /// </summary>
    public bool ResumeAfterEveryStep
    {
        get => Services.GetRequiredService<ResumePoints>().IsEnabled;
        set => Services.GetRequiredService<ResumePoints>().IsEnabled = value;
    }

    // The test node, which is disposed after the application's own services.
    private TestNode Node => Services.GetRequiredService<TestNode>();

    /// <summary>Starts a web application.</summary>
    /// <typeparam name="TProgram">A class of the application, such as <c>Program</c>.</typeparam>
    /// <param name="application">The application, which calls <c>builder.AddSched()</c>.</param>
    /// <param name="start">The time at which the test begins. Default: now, in whole seconds.</param>
    /// <returns>The running test, once the application's worker and schedules are ready.</returns>
    /// <exception cref="InvalidOperationException">The application does not call <c>AddSched</c>.</exception>
    /// <exception cref="TimeoutException">The application's worker or schedules did not become ready.</exception>
    public static async Task<SchedTest> StartAsync<TProgram>(
        WebApplicationFactory<TProgram> application, DateTimeOffset? start = null)
        where TProgram : class
    {
        ArgumentNullException.ThrowIfNull(application);
        var tested = application.WithWebHostBuilder(web => web.ConfigureTestServices(
            services => TestServices.Add(services, start)));
        return await BeginAsync(() => Task.FromResult(tested.Services), tested.CreateClient, tested.DisposeAsync);
    }

    /// <summary>Starts an application without a web server, such as a console worker.</summary>
    /// <param name="application">The application, for which <c>AddSched</c> has been called.</param>
    /// <param name="start">The time at which the test begins. Default: now, in whole seconds.</param>
    /// <returns>The running test, once the application's worker and schedules are ready.</returns>
    /// <exception cref="InvalidOperationException"><c>AddSched</c> has not been called.</exception>
    /// <exception cref="TimeoutException">The application's worker or schedules did not become ready.</exception>
    public static async Task<SchedTest> StartAsync(HostApplicationBuilder application, DateTimeOffset? start = null)
    {
        ArgumentNullException.ThrowIfNull(application);
        TestServices.Add(application.Services, start);
        var host = application.Build();
        var isStarted = false;
        return await BeginAsync(
            async () =>
            {
                await host.StartAsync();
                isStarted = true;
                return host.Services;
            },
            static () => throw new InvalidOperationException(
                "This application has no web server. Start the test with a WebApplicationFactory instead."),
            async () =>
            {
                // Stopping a host that failed to start would throw and hide the original error.
                await (isStarted ? host.StopAsync() : Task.CompletedTask);
                await ((IAsyncDisposable)host).DisposeAsync();
            });
    }

    /// <summary>Creates a client for the web application.</summary>
    /// <returns>The client.</returns>
    /// <exception cref="InvalidOperationException">The application has no web server.</exception>
    public HttpClient CreateClient() => _createClient();

    /// <summary>
    /// Runs all jobs that are due now, and any jobs and children that they submit. Completes when nothing is due or
    /// running. <see cref="JobContext.WaitForAsync"/> lasts at least 1 s, so it needs <see cref="AdvanceAsync"/>.
    /// </summary>
    /// <returns>A task that completes when nothing is left to do at the current time.</returns>
    /// <exception cref="TimeoutException">A handler runs for longer than <see cref="HandlerTimeout"/>.</exception>
    /// <exception cref="SchedAssertionException">See <see cref="FailOnDeadJobs"/>.</exception>
    public Task RunDueAsync() => RunAsync(clockMoves: false);

    /// <summary>
    /// Advances the clock, pausing to run each job, retry or schedule as it becomes due, so each handler sees its job's
    /// due time. A handler may wait on the clock with <c>Task.Delay(time, clock)</c>, so a three-hour export takes no
    /// real time.
    /// </summary>
    /// <param name="time">How far to advance the clock.</param>
    /// <returns>A task that completes when everything due by then has run.</returns>
    /// <exception cref="TimeoutException">A handler runs for longer than <see cref="HandlerTimeout"/>.</exception>
    /// <exception cref="SchedAssertionException">See <see cref="FailOnDeadJobs"/>.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="time"/> is negative.</exception>
    public async Task AdvanceAsync(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        var end = Now + time;
        for (var next = await RunAsync(clockMoves: true); Now < end; next = await RunAsync(clockMoves: true))
        {
            Node.MoveTo(next < end ? next.Value : end);
        }
    }

    /// <summary>
    /// Simulates a cluster outage until the result is disposed. The application's requests fail with a transient
    /// <see cref="SchedException"/>, its outbox is not relayed, and no job becomes due, although the clock can advance.
    /// Jobs that are already due can still run. Afterwards, overdue jobs start before the outbox is relayed.
    /// </summary>
    /// <returns>An object that ends the outage when it is disposed.</returns>
    /// <exception cref="InvalidOperationException">An outage is in progress.</exception>
    public IAsyncDisposable Disconnect()
    {
        if (Node.IsDown)
        {
            throw new InvalidOperationException("The application is already disconnected. End that outage first.");
        }

        Node.BeginOutage();
        return new Outage(Node);
    }

    /// <summary>
    /// Lists the jobs of a message type, including children and jobs committed to the outbox, by due time. Jobs that
    /// have already run are included, because the worker starts a due job immediately. Cancelled and replaced jobs are
    /// not.
    /// </summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <returns>The jobs and their messages.</returns>
    public async Task<IReadOnlyList<EnqueuedJob<T>>> ListEnqueuedAsync<T>()
    {
        while (await RelayOutboxAsync())
        {
        }

        var messageType = (JsonTypeInfo<T>)Services.GetRequiredService<SchedOptions>().Json.GetTypeInfo(typeof(T));
        var filter = new JobFilter { Type = Services.GetRequiredService<JobKinds>().Of(typeof(T)).Type };
        return await _client.ListAsync(filter)
            .Where(static job => job is { State: not JobState.Cancelled, IsDeleted: false })
            .DistinctBy(static job => job.Id)
            .OrderBy(static job => job.FirstDueAt)
            .ThenBy(static job => job.ChildOf?.Index)
            .ThenBy(static job => job.Id, StringComparer.Ordinal)
            .Select(job => new EnqueuedJob<T>(JsonSerializer.Deserialize(job.Payload.Span, messageType)!, job))
            .ToListAsync();
    }

    /// <summary>Asserts that exactly one job of <see cref="ListEnqueuedAsync"/> matches.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="match">Selects messages. Default: all messages of the type.</param>
    /// <returns>The job, for further assertions, for example on its due time.</returns>
    /// <exception cref="SchedAssertionException">No job matches, or several do.</exception>
    public async Task<EnqueuedJob<T>> AssertEnqueuedAsync<T>(Func<T, bool>? match = null) =>
        (await AssertCountAsync(1, match))[0];

    /// <summary>Asserts that no job of <see cref="ListEnqueuedAsync"/> matches.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="match">Selects messages. Default: all messages of the type.</param>
    /// <returns>A task that completes when the assertion has passed.</returns>
    /// <exception cref="SchedAssertionException">A job matches.</exception>
    public Task AssertNotEnqueuedAsync<T>(Func<T, bool>? match = null) => AssertCountAsync(0, match);

    /// <summary>Asserts that a schedule exists, whether it was declared, put or committed to the outbox.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <returns>The schedule, for further assertions, for example on its state and its next fire times.</returns>
    /// <exception cref="SchedAssertionException">There is no such schedule.</exception>
    public async Task<ScheduleInfo> AssertScheduledAsync(string name)
    {
        var names = await ListScheduleNamesAsync();
        return names.Contains(name)
            ? await _client.Schedules.GetAsync(name)
            : throw new SchedAssertionException(
                $"There is no schedule '{name}'. The schedules are [{string.Join(", ", names.Take(20))}].", []);
    }

    /// <summary>Asserts that a schedule exists, and that it runs a message of this type.</summary>
    /// <typeparam name="T">The message type.</typeparam>
    /// <param name="name">The schedule's name.</param>
    /// <returns>The schedule and its message.</returns>
    /// <exception cref="SchedAssertionException">There is no such schedule, or it runs another type.</exception>
    public async Task<ScheduledJob<T>> AssertScheduledAsync<T>(string name)
    {
        var schedule = await AssertScheduledAsync(name);
        var (job, type) = (schedule.Request.Job, Services.GetRequiredService<JobKinds>().Of(typeof(T)).Type);
        var messageType = (JsonTypeInfo<T>)Services.GetRequiredService<SchedOptions>().Json.GetTypeInfo(typeof(T));
        return job.Type == type
            ? new ScheduledJob<T>(JsonSerializer.Deserialize(job.Payload.Span, messageType)!, schedule)
            : throw new SchedAssertionException($"The schedule '{name}' runs '{job.Type}', not '{type}'.", []);
    }

    /// <summary>Asserts that a schedule does not exist.</summary>
    /// <param name="name">The schedule's name.</param>
    /// <returns>A task that completes when the assertion has passed.</returns>
    /// <exception cref="SchedAssertionException">The schedule exists, even if it is paused.</exception>
    public async Task AssertNotScheduledAsync(string name)
    {
        if ((await ListScheduleNamesAsync()).Contains(name))
        {
            throw new SchedAssertionException($"The schedule '{name}' exists.", []);
        }
    }

    /// <summary>Stops the application and the node.</summary>
    /// <returns>A task that completes when both have stopped.</returns>
    public async ValueTask DisposeAsync()
    {
        await _stop();
        _client.Dispose();
        _relaying.Dispose();
    }

    private static async Task<SchedTest> BeginAsync(
        Func<Task<IServiceProvider>> start, Func<HttpClient> createClient, Func<ValueTask> stop)
    {
        try
        {
            var services = await start();
            if (services.GetService<SchedOptions>() is null)
            {
                throw new InvalidOperationException(
                    "This application does not use Sched. Call builder.AddSched() before builder.Build().");
            }

            var test = new SchedTest(services, createClient, stop);
            foreach (var database in services.GetRequiredService<Outbox>().Databases)
            {
                database.RelayOnDemand = test.RelayOutboxAsync;
            }

            await test.WhenReadyAsync();
            return test;
        }
        catch
        {
            await stop();
            throw;
        }
    }

    // Waits until the worker has connected and the schedules have been created, because application startup does not
    // wait for either.
    private async Task WhenReadyAsync()
    {
        var settings = Services.GetRequiredService<SchedOptions>();
        var jobs = Services.GetRequiredService<JobCatalog>().Entries;
        if (!settings.RunWorker || jobs.Count == 0)
        {
            return;
        }

        var servesQueues = settings.GetServedQueues(Services.GetRequiredService<JobCatalog>()).Length > 0;
        byte[][] schedules =
            [.. jobs.Where(static job => job.Times is not null).Select(job => Encoding.UTF8.GetBytes(job.Kind.Type))];
        try
        {
            await Node.WhenAsync(engine => (engine.Sessions.OpenSessionNumbers.Count > 0 || !servesQueues)
                && engine.Namespaces.TryGetNumber(settings.Namespace, out var space)
                && Array.TrueForAll(schedules, name => engine.Schedules.Find(space, name) is not null));
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException(
                "The application's worker or its schedules are not ready. See the application's log for the cause.",
                e);
        }
    }

    private async Task<DateTimeOffset?> RunAsync(bool clockMoves)
    {
        try
        {
            DateTimeOffset? next;
            int relayedBefore;
            do
            {
                relayedBefore = Volatile.Read(ref _relayedCount);
                next = await Node.WhenIdleAsync(clockMoves);
                await RelayOutboxAsync();
            }
            while (Volatile.Read(ref _relayedCount) != relayedBefore);

            if (FailOnDeadJobs)
            {
                await AssertNoDeadJobsAsync();
                await AssertNoUnrunnableJobsAsync();
                await AssertNoRejectionsAsync();
            }

            return next;
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException(
                $"After {HandlerTimeout.TotalSeconds} s these jobs are still running: {await ListRunningAsync()}. "
                + "A test waits for all handlers to finish. Let them finish, or increase HandlerTimeout.",
                e);
        }
    }

    private async Task<bool> RelayOutboxAsync()
    {
        if (Node.IsDown)
        {
            return false;
        }

        await _relaying.WaitAsync();
        try
        {
            var count = await Services.GetRequiredService<OutboxRelays>().RelayAsync(CancellationToken.None);
            Interlocked.Add(ref _relayedCount, count);
            return count > 0;
        }
        finally
        {
            _relaying.Release();
        }
    }

    private async Task<EnqueuedJob<T>[]> AssertCountAsync<T>(int expected, Func<T, bool>? match)
    {
        var jobs = await ListEnqueuedAsync<T>();
        var matches = jobs.Where(job => match?.Invoke(job.Message) ?? true).ToArray();
        return matches.Length == expected ? matches : throw new SchedAssertionException(
            $"Expected {expected} matching {typeof(T).Name} jobs, but found {matches.Length} among {jobs.Count}.",
            [.. jobs.Select(static job => job.Job)]);
    }

    private async Task<List<string>> ListScheduleNamesAsync()
    {
        while (await RelayOutboxAsync())
        {
        }

        return await _client.Schedules.ListAsync().Select(static schedule => schedule.Name).ToListAsync();
    }

    private async Task AssertNoDeadJobsAsync()
    {
        var failed = await _client
            .ListAsync(new JobFilter { States = [JobState.Dead, JobState.Unknown, JobState.Expired] })
            .Where(job => _reportedFailures.Add((job.Id, job.FencingToken)))
            .ToListAsync();
        if (failed.Count > 0)
        {
            throw new SchedAssertionException("These jobs have failed and will not be retried:", failed);
        }
    }

    private async Task AssertNoUnrunnableJobsAsync()
    {
        // The application's own queues are exempt, because a worker with dedicated slots may still be connecting.
        var (settings, catalog) =
            (Services.GetRequiredService<SchedOptions>(), Services.GetRequiredService<JobCatalog>());
        var served = settings.RunWorker && catalog.Entries.Count > 0 ? settings.GetServedQueues(catalog) : [];
        var jobs = new List<JobInfo>();
        foreach (var id in await Node.TakeReturnedJobIdsAsync())
        {
            var job = await _client.GetAsync(id);
            if (job is { IsFinished: false, History: [{ Outcome: AttemptOutcome.Unsupported }, ..] })
            {
                jobs.Add(job);
            }
        }

        foreach (var queue in await _client.Admin.ListQueuesAsync())
        {
            if (queue is { Ready: > 0, Workers: 0 } && !served.Contains(queue.Name)
                && PingQueue.ScheduleOf(queue.Name) is null)
            {
                var filter = new JobFilter { Queue = queue.Name, States = [JobState.Ready] };
                jobs.AddRange(await _client.ListAsync(filter).ToListAsync());
            }
        }

        if (jobs.FindAll(job => _reportedUnrunnable.Add(job.Id)) is [var first, ..] unrunnable)
        {
            var reason = (await _client.GetAsync(first.Id)).WaitReason;
            throw new SchedAssertionException($"These jobs are due, but nothing can run them. {reason}", unrunnable);
        }
    }

    private async Task AssertNoRejectionsAsync()
    {
        var (count, why) = await Services.GetRequiredService<Outbox>().CountRejectedAsync(CancellationToken.None);
        (var reported, _reportedRejections) = (_reportedRejections, count);
        if (count > reported)
        {
            throw new SchedAssertionException($"The cluster rejected outbox operations ({count} in total): {why}", []);
        }
    }

    private async Task<string> ListRunningAsync()
    {
        var running = new List<string>();
        var filter = new JobFilter { States = [JobState.Leased, JobState.Ready] };
        await foreach (var job in _client.ListAsync(filter))
        {
            running.Add($"{job.Type} '{job.Id}'");
        }

        return string.Join(", ", running);
    }

    private sealed class Outage(TestNode node) : IAsyncDisposable
    {
        private bool _hasEnded;

        public ValueTask DisposeAsync()
        {
            if (!_hasEnded)
            {
                _hasEnded = true;
                node.EndOutage();
            }

            return ValueTask.CompletedTask;
        }
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// An application's handlers and schedules. The source generator builds the catalog that <c>builder.AddSched()</c>
/// uses. Create your own to choose the handlers explicitly.
/// </summary>
public sealed class JobCatalog
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly Dictionary<string, JobEntry> _byType = new(StringComparer.Ordinal);

    internal IReadOnlyCollection<JobEntry> Entries => [.. _byType.Values.Distinct()];

    /// <summary>Registers the handler for a message type.</summary>
    /// <typeparam name="TJob">The handler. Dependency injection creates it for each attempt.</typeparam>
    /// <typeparam name="TMessage">The message type.</typeparam>
    /// <returns>This catalog, for chaining.</returns>
    /// <exception cref="ArgumentException">The message's job type already has a handler.</exception>
    /// <exception cref="InvalidOperationException">A <c>[Job]</c> or <c>[Cron]</c> would have no effect.</exception>
    public JobCatalog Add<[DynamicallyAccessedMembers(Constructors)] TJob, TMessage>()
        where TJob : class, IJob<TMessage>
    {
        UnreadAttributes.CheckHandler(typeof(TJob), typeof(TMessage));
        return Add(new JobEntry
        {
            Kind = JobKind.Of(typeof(TMessage)),
            Message = typeof(TMessage),
            Handler = typeof(TJob),
            Service = ServiceDescriptor.Scoped<TJob, TJob>(),
            RunAsync = static (services, json, job, cancellationToken) =>
                services.GetRequiredService<TJob>()
                    .RunAsync(PayloadSerializer.Read<TMessage>(job, json), job, cancellationToken),
        });
    }

    /// <summary>Registers the handler for a message type that has a result.</summary>
    /// <typeparam name="TJob">The handler. Dependency injection creates it for each attempt.</typeparam>
    /// <typeparam name="TMessage">The message type.</typeparam>
    /// <typeparam name="TResult">The result type.</typeparam>
    /// <returns>This catalog, for chaining.</returns>
    /// <exception cref="ArgumentException">The message's job type already has a handler.</exception>
    /// <exception cref="InvalidOperationException">A <c>[Job]</c> or <c>[Cron]</c> would have no effect.</exception>
    public JobCatalog Add<[DynamicallyAccessedMembers(Constructors)] TJob, TMessage, TResult>()
        where TJob : class, IJob<TMessage, TResult>
        where TMessage : IReturns<TResult>
    {
        UnreadAttributes.CheckHandler(typeof(TJob), typeof(TMessage));
        return Add(new JobEntry
        {
            Kind = JobKind.Of(typeof(TMessage)),
            Message = typeof(TMessage),
            Handler = typeof(TJob),
            Service = ServiceDescriptor.Scoped<TJob, TJob>(),
            HasResult = true,
            RunAsync = RunAsync,
        });

        static async Task<byte[]> RunAsync(
            IServiceProvider services, JsonSerializerOptions json, JobContext job, CancellationToken cancellationToken)
        {
            // Look the type up first, so that a result type that no JSON context lists fails before the work is done.
            var type = json.GetTypeInfo(typeof(TResult));
            var result = await services.GetRequiredService<TJob>()
                .RunAsync(PayloadSerializer.Read<TMessage>(job, json), job, cancellationToken);
            return PayloadSerializer.WriteResult(result, type);
        }
    }

    /// <summary>Registers a handler for jobs without a message.</summary>
    /// <typeparam name="TJob">The handler. Dependency injection creates it for each attempt.</typeparam>
    /// <param name="times">
    /// The job's schedule. Default: the handler's <see cref="CronAttribute"/> or <see cref="FixedDelayAttribute"/>, or
    /// no schedule.
    /// </param>
    /// <param name="lateAfter">
    /// An alert fires if a run has not succeeded this long after its scheduled time, 1 s to 1 year. Default: as for
    /// <see cref="SchedulePolicy.LateAfter"/>.
    /// </param>
    /// <returns>This catalog, for chaining.</returns>
    /// <exception cref="ArgumentException">
    /// The job type already has a handler, the handler has both <paramref name="times"/> and a
    /// schedule attribute, or <paramref name="lateAfter"/> is given without <paramref name="times"/>.
    /// </exception>
    /// <exception cref="InvalidOperationException">A <c>[Job]</c> or <c>[Cron]</c> would have no effect.</exception>
    public JobCatalog Add<[DynamicallyAccessedMembers(Constructors)] TJob>(
        ScheduleTimes? times = null, TimeSpan? lateAfter = null)
        where TJob : class, IJob
    {
        UnreadAttributes.CheckHandler(typeof(TJob), typeof(TJob));
        var declared = AttributeSchedule.Of(typeof(TJob));
        if (times is not null && declared is not null)
        {
            throw new ArgumentException(
                $"{typeof(TJob)} has a [Cron] or [FixedDelay] attribute, which 'times' would override. Remove one.",
                nameof(times));
        }

        if (times is null && lateAfter is not null)
        {
            throw new ArgumentException(
                "It has no effect without 'times'. Pass both, or set LateAfter in the attribute.", nameof(lateAfter));
        }

        return Add(new JobEntry
        {
            Kind = JobKind.Of(typeof(TJob)),
            Handler = typeof(TJob),
            Service = ServiceDescriptor.Scoped<TJob, TJob>(),
            Times = times ?? declared?.Times,
            LateAfter = lateAfter ?? declared?.LateAfter,
            RunAsync = static (services, _, job, cancellationToken) =>
                services.GetRequiredService<TJob>().RunAsync(job, cancellationToken),
        });
    }

    internal bool Handles(string type) => _byType.ContainsKey(type);

    /// <summary>
    /// Returns the distinct queues of all handlers, using the given default queue for handlers that specify none.
    /// </summary>
    internal IEnumerable<string> QueuesWith(string own) =>
        Entries.Select(entry => entry.Kind.Queue ?? own).DefaultIfEmpty(own).Distinct();

    /// <summary>Returns a catalog with additional handlers.</summary>
    internal JobCatalog With(IEnumerable<JobEntry> entries) =>
        Entries.Concat(entries).Aggregate(new JobCatalog(), static (catalog, entry) => catalog.Add(entry));

    private JobCatalog Add(JobEntry entry)
    {
        foreach (var type in entry.Kind.Types)
        {
            if (!_byType.TryAdd(type, entry))
            {
                var other = _byType[type];
                throw new ArgumentException(other.Message != entry.Message
                    ? JobKinds.DescribeConflict(type, other.Owner, entry.Owner)
                    : $"Jobs of type '{type}' have two handlers: {other.Handler} and "
                        + $"{entry.Handler}. Remove one, or give its message another name: [Job(\"NAME\")].");
            }
        }

        return this;
    }
}

/// <summary>A handler, and how to call it.</summary>
internal sealed class JobEntry
{
    public required JobKind Kind { get; init; }

    public required Type Handler { get; init; }

    /// <summary>The message type; null for a method call, and for a job without a message.</summary>
    public Type? Message { get; init; }

    /// <summary>
    /// The class that determines the job type: the message class, or the handler class if there is no message.
    /// </summary>
    public Type Owner => Message ?? Handler;

    /// <summary>The handler's service registration; null if the application registers it.</summary>
    public ServiceDescriptor? Service { get; init; }

    /// <summary>Resolves the handler from a scope and runs it.</summary>
    public required Func<IServiceProvider, JsonSerializerOptions, JobContext, CancellationToken, Task> RunAsync
    {
        get;
        init;
    }

    /// <summary>Whether the task from <see cref="RunAsync"/> has the serialized result as its value.</summary>
    public bool HasResult { get; init; }

    public ScheduleTimes? Times { get; init; }

    public TimeSpan? LateAfter { get; init; }
}

using System.Linq.Expressions;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Converts messages to jobs and schedules. Every entry point uses it, so that the <c>OnSubmit</c> hooks and
/// method-call jobs work the same everywhere.
/// </summary>
internal sealed class JobFactory(SchedOptions settings, JobKinds kinds, IServiceProvider services)
{
    private const int MaxKeyChars = 128;

    public JobRequest For(Type type, object? message, Func<JobRequest, JobRequest>? change = null)
    {
        var job = NewJob(type, message);

        // OnSubmit callbacks skip follow-up jobs, so that they cannot override headers inherited from the parent job.
        return JobChainExtensions.With(NewJob, () => settings.Change(message, change?.Invoke(job) ?? job, services));
    }

    public JobRequest ForStart<TResult>(IReturns<TResult> message, string? id, Func<JobRequest, JobRequest>? change)
    {
        ArgumentNullException.ThrowIfNull(message);
        return For(DeclaredTypeOf(message), message, job => Apply(change, job with { Id = id }));
    }

    public JobRequest ForSet<T>(
        string key, T message, TimeSpan? after, DateTimeOffset? at, Func<JobRequest, JobRequest>? change)
    {
        CheckKey(key);
        var job = For(typeof(T), message, plain => Apply(change, plain with { Delay = after, Due = at }));
        return job.Unique is null
            ? job with { Unique = new UniqueKey { Key = key, OnConflict = UniqueConflict.Latest } }
            : throw new ArgumentException(
                $"The job for the key '{key}' also has the unique key '{job.Unique.Key}'. Remove Unique from the job.",
                nameof(change));
    }

    public ScheduleRequest ForSchedule<T>(
        string name, ScheduleTimes times, T message, Func<ScheduleRequest, ScheduleRequest>? change)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(times);
        var schedule = new ScheduleRequest { Name = name, Times = times, Job = NewJob(typeof(T), message) };

        // As for a job, the hooks see the result of the caller's change.
        var job = For(typeof(T), message, _ => (schedule = Apply(change, schedule)).Job);
        return schedule with { Job = job };
    }

    /// <summary>Checks the key locally, because the outbox has no caller left when the cluster rejects it.</summary>
    public static void CheckKey(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        if (key.EnumerateRunes().Count() is var length and > MaxKeyChars)
        {
            throw new ArgumentException(
                $"The key '{key}' has {length} characters; the maximum is {MaxKeyChars}. Shorten it.", nameof(key));
        }
    }

    private static T Apply<T>(Func<T, T>? change, T value)
        where T : class => change?.Invoke(value) ?? value;

    // The caller's static type is lost, so use the class that declares the result. It may be a polymorphic base class.
    private static Type DeclaredTypeOf<TResult>(IReturns<TResult> message)
    {
        var type = message.GetType();
        while (type.BaseType is { } parent && parent.IsAssignableTo(typeof(IReturns<TResult>)))
        {
            type = parent;
        }

        return type;
    }

    private JobRequest NewJob(Type type, object? message)
    {
        // Use the runtime type unless the declared type has [JsonPolymorphic]. Serializing as a base class would drop
        // the derived properties.
        if (message is not (null or LambdaExpression)
            && !(settings.Json.TryGetTypeInfo(type, out var info) && info.PolymorphismOptions is not null))
        {
            type = message.GetType();
        }
        else if (message is not (null or LambdaExpression) && message.GetType() != type)
        {
            kinds.CheckDerived(message.GetType(), type);
        }

        var (kind, payload, headers) = message is LambdaExpression call
            ? settings.Calls.Write(call, settings.Json)
            : (kinds.Of(type), PayloadSerializer.Write(type, message, settings.Json), null);
        return kind.NewJob(settings.Queue) with
        {
            ContentType = PayloadSerializer.ContentType,
            Payload = payload,
            Headers = headers,
        };
    }
}

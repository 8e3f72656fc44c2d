using System.Linq.Expressions;
using System.Text.Json;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Converts messages to jobs and schedules. Every entry point uses it, so that the <c>OnSubmit</c> hooks and
/// method-call jobs work the same everywhere.
/// </summary>
internal sealed class JobFactory(SchedOptions settings, JobKinds kinds, IServiceProvider services)
{
    private static readonly int MaxUniqueKeyChars = FieldRanges.UniqueKey.KeyLength.Max;

    public JsonSerializerOptions Json => settings.Json;

    public JobRequest For(Type type, object? message, JobOptions? options = null) =>
        RunHooks(message, Apply(options, NewJob(type, message, settings.Queue)));

    /// <summary>Skips the default queue and the hooks, which would override what the child inherits.</summary>
    public JobRequest ForChild(Type type, object? message, JobOptions? options) =>
        Apply(options, NewJob(type, message, defaultQueue: ""));

    public JobRequest ForResult<TResult>(IReturns<TResult> message, JobOptions? options)
    {
        ArgumentNullException.ThrowIfNull(message);
        return For(DeclaredTypeOf(message), message, options);
    }

    public JobRequest ForSet<T>(string uniqueKey, T message, JobOptions? options)
    {
        CheckUniqueKey(uniqueKey);
        var job = For(typeof(T), message, options);
        return job.Unique is null
            ? job with { Unique = new UniqueKey { Key = uniqueKey, OnConflict = UniqueConflict.Latest } }
            : throw new ArgumentException(
                $"The job has two unique keys, '{uniqueKey}' and '{job.Unique.Key}'. Remove the second.",
                nameof(options));
    }

    public ScheduleRequest ForSchedule<T>(string name, ScheduleTimes times, T message, ScheduleOptions? options)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(times);
        options ??= new ScheduleOptions();
        return options.ToRequest(name, times, For(typeof(T), message, options.ToJobOptions()));
    }

    public JobRequest? ForBatchFollowUp(object? message) => message is null ? null : For(message.GetType(), message);

    /// <summary>Checks locally, because the outbox has no caller left when the cluster rejects a unique key.</summary>
    public static void CheckUniqueKey(string uniqueKey)
    {
        ArgumentException.ThrowIfNullOrEmpty(uniqueKey);
        if (uniqueKey.EnumerateRunes().Count() is var length && length > MaxUniqueKeyChars)
        {
            throw new ArgumentException(
                $"The unique key '{uniqueKey}' has {length} characters; the maximum is {MaxUniqueKeyChars}. "
                + "Shorten it.",
                nameof(uniqueKey));
        }
    }

    /// <summary>The class that declares a message's result. It may be a polymorphic base class.</summary>
    public static Type DeclaredTypeOf<TResult>(IReturns<TResult> message)
    {
        var type = message.GetType();
        while (type.BaseType is { } parent && parent.IsAssignableTo(typeof(IReturns<TResult>)))
        {
            type = parent;
        }

        return type;
    }

    // Follow-ups skip the hooks, which would override the headers that they inherit from their predecessor.
    private JobRequest Apply(JobOptions? options, JobRequest job) =>
        options?.ApplyTo(job, next => NewJob(next.GetType(), next, settings.Queue)) ?? job;

    // A job from JobFor has already been through the hooks.
    private JobRequest RunHooks(object? message, JobRequest job) =>
        message is JobRequest ? job : settings.Change(message, job, services);

    private JobRequest NewJob(Type type, object? message, string defaultQueue)
    {
        if (message is JobRequest job)
        {
            return job;
        }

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
        return kind.NewJob(defaultQueue) with
        {
            ContentType = PayloadSerializer.ContentType,
            Payload = payload,
            Headers = headers,
        };
    }
}

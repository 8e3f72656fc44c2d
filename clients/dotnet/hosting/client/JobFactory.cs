using System.Linq.Expressions;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Converts messages to jobs and schedules. Every entry point uses it, so that the <c>OnSubmit</c> hooks and
/// method-call jobs work the same everywhere.
/// </summary>
internal sealed class JobFactory(SchedOptions settings, JobKinds kinds, IServiceProvider services)
{
    private static readonly int MaxUniqueKeyChars = FieldRanges.UniqueKey.KeyLength.Max;

    public JobRequest For(Type type, object? message, JobOptions? options = null)
    {
        var job = NewJob(type, message);

        // OnSubmit callbacks skip follow-up jobs, so that they cannot override headers inherited from the parent job.
        return RunHooks(message, options?.ApplyTo(job, next => NewJob(next.GetType(), next)) ?? job);
    }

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

    // A job from JobFor has already been through the hooks.
    private JobRequest RunHooks(object? message, JobRequest job) =>
        message is JobRequest ? job : settings.Change(message, job, services);

    private JobRequest NewJob(Type type, object? message)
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
        return kind.NewJob(settings.Queue) with
        {
            ContentType = PayloadSerializer.ContentType,
            Payload = payload,
            Headers = headers,
        };
    }
}

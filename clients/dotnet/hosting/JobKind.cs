using System.Reflection;
using System.Text.RegularExpressions;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// The job type and queue for a message type. The sender and the handler both derive them from the message type, so
/// they always agree.
/// </summary>
/// <param name="Type">The job type.</param>
/// <param name="Was">The previous job type; null if there is none.</param>
/// <param name="Queue">The queue; null for the application's default queue.</param>
internal sealed partial record JobKind(string Type, string? Was, string? Queue)
{
    private RetryPolicy? Retry { get; init; }

    private TimeSpan? RunTimeout { get; init; }

    /// <summary>Reads the message's <see cref="JobAttribute"/>.</summary>
    public static JobKind Of(Type message)
    {
        if (typeof(Delegate).IsAssignableFrom(message))
        {
            throw new NotSupportedException(
                "A lambda cannot be a message, because the job may run in another process. Enqueue an object with the "
                + "job's data, such as new OrderPlaced(7), and handle it in an IJob<OrderPlaced>. Or name the service "
                + "that the job calls: jobs.EnqueueAsync<IMailer>(mailer => mailer.SendAsync(7)).");
        }

        if (message.IsGenericType)
        {
            throw new NotSupportedException(
                $"{message} cannot be a message: a generic type has no stable name. Derive a class from it.");
        }

        UnreadAttributes.CheckMessage(message);
        return Of(message, NameOf(message));
    }

    /// <summary>
    /// Reads the <see cref="JobAttribute"/> of a message class, or of the target method of a method-call job.
    /// </summary>
    public static JobKind Of(MemberInfo member, string name)
    {
        var said = member.GetCustomAttribute<JobAttribute>();
        var delays = said?.RetryDelays?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
        var retry = new RetryPolicy { Delays = Array.ConvertAll(delays, pause => SpanOf(pause, member)) };
        return new JobKind(said?.Type ?? name, said?.FormerName, said?.Queue)
        {
            Retry = said?.ExplicitMaxAttempts switch
            {
                null => said?.RetryDelays is null ? null : retry,
                < 1 => throw new ArgumentException($"[Job] on {member.Name} has MaxAttempts = {said.MaxAttempts}. "
                    + "The first attempt counts, so the minimum is 1. For no retries, use MaxAttempts = 1."),
                { } attempts => retry with { MaxAttempts = attempts },
            },
            RunTimeout = said?.RunTimeout is { } timeout ? SpanOf(timeout, member) : null,
        };
    }

    /// <summary>A job of this kind, without a payload.</summary>
    /// <param name="own">The application's default queue.</param>
    public JobRequest NewJob(string own) => new()
    {
        Type = Type,
        Queue = Queue ?? own,
        Retry = Retry,
        RunTimeout = RunTimeout,
    };

    /// <summary>All job types that the handler accepts.</summary>
    public IEnumerable<string> Types => Was is null ? [Type] : [Type, Was];

    private static TimeSpan SpanOf(string text, MemberInfo member) => DurationFormat.TryParse(text, out var span)
        ? span
        : throw new ArgumentException(
            $"[Job] on {member.Name} has an invalid duration '{text}'. Use {DurationFormat.Forms}.");

    // Converts the class name to kebab case, the convention for job types.
#pragma warning disable CA1308 // The name is for display and never compared with upper-case text.
    private static string NameOf(Type message) => WordStart().Replace(message.Name, "-").ToLowerInvariant();
#pragma warning restore CA1308

    [GeneratedRegex("(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")]
    private static partial Regex WordStart();
}

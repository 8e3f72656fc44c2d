using Sched.Sdk;

namespace Sched.Testing;

/// <summary>A schedule that the application has put.</summary>
/// <typeparam name="T">The message type.</typeparam>
/// <param name="Message">The message of every run, as its handler would receive it.</param>
/// <param name="Schedule">The schedule's definition, state and next fire times.</param>
public sealed record ScheduledJob<T>(T Message, ScheduleInfo Schedule);

using Microsoft.CodeAnalysis;

namespace Sched.Hosting.Generator;

/// <summary>Compiler diagnostics for handlers.</summary>
internal static class Diagnostics
{
    public static readonly DiagnosticDescriptor TwoHandlers = New(
        "SCHED001", "A message has two handlers", "'{0}' and '{1}' both handle '{2}'. Remove one of them.");

    public static readonly DiagnosticDescriptor WrongSchedule = New(
        "SCHED002", "Invalid schedule", "The schedule of '{0}' is not valid. {1}");

    public static readonly DiagnosticDescriptor ScheduleWithMessage = New(
        "SCHED003",
        "A schedule has no message",
        "'{0}' has a schedule, but a schedule supplies no message. Implement IJob instead of IJob<T>.");

    public static readonly DiagnosticDescriptor HiddenHandler = New(
        "SCHED004",
        "A handler cannot be called",
        "'{0}' is a handler, but it is not accessible. Make it internal or public.");

    public static readonly DiagnosticDescriptor UnreadAttribute = New(
        "SCHED005", "An attribute has no effect", "[{0}] on '{1}' has no effect. {2}");

    public static readonly DiagnosticDescriptor CaughtInterruption = New(
        "SCHED006",
        "A catch block runs for a healthy job",
        "'{0}' throws OperationCanceledException when the job is suspended or its worker stops, so this block would "
        + "run although nothing has failed. Catch a specific exception, or add 'when (error is not "
        + "OperationCanceledException)'.");

    public static readonly DiagnosticDescriptor UnawaitedWait = New(
        "SCHED007",
        "A sleep or a wait is not awaited",
        "Await '{0}' directly. It ends the handler, so nothing can run beside it. To limit a wait, pass its timeout.");

    private static DiagnosticDescriptor New(string id, string title, string message) =>
        new(id, title, message, "Sched", DiagnosticSeverity.Error, isEnabledByDefault: true);
}

using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Cli.Queues;

/// <summary><c>namespace list|put|delete</c>.</summary>
internal static class NamespaceCommands
{
    // Used instead of bool for --create-queues. With a bool option, the parser would silently treat any value other
    // than "true" or "false" as the next argument.
    private enum PromptResponse
    {
        Yes,
        No,
    }

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var name = new Argument<string>("name") { Description = "The namespace's name." };
        var createQueues = CheckedOption.Choice<PromptResponse?>(
            "--create-queues",
            "true|false",
            "Whether queues are created automatically on submit. Default: true for a new namespace.",
            ("true", PromptResponse.Yes),
            ("false", PromptResponse.No));
        var scheduleInterval = CheckedOption.Span(
            "--min-schedule-interval",
            "Minimum interval between runs of a schedule. Default: 1s for a new namespace.",
            FieldRanges.PutNamespaceRequest.MinScheduleInterval);
        var limits = new NamespaceLimitOptions();
        var put = new Command("put", "Creates or updates a namespace. Omitted settings keep their values.")
        {
            name, createQueues, scheduleInterval,
        };
        put.AddOptions(limits.All);
        put.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var wanted = parsed.GetValue(name)!;
            var request = new PutNamespaceRequest
            {
                Name = wanted,
                MinScheduleInterval = parsed.GetValue(scheduleInterval)?.ToDuration(),
                Limits = limits.Read(parsed),
            };
            if (parsed.GetValue(createQueues) is { } response)
            {
                request.CreateQueues = response == PromptResponse.Yes;
            }

            var put = await context.CallAsync(context.Queues.PutNamespaceAsync(request, cancellationToken: stop));
            PutResultPrinter.Print(context.Printer, wanted, put.Revision);
        });
        return new Command("namespace", "Lists, creates, updates and deletes namespaces.")
        {
            NewList(globals, environment), put, DeleteCommand.NewForNamespace(globals, environment),
        };
    }

    private static Command NewList(GlobalOptions globals, CliEnvironment environment)
    {
        var command = new Command("list", "Lists namespaces with their usage and limits.");
        command.SetAction(globals, environment, async (context, _, stop) =>
            NamespaceOutput.Print(context.Printer, await context.ListNamespacesAsync(stop)));
        return command;
    }
}

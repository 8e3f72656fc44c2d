using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Cli.Queues;
using Sched.V1;

namespace Sched.Cli.Keys;

/// <summary><c>key list|get|set|unset|pause|resume|erase</c>.</summary>
internal sealed class KeyCommands(GlobalOptions globals, CliEnvironment environment)
{
    private delegate Task KeyAction(CommandContext context, string queue, string key, CancellationToken stop);

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var keys = new KeyCommands(globals, environment);
        return new Command("key", "Overrides the limits of one fairness key, such as a tenant, pauses it or erases it.")
        {
            keys.NewList(), keys.NewGet(), keys.NewSet(), keys.NewUnset(), keys.NewPause(), keys.NewResume(),
            EraseKeyCommand.New(globals, environment),
        };
    }

    private Command NewList()
    {
        var queue = NewQueue();
        var command = new Command("list", "Lists a queue's keys that have an override or a pause.") { queue };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
            KeyOutput.Print(context.Printer, await context.ListAsync(
                new ListKeysRequest
                {
                    Namespace = context.RequestedNamespace,
                    Queue = parsed.GetValue(queue)!,
                    PageSize = FieldRanges.ListKeysRequest.PageSize.Max,
                },
                request => context.Queues.ListKeysAsync(request, cancellationToken: stop),
                static page => page.Keys,
                stop)));
        return command;
    }

    private Command NewGet() => NewForKey(
        new Command("get", "Shows a key's effective limits, override and pauses."),
        static async (context, queue, key, stop) =>
        {
            var request = new GetKeyRequest { Namespace = context.RequestedNamespace, Queue = queue, Key = key };
            var settings = await context.CallAsync(context.Queues.GetKeyAsync(request, cancellationToken: stop));
            KeyOutput.Describe(context.Printer, settings);
        });

    private Command NewSet()
    {
        var concurrency = CheckedOption.Number(
            "--max-concurrency",
            "N",
            "Maximum number of the key's jobs running concurrently. Default: the queue's --key-max-concurrency.",
            FieldRanges.KeyLimits.MaxConcurrency);
        var rate = CheckedOption.Rate("--rate", "The key's rate limit. Default: the queue's --key-rate.");
        var burst = CheckedOption.Burst();
        var weight = CheckedOption.Number(
            "--weight", "N",
            $"The key's share of starts relative to other keys, {FieldRanges.KeyLimits.Weight}. Default: 1.",
            FieldRanges.KeyLimits.Weight);
        var unset = CheckedOption.Choices<Action<KeyLimits>>(
            "--unset", "SETTING", "Return one setting to its default. Can be repeated.",
            ("max-concurrency", static limits => limits.MaxConcurrency = 0),
            ("rate", static limits => limits.Rate = null),
            ("weight", static limits => limits.Weight = 0));
        return NewForKey(
            new Command("set", "Gives a key its own limits and weight. Settings that you omit stay as they are.")
            {
                concurrency, rate, burst, weight, unset,
            },
            async (context, queue, key, stop) =>
            {
                var limits = new KeyLimits
                {
                    MaxConcurrency = context.Parsed.GetValue(concurrency) ?? 0,
                    Rate = CheckedOption.ReadRate(context.Parsed, rate, burst) is { } limit
                        ? new Rate { Count = limit.Count, Period = limit.Period.ToDuration(), Burst = limit.Burst }
                        : null,
                    Weight = context.Parsed.GetValue(weight) ?? 0,
                };
                var resets = context.Parsed.GetValue(unset) ?? [];
                if (IsEmpty(limits) && resets.Length == 0)
                {
                    throw new UsageException(
                        "Specify --max-concurrency, --rate or --weight. To remove an override, use 'key unset'.");
                }

                var merged = await ReadOverrideAsync(context, queue, key, stop);
                Array.ForEach(resets, reset => reset(merged));
                merged.Rate = limits.Rate is null ? merged.Rate : null; // A new rate also replaces the burst.
                merged.MergeFrom(limits);
                await (IsEmpty(merged)
                    ? RemoveOverrideAsync(context, queue, key, stop)
                    : ChangeAsync(context, context.Queues.PutKeyOverrideAsync(
                        new() { Namespace = context.RequestedNamespace, Queue = queue, Key = key, Limits = merged },
                        cancellationToken: stop)));
            });
    }

    private static bool IsEmpty(KeyLimits limits) => limits is { MaxConcurrency: 0, Rate: null, Weight: 0 };

    private static async Task<KeyLimits> ReadOverrideAsync(
        CommandContext context, string queue, string key, CancellationToken stop)
    {
        var request = new GetKeyRequest { Namespace = context.RequestedNamespace, Queue = queue, Key = key };
        try
        {
            return (await context.CallAsync(context.Queues.GetKeyAsync(request, cancellationToken: stop))).Override
                ?? new KeyLimits();
        }
        catch (Sdk.SchedException error) when (error.Reason == Sdk.ErrorReasons.QueueNotFound)
        {
            return new KeyLimits(); // The put creates the queue.
        }
    }

    private static Task RemoveOverrideAsync(CommandContext context, string queue, string key, CancellationToken stop) =>
        ChangeAsync(context, context.Queues.DeleteKeyOverrideAsync(
            new DeleteKeyOverrideRequest { Namespace = context.RequestedNamespace, Queue = queue, Key = key },
            cancellationToken: stop));

    private Command NewUnset() => NewForKey(
        new Command("unset", "Removes a key's override, so that the queue's per-key limits apply."),
        RemoveOverrideAsync);

    private Command NewPause()
    {
        var options = new PauseOptions();
        var command = new Command("pause", "Pauses a key. It still accepts jobs, and keeps their order.");
        command.AddOptions(options.All);
        return NewForKey(command, (context, queue, key, stop) => ChangeAsync(
            context, context.Queues.PauseKeyAsync(options.ReadForKey(context, queue, key), cancellationToken: stop)));
    }

    private Command NewResume()
    {
        var source = PauseOptions.NewResumeSource();
        return NewForKey(
            new Command("resume", "Ends one pause of a key, and lists the pauses that remain.") { source },
            async (context, queue, key, stop) =>
            {
                var request = new ResumeKeyRequest
                {
                    Namespace = context.RequestedNamespace,
                    Queue = queue,
                    Key = key,
                    Source = context.Parsed.GetValue(source) ?? PauseSource.Operator,
                };
                var now = await ChangeAsync(context, context.Queues.ResumeKeyAsync(request, cancellationToken: stop));
                PauseText.PrintRemaining(context, queue, now.Pauses);
            });
    }

    private Command NewForKey(Command command, KeyAction action)
    {
        var (queue, key) = (NewQueue(), new Argument<string>("key") { Description = "The fairness key." });
        command.Arguments.Add(queue);
        command.Arguments.Add(key);
        command.SetAction(globals, environment, (context, parsed, stop) =>
            action(context, parsed.GetValue(queue)!, parsed.GetValue(key)!, stop));
        return command;
    }

    private static Argument<string> NewQueue() => new("queue") { Description = "The queue's name." };

    // Prints and returns the key's settings after the change.
    private static async Task<KeySettings> ChangeAsync(
        CommandContext context, AsyncUnaryCall<ChangeKeyResponse> call)
    {
        var settings = (await context.CallAsync(call)).Settings ?? new KeySettings();
        KeyOutput.Describe(context.Printer, settings);
        return settings;
    }
}

using System.CommandLine;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary><c>job requeue|cancel|delete|move</c>, by ID or filter, and <c>job reschedule</c> by ID.</summary>
internal static class ChangeCommands
{
    private const string DeleteCancelsDescendants = "The descendants of waiting and failed jobs are cancelled.";
    private const string RequeuesChildren = "A parent that died of its children also requeues the dead children.";

    private static readonly JobState[] Changeable = [.. JobStates.Waiting, JobState.Dead, JobState.Unknown];

    public static Command NewRequeue(GlobalOptions globals, CliEnvironment environment)
    {
        var over = CheckedOption.Span(
            "--spread-over", "With filters: spread the jobs evenly over this time. Default: all run immediately.");
        var allowDuplicateRun = NewAcceptDoubleRun();
        var startOver = new Option<bool>("--start-over")
        {
            Description =
                "Discard the jobs' saved state and cancel their descendants. All steps and children run again.",
        };
        var command = new Command("requeue", $"Runs failed jobs again, with a new set of attempts. {RequeuesChildren}")
        {
            over, allowDuplicateRun, startOver,
        };
        return New(command, globals, environment, parsed =>
        {
            var (span, accepts) = (parsed.GetValue(over), parsed.GetValue(allowDuplicateRun));
            var startsOver = parsed.GetValue(startOver);
            JobState[] states = [.. JobStates.Waiting, JobState.Dead, .. accepts ? [JobState.Unknown] : (JobState[])[]];
            return new JobChange
            {
                ById = async (client, ids, stop) => span is null
                    ? (await client.RequeueManyAsync(ids, accepts, startsOver, stop)).Select(IdResult.Of)
                    : throw new UsageException(
                        "--spread-over requires a filter, such as --failed. It cannot be used with job IDs."),
                ByFilter = (changes, filter, id, stop) =>
                    changes.RequeueAsync(filter, span, accepts, startsOver, id, stop),
                Sentence = jobs => BulkText.Sentence(BulkOperationKind.Requeue, jobs, "", span)
                    + (startsOver ? ", without their saved state" : ""),
                Narrow = static filter => filter with { Failed = true },
                Changeable = states,
                FamilyHint = startsOver ? "Their descendants are cancelled, and new children run." : RequeuesChildren,
                ScheduleHint = "They may run concurrently, and the schedule may skip occurrences in the meantime.",
                UnknownHint = "UNKNOWN jobs may have already run; --allow-duplicate-run runs them again.",
            };
        });
    }

    public static Command NewCancel(GlobalOptions globals, CliEnvironment environment)
    {
        var force = new Option<bool>("--force")
        {
            Description =
                "Cancel running jobs immediately and ignore their results. Without this option the worker is asked to "
                + "stop them, and they may still succeed.",
        };
        var unique = new Option<string?>("--unique-key")
        {
            Description = "Cancel the jobs of this unique key. Succeeds if it has none.",
            HelpName = "UNIQUE-KEY",
        };
        var command = new Command(
            "cancel",
            "Cancels jobs and their descendants. A filter matches unfinished jobs unless it specifies states.")
        {
            force, unique,
        };
        JobChange Read(ParseResult parsed) => new()
        {
            ById = async (client, ids, stop) =>
                (await client.CancelManyAsync(ids, parsed.GetValue(force), stop)).Select(IdResult.Of),
            ByFilter = (changes, filter, id, stop) => changes.CancelAsync(filter, parsed.GetValue(force), id, stop),
            Sentence = static jobs => BulkText.Sentence(BulkOperationKind.Cancel, jobs, "", null),
            Narrow = static filter => Unless(filter, JobStates.Live),
            Changeable = [.. Changeable, JobState.Leased],
            IsDestructive = true,
            FamilyHint = "Their descendants are cancelled too.",
        };
        var byIdOrFilter = AddSelection(command, globals, environment, Read);
        command.SetAction(globals, environment, (context, parsed, stop) => parsed.GetValue(unique) is null
            ? byIdOrFilter(context, parsed, stop)
            : CancelByUniqueKeyAsync(context, command, unique, stop));
        return command;
    }

    public static Command NewDelete(GlobalOptions globals, CliEnvironment environment) => New(
        new Command(
            "delete",
            $"Deletes jobs with their payload, error and result. Waiting jobs do not run. {DeleteCancelsDescendants}"),
        globals,
        environment,
        static _ => new JobChange
        {
            ById = static async (client, ids, stop) => (await client.DeleteManyAsync(ids, stop))
                .Select(static result => IdResult.Of(result) with { Words = "deleted" }),
            ByFilter = static (changes, filter, id, stop) => changes.DeleteAsync(filter, id, stop),
            Sentence = static jobs => BulkText.Sentence(BulkOperationKind.Delete, jobs, "", null),
            Changeable = [.. JobStates.Waiting, .. JobStates.Ended],
            IsDestructive = true,
            FamilyHint = DeleteCancelsDescendants,

            // With --failed, exclude EXPIRED jobs, which the cluster does not count as failed.
            Narrow = static filter => filter is { Failed: true, States.Count: 0 }
                ? filter with { States = Changeable }
                : filter,
        });

    public static Command NewMove(GlobalOptions globals, CliEnvironment environment)
    {
        var to = new Option<string?>("--to") { Description = "The new queue.", HelpName = "QUEUE" };
        var force = new Option<bool>("--force")
        {
            Description = "Also move jobs that have a key out of an ordered queue. They lose their order.",
        };
        var command = new Command("move", "Moves waiting jobs to another queue.") { to, force };
        return New(command, globals, environment, parsed =>
        {
            var queue = parsed.GetValue(to)
                ?? throw new UsageException("--to is missing: specify the target queue. --queue only filters jobs.");
            return new JobChange
            {
                ById = async (client, ids, stop) =>
                    (await client.MoveManyAsync(ids, queue, parsed.GetValue(force), stop)).Select(IdResult.Of),
                ByFilter = (changes, filter, id, stop) =>
                    changes.MoveAsync(filter, queue, parsed.GetValue(force), id, stop),
                Sentence = jobs => BulkText.Sentence(BulkOperationKind.Move, jobs, queue, null),
                Narrow = static filter => Unless(filter, JobStates.Waiting),
                Changeable = JobStates.Waiting,
            };
        });
    }

    public static Command NewReschedule(GlobalOptions globals, CliEnvironment environment)
    {
        var when = new Option<string?>("--due", "-d")
        {
            Description = $"The new due time: {TimeText.Forms}.",
            HelpName = "TIME",
        };
        var (ids, dryRun) = (NewIds(ArgumentArity.OneOrMore), DryRun.NewOption());
        var allowDuplicateRun = NewAcceptDoubleRun();
        var command = new Command("reschedule", "Changes the due time of jobs. Dead jobs run again at that time.")
        {
            ids, when, allowDuplicateRun, dryRun,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var (named, accepts) = (parsed.GetValue(ids)!, parsed.GetValue(allowDuplicateRun));
            if (parsed.GetValue(dryRun))
            {
                return await DryRun.ShowJobsAsync(context, named, stop);
            }

            var text = parsed.GetValue(when)
                ?? throw new UsageException("--due is missing: specify a time such as +5m, or +0s for now.");
            return !TimeText.TryParseDue(text, out var due, out var delay)
                ? throw new UsageException($"--due: '{text}' is not a valid time. Use {TimeText.Forms}.")
                : await ChangeById.RunAsync(context, async client => (due is { } occurrence
                    ? await client.RescheduleManyAsync(named, occurrence, accepts, stop)
                    : await client.RescheduleManyAsync(named, delay!.Value, accepts, stop)).Select(IdResult.Of));
        });
        return command;
    }

    private static async Task<int> CancelByUniqueKeyAsync(
        CommandContext context, Command command, Option<string?> unique, CancellationToken stop)
    {
        var parsed = context.Parsed;
        var other = command.Arguments.Any(ids => parsed.GetResult(ids) is { Tokens.Count: > 0 })
            ? "job IDs"
            : command.Options.FirstOrDefault(
                option => option != unique && option.Name != "--yes" && parsed.GetResult(option) is { Implicit: false })
                ?.Name;
        if (other is not null)
        {
            throw new UsageException($"--unique-key cannot be combined with {other}. Remove one.");
        }

        await context.PrintNamespaceAsync(stop);
        return await ChangeById.RunAsync(context, async client =>
            (await client.CancelByUniqueKeyAsync(parsed.GetValue(unique)!, stop)).Jobs.Select(IdResult.Of));
    }

    private static Command New(
        Command command, GlobalOptions globals, CliEnvironment environment, Func<ParseResult, JobChange> read)
    {
        command.SetAction(globals, environment, AddSelection(command, globals, environment, read));
        return command;
    }

    // Adds the arguments and options that select jobs by ID or filter, and returns the action that changes those jobs.
    private static Func<CommandContext, ParseResult, CancellationToken, Task<int>> AddSelection(
        Command command, GlobalOptions globals, CliEnvironment environment, Func<ParseResult, JobChange> read)
    {
        var filter = new JobFilterOptions(globals);
        var (ids, dryRun) = (NewIds(ArgumentArity.ZeroOrMore), DryRun.NewOption());
        var yes = ConfirmationPrompt.NewYes();
        command.Arguments.Add(ids);
        filter.AddTo(command);
        command.AddOptions(yes, dryRun);
        return async (context, parsed, stop) =>
        {
            var (named, change) = (parsed.GetValue(ids) ?? [], read(parsed));
            if (named.Length > 0 == filter.IsGiven(parsed))
            {
                throw new UsageException(
                    $"Specify either job IDs or filter options, such as 'job {command.Name} --failed "
                    + "--queue mail'.");
            }

            if (named.Length > 0 && parsed.GetValue(dryRun))
            {
                return await DryRun.ShowJobsAsync(context, named, stop);
            }

            if (named.Length > 0)
            {
                if (change.IsDestructive)
                {
                    await context.PrintNamespaceAsync(stop);
                }

                return await ChangeById.RunAsync(context, client => change.ById(client, named, stop));
            }

            var wanted = change.Narrow(filter.Read(parsed, environment.Time.GetUtcNow()));
            var bulk = new ChangeByFilter(context, change, wanted);
            return parsed.GetValue(dryRun)
                ? await bulk.TryAsync(stop)
                : await bulk.RunAsync(yes, stop);
        };
    }

    private static JobFilter Unless(JobFilter filter, JobState[] states) =>
        filter.Failed || filter.States.Count > 0 ? filter : filter with { States = states };

    private static Argument<string[]> NewIds(ArgumentArity arity) =>
        new("id") { Description = "The job IDs.", Arity = arity };

    private static Option<bool> NewAcceptDoubleRun() => new("--allow-duplicate-run")
    {
        Description = "Also run UNKNOWN jobs again. Their worker was lost, so they may have run already.",
    };
}

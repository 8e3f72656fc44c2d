using System.CommandLine;
using Sched.Sdk;
using Timestamp = Google.Protobuf.WellKnownTypes.Timestamp;

namespace Sched.Cli.Jobs;

/// <summary><c>job submit</c> and <c>job set</c>: one job from options, or many from a file or a pipe.</summary>
internal sealed class SubmitCommand
{
    private readonly Option<string?> _from = new("--from", "-f")
    {
        Description = "Submit many jobs: one JSON object per line, from a file, or from standard input with '-'.",
        HelpName = "FILE|-",
    };

    private readonly Option<bool> _again = new("--new-ids")
    {
        Description =
            "With --from: give each job a new ID, 'again-' plus its old ID, because IDs cannot be reused. Use it for "
            + "jobs that were cancelled or deleted after the file was written. Reports each line as created, skipped "
            + "or rejected.",
    };

    private readonly Option<bool> _allowDuplicateRun = new("--allow-duplicate-run")
    {
        Description = "With --new-ids: also submit at-most-once and single-attempt jobs that may have run.",
    };

    private readonly Option<string?> _type = new("--type", "-t")
    {
        Description = "The job type, which selects the handler.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _id = new("--id")
    {
        Description = "The job ID. Submitting the same ID again is idempotent. Default: a new UUIDv7.",
        HelpName = "ID",
    };

    private readonly Option<string?> _queue = new("--queue", "-q")
    {
        Description = "The job's queue. Default: default.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _key = new("--key")
    {
        Description = "Fairness key, such as a customer. Keys are served round-robin and can have their own limits.",
        HelpName = "KEY",
    };

    private readonly Option<string?> _due = new("--due", "-d")
    {
        Description = $"When the job is due: {TimeText.Forms}. Default: now.",
        HelpName = "TIME",
    };

    private readonly Option<int?> _priority = CheckedOption.Number(
        "--priority", "0-7", "Priority: 0 is the most urgent, 7 the least. Default: 3.", FieldRanges.JobSpec.Priority);

    private readonly PayloadOptions _payload = new("The payload for the handler, as text.");

    private readonly Option<string[]> _header = NamedValues.NewOption(
        "--header", "Header for the handler. Can be repeated.");

    private readonly Option<string[]> _label = NamedValues.NewOption(
        "--label", "Label for display and filtering. Can be repeated.");

    private readonly Option<string?> _batch = new("--batch")
    {
        Description = "The open batch to add the job to. Requires an --id that is unique in the batch.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _runbook = new("--runbook")
    {
        Description = "URL of the runbook to follow if the job fails. Shown with the job.",
        HelpName = "LINK",
    };

    private readonly Option<bool> _wait = new("--wait", "-w")
    {
        Description = "Wait until the job finishes, and show it, like 'job get --wait'.",
    };

    private readonly PolicyOptions _policies = new();
    private readonly DependencyOptions _dependencies = new();

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var options = new SubmitCommand();
        options._priority.Aliases.Add("-p");
        var command = new Command("submit", "Submits a single job, or multiple jobs from a file or pipe.");
        command.AddOptions(options.All());
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            Require(parsed, options._allowDuplicateRun, options._again);
            Require(parsed, options._again, options._from);
            return parsed.GetValue(options._from) is { } from
                ? await options.SubmitManyAsync(context, from, stop)
                : await SubmitOneAsync(
                    context, options.Read(parsed, environment), parsed.GetValue(options._wait), stop);
        });
        return command;
    }

    public static Command NewSet(GlobalOptions globals, CliEnvironment environment)
    {
        var options = new SubmitCommand();
        options._priority.Aliases.Add("-p");
        var key = new Argument<string>("unique-key") { Description = "The unique key, such as reminder-42." };
        var command = new Command(
            "set", "Submits a job that replaces the waiting job of a unique key, or runs after its running job.")
        {
            key,
        };
        command.AddOptions(options.All().Except([.. options.OfMany, .. options._policies.OfUniqueKey]));
        command.SetAction(globals, environment, (context, parsed, stop) =>
        {
            var unique = new UniqueKey { Key = parsed.GetValue(key)!, OnConflict = UniqueConflict.Latest };
            return parsed.GetValue(options._type) is null
                ? throw new UsageException("--type is missing. Specify the job's type.")
                : SubmitOneAsync(
                    context, options.Read(parsed, environment) with { Unique = unique },
                    parsed.GetValue(options._wait), stop);
        });
        return command;
    }

    private IEnumerable<Option> All() =>
    [
        _type, _id, _queue, _key, _due, _priority, _payload.Text, _payload.File, _header, _label, _runbook, _batch,
        .. _policies.All, .. _dependencies.All, _wait, .. OfMany,
    ];

    private Option[] OfMany => [_from, _again, _allowDuplicateRun];

    private static void Require(ParseResult parsed, Option<bool> option, Option required)
    {
        if (parsed.GetValue(option) && parsed.GetResult(required) is not { Implicit: false })
        {
            throw UsageException.Requires(option.Name, required.Name);
        }
    }

    private static async Task<int> SubmitOneAsync(
        CommandContext context, JobRequest request, bool waits, CancellationToken stop)
    {
        SubmittedJob job;
        try
        {
            job = await context.CallAsync(client => client.SubmitAsync(request, stop));
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.JobIdReused)
        {
            var id = error.Metadata.GetValueOrDefault("id", request.Id!);
            var other = await DuplicateJobReport.DescribeAsync(context, id, stop);
            return (ErrorReport.Of(error) with { Message = error.Message + other }).Write(
                context.Environment.Error, context.Printer.IsJson);
        }

        if (waits)
        {
            if (!context.Printer.IsJson)
            {
                await context.Environment.Error.WriteLineAsync(PlainText.Line($"Waiting for job '{job.Id}'."));
            }

            return await GetCommand.WaitAsync(context, job.Id, limit: null, maxAttempts: null, stop);
        }

        if (context.Printer.IsJson)
        {
            context.Printer.Json(ToMessage(job));
        }
        else
        {
            var known = job.IsDuplicate || job.IsExisting
                ? await DuplicateJobReport.DescribeAsync(context, job.Id, stop)
                : "";
            context.Printer.Facts(
                ("id", job.Id),
                ("due", TimeText.Show(job.Due)),
                ("duplicate", job.IsDuplicate ? $"yes, it was submitted before.{known}" : ""),
                ("existing", job.IsExisting ? $"yes, this job already has the unique key.{known}" : ""));
        }

        return ExitCodes.Ok;
    }

    private async Task<int> SubmitManyAsync(CommandContext context, string from, CancellationToken stop)
    {
        var alone = All().Except(OfMany).FirstOrDefault(
            option => context.Parsed.GetResult(option) is { Implicit: false });
        if (alone is not null)
        {
            throw new UsageException($"{alone.Name} cannot be combined with --from. Set it in the JSON lines.");
        }

        await context.ResolveNamespaceAsync(stop);
        var recovery = context.Parsed.GetValue(_again)
            ? new JobRecovery(context, context.Parsed.GetValue(_allowDuplicateRun))
            : null;
        return await new JsonLinesSubmitter(context, from, recovery).RunAsync(stop);
    }

    private JobRequest Read(ParseResult parsed, CliEnvironment environment)
    {
        DateTimeOffset? due = null;
        TimeSpan? delay = null;
        if (parsed.GetValue(_due) is { } text && !TimeText.TryParseDue(text, out due, out delay))
        {
            throw new UsageException($"--due: '{text}' is not a valid time. Use {TimeText.Forms}.");
        }

        var job = new JobRequest
        {
            Type = parsed.GetValue(_type)
                ?? throw new UsageException("--type is missing. Specify a type, or use --from to submit many jobs."),
            Id = parsed.GetValue(_id),
            Queue = parsed.GetValue(_queue) ?? "default",
            Key = parsed.GetValue(_key),
            Due = due,
            Delay = delay,
            Priority = parsed.GetValue(_priority),
            Payload = _payload.Read(parsed, environment) ?? [],
            Headers = NamedValues.Read(parsed, _header),
            Labels = NamedValues.Read(parsed, _label),
            Runbook = parsed.GetValue(_runbook),
            Batch = parsed.GetValue(_batch),
        };
        return _dependencies.AddTo(_policies.AddTo(job, parsed), parsed);
    }

    internal static V1.SubmitJobResponse ToMessage(SubmittedJob job) => new()
    {
        Id = job.Id,
        Duplicate = job.IsDuplicate,
        Existing = job.IsExisting,
        State = (V1.JobState)job.State,
        Superseded = job.Superseded,
        DueAt = Timestamp.FromDateTimeOffset(job.Due),
        Revision = job.Revision,
    };
}

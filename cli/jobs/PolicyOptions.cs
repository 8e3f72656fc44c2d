using System.CommandLine;
using System.Text.Json;
using Sched.Sdk;
using Sched.Wire.Api.Json;

namespace Sched.Cli.Jobs;

/// <summary>Command-line options for a job's delivery, time limits, retries, follow-ups and unique key.</summary>
internal sealed class PolicyOptions
{
    private readonly RetryOptions _retry = new();

    private readonly Option<Delivery> _delivery = CheckedOption.Choice(
        "--delivery",
        "at-least-once|at-most-once",
        "Whether the job may start again after its worker failed or was lost. Default: at-least-once.",
        ("at-least-once", Delivery.AtLeastOnce),
        ("at-most-once", Delivery.AtMostOnce));

    private readonly Option<TimeSpan?> _runTimeout = CheckedOption.RunTimeout(
        "Timeout for one attempt, after which the handler is stopped and the attempt fails. Default: the queue's.");

    private readonly Option<TimeSpan?> _startDeadline = CheckedOption.Span(
        "--start-deadline",
        "The job expires if no worker has received it this long after its due time. Default: no limit.",
        FieldRanges.JobSpec.StartDeadline);

    private readonly Option<string?> _onSuccess = new("--on-success")
    {
        Description = "Job to submit when this one succeeds.",
        HelpName = "TYPE|JSON",
    };

    private readonly Option<string?> _onDead = new("--on-dead")
    {
        Description = "Job to submit when this one finishes as DEAD or UNKNOWN.",
        HelpName = "TYPE|JSON",
    };

    private readonly Option<string?> _unique = new("--unique-key")
    {
        Description = "Unique key, such as an order number: only one unfinished job can hold it.",
        HelpName = "UNIQUE-KEY",
    };

    private readonly Option<UniqueScope?> _uniqueScope = CheckedOption.Choice<UniqueScope?>(
        "--unique-scope",
        "while-active|while-pending",
        "How long the job holds the unique key: until it finishes, or while it waits for a worker. Default: "
        + "while-active.",
        ("while-active", UniqueScope.WhileActive),
        ("while-pending", UniqueScope.WhilePending));

    private readonly Option<UniqueConflict?> _uniqueConflict = CheckedOption.Choice<UniqueConflict?>(
        "--unique-conflict",
        "reject|return-existing|replace|latest",
        "What to do if another job has the same unique key. With 'latest' the new job replaces a waiting job, or runs "
        + "after a running job. Default: reject.",
        ("reject", UniqueConflict.Reject),
        ("return-existing", UniqueConflict.ReturnExisting),
        ("replace", UniqueConflict.Replace),
        ("latest", UniqueConflict.Latest));

    public IEnumerable<Option> All =>
        [_delivery, _runTimeout, _startDeadline, .. _retry.All, _onSuccess, _onDead, .. OfUniqueKey];

    public IEnumerable<Option> OfUniqueKey => [_unique, _uniqueScope, _uniqueConflict];

    public JobRequest AddTo(JobRequest job, ParseResult parsed) => job with
    {
        Delivery = parsed.GetValue(_delivery),
        RunTimeout = parsed.GetValue(_runTimeout),
        StartDeadline = parsed.GetValue(_startDeadline),
        Retry = _retry.Read(parsed),
        OnSuccess = ReadFollowUp(_onSuccess.Name, parsed.GetValue(_onSuccess)),
        OnDead = ReadFollowUp(_onDead.Name, parsed.GetValue(_onDead)),
        Unique = ReadUnique(parsed),
    };

    public static JobRequest? ReadFollowUp(string option, string? text)
    {
        if (text is null || !text.StartsWith('{'))
        {
            return text is null ? null : new JobRequest { Type = text };
        }

        try
        {
            using var document = JsonDocument.Parse(text);
            return JobRequest.FromJson(text);
        }
        catch (JsonException error)
        {
            throw new UsageException(
                $$"""{{option}}: not valid JSON. Use a job type, or an object such as {"type":"t","queue":"q"}.""",
                error);
        }
        catch (JsonFieldException error)
        {
            throw new UsageException(error, _ => $"{option}: ");
        }
    }

    private UniqueKey? ReadUnique(ParseResult parsed)
    {
        var (scope, conflict) = (parsed.GetValue(_uniqueScope), parsed.GetValue(_uniqueConflict));
        if (parsed.GetValue(_unique) is not { } key)
        {
            return scope is null && conflict is null
                ? null
                : throw new UsageException("--unique-scope and --unique-conflict require --unique-key.");
        }

        var unique = new UniqueKey { Key = key };
        return unique with { Scope = scope ?? unique.Scope, OnConflict = conflict ?? unique.OnConflict };
    }
}

using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Sched.Cli.Schedules;
using Sched.V1;
using Option = System.CommandLine.Option;

namespace Sched.Cli.Queues;

/// <summary>The options of <c>queue pause</c> and <c>key pause</c>.</summary>
internal sealed class PauseOptions
{
    private readonly EmptyAllowedOption _note = ScheduleCommands.NewNote();

    private readonly Option<string?> _until = new("--until")
    {
        Description = "Resume automatically at this time, such as 2031-07-01T06:00:00Z. Default: never.",
        HelpName = "TIME",
    };

    private readonly Option<TimeSpan?> _duration = CheckedOption.Span(
        "--for", "Resume automatically after this duration.", FieldRanges.PauseQueueRequest.Duration);

    private readonly Option<PauseSource?> _source = CheckedOption.Choice<PauseSource?>(
        "--source",
        "operator|application",
        "Whose pause to set. Each source has its own pause. Default: operator.",
        ("operator", PauseSource.Operator),
        ("application", PauseSource.Application));

    public IEnumerable<Option> All => [_note, _until, _duration, _source];

    /// <summary>The <c>--source</c> option of the resume commands.</summary>
    public static Option<PauseSource?> NewResumeSource() => CheckedOption.Choice<PauseSource?>(
        "--source",
        "operator|application|handler",
        "Whose pause to end. The pauses of other sources remain. Default: operator.",
        ("operator", PauseSource.Operator),
        ("application", PauseSource.Application),
        ("handler", PauseSource.Handler));

    public PauseQueueRequest ReadForQueue(CommandContext context, string queue)
    {
        var request = ReadEnd(context) switch
        {
            ({ } until, _) => new PauseQueueRequest { Until = until },
            (_, var duration) => new PauseQueueRequest { Duration = duration },
        };
        (request.Namespace, request.Name) = (context.RequestedNamespace, queue);
        request.Note = context.Parsed.GetValue(_note) ?? "";
        request.Source = context.Parsed.GetValue(_source) ?? PauseSource.Operator;
        return request;
    }

    public PauseKeyRequest ReadForKey(CommandContext context, string queue, string key)
    {
        var request = ReadEnd(context) switch
        {
            ({ } until, _) => new PauseKeyRequest { Until = until },
            (_, var duration) => new PauseKeyRequest { Duration = duration },
        };
        (request.Namespace, request.Queue, request.Key) = (context.RequestedNamespace, queue, key);
        request.Note = context.Parsed.GetValue(_note) ?? "";
        request.Source = context.Parsed.GetValue(_source) ?? PauseSource.Operator;
        return request;
    }

    private (Timestamp? Until, Duration? Duration) ReadEnd(CommandContext context)
    {
        var duration = context.Parsed.GetValue(_duration);
        if (context.Parsed.GetValue(_until) is not { } text)
        {
            return (null, duration?.ToDuration());
        }

        if (duration is not null)
        {
            throw new UsageException("--until cannot be combined with --for. Remove one of them.");
        }

        if (!TimeText.TryParseDue(text, out var until, out var delay))
        {
            throw new UsageException($"--until: '{text}' is not a valid time. Use {TimeText.Forms}.");
        }

        // The cluster would end the pause, so a mistyped date would do the opposite of the command.
        return until <= context.Environment.Time.GetUtcNow()
            ? throw new UsageException($"--until: '{text}' is in the past. Use a future time.")
            : (until?.ToTimestamp(), delay?.ToDuration());
    }
}

using System.CommandLine;
using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>The job filter options, shared by all commands that select jobs.</summary>
internal sealed class JobFilterOptions
{
    private readonly Option<bool> _failed = new("--failed")
    {
        Description =
            "Jobs whose last attempt failed, even if they will be retried, and jobs that missed their start deadline.",
    };

    private readonly Option<bool> _withoutFailed = new("--without-failed")
    {
        Description = "Leave out the jobs that --failed selects, such as scheduled jobs that wait for a retry.",
    };

    private readonly Option<bool> _blocking = new("--blocking")
    {
        Description = "Dead and unknown jobs that block their key in an ordered queue.",
    };

    private readonly Option<bool> _running = new("--running") { Description = "Leased jobs that are not prefetched." };

    private readonly Option<bool> _prefetched = new("--prefetched")
    {
        Description = "Leased jobs that wait in their worker for a free slot.",
    };

    private readonly Option<bool> _finished = new("--finished") { Description = "Jobs that have finished." };

    private readonly Option<bool> _live = new("--unfinished") { Description = "Jobs that have not finished." };

    private readonly Option<JobState[]> _states = CheckedOption.Choices(
        "--state",
        "STATE",
        "Jobs in this state: scheduled, ready, leased, succeeded, dead, cancelled, expired, unknown. Can be repeated.",
        [
            .. JobStates.Live.Concat(JobStates.Ended)
                .Select(static state => (state.ToString().ToLowerInvariant(), state)),
        ]);

    private readonly Option<string?> _id = Text("--id", "TEXT", "Jobs whose ID starts with this text.");

    private readonly Option<string?> _queue = Text("--queue", "NAME", "Jobs in this queue.");

    private readonly Option<string?> _type = Text("--type", "NAME", "Jobs of this type.");

    private readonly Option<string?> _key = Text("--key", "KEY", "Jobs with this key.");

    private readonly Option<string[]> _labels = NamedValues.NewOption(
        "--label", "Jobs with this label. If repeated, jobs must have all the labels.");

    private readonly Option<string?> _schedule = Text("--schedule", "NAME", "Runs of this schedule.");

    private readonly Option<string?> _batch = Text("--batch", "NAME", "Jobs in this batch.");

    private readonly Option<string?> _parent = Text(
        "--parent", "ID", "The descendants of this job: its children, their children, and so on.");

    private readonly Option<bool> _directChildren = new("--direct-children")
    {
        Description = "With --parent: only that job's own children.",
    };

    private readonly Option<string?> _worker = Text(
        "--worker", "NAME", "Jobs currently or last leased by this worker.");

    private readonly Option<string?> _part = Text(
        "--part", "TEXT", "Jobs whose ID or fairness key contains this text. For a unique key, use 'job get'.");

    private readonly Option<string?> _since = Text(
        "--since", "TIME", $"Jobs that finished, or last failed, since this time: {TimeText.PastForms}.");

    private readonly Option<string?> _until = Text(
        "--until", "TIME", "Jobs that finished, or last failed, before this time.");

    private readonly Option<string?> _text = Text(
        "--text", "TEXT", "Jobs whose last error or result contains this text (case-insensitive).");

    private readonly Option<string?> _payload = Text("--payload", "TEXT", "Jobs with this text in their payload.");

    private readonly Option<bool> _repeated = new("--maybe-duplicated")
    {
        Description = "Jobs that may have run twice because a lease was lost or a handler was interrupted.",
    };

    private readonly Option<string?> _error = Text(
        "--error", "FINGERPRINT", "Jobs with this error. 'job errors' shows the fingerprints.");

    private readonly GlobalOptions _globals;

    public JobFilterOptions(GlobalOptions globals)
    {
        _globals = globals;
        _states.Aliases.Add("-s");
        _queue.Aliases.Add("-q");
        _type.Aliases.Add("-t");
    }

    private Option[] All =>
    [
        _failed, _withoutFailed, _blocking, _finished, _live, _states, _running, _prefetched, _queue, _type, _key,
        _labels, _schedule, _batch, _parent, _directChildren, _worker, _since, _until, _text, _error, _payload,
        _repeated, _id, _part,
    ];

    public void AddTo(Command command) => command.AddOptions(All);

    /// <summary>
    /// Adds only the filter options that apply when listing one schedule's runs: --failed, --since and --until.
    /// </summary>
    public void AddForRunsTo(Command command) => command.AddOptions(_failed, _since, _until);

    public bool IsGiven(ParseResult parsed) => All.Any(option => SuggestedCommand.IsTyped(parsed, option));

    public JobFilter Read(ParseResult parsed, DateTimeOffset now)
    {
        var filter = new JobFilter
        {
            Failed = parsed.GetValue(_failed) || parsed.GetValue(_blocking),
            Blocking = parsed.GetValue(_blocking),
            WithoutFailed = parsed.GetValue(_withoutFailed),
            Running = parsed.GetValue(_running),
            Prefetched = parsed.GetValue(_prefetched),
            States = ReadStates(parsed),
            Queue = parsed.GetValue(_queue),
            Type = parsed.GetValue(_type),
            Key = parsed.GetValue(_key),
            Labels = NamedValues.Read(parsed, _labels),
            Schedule = parsed.GetValue(_schedule),
            Since = ReadTime(parsed, _since, now),
            Until = ReadTime(parsed, _until, now),
            Text = parsed.GetValue(_text),
            Fingerprint = parsed.GetValue(_error),
            Payload = parsed.GetValue(_payload),
            MaybeDuplicated = parsed.GetValue(_repeated),
            IdPrefix = parsed.GetValue(_id),
            Batch = parsed.GetValue(_batch),
            Parent = parsed.GetValue(_parent),
            DirectChildren = parsed.GetValue(_directChildren),
            Worker = parsed.GetValue(_worker),
            IdOrKeyContains = parsed.GetValue(_part),
        };
        if (filter is { DirectChildren: true, Parent: null })
        {
            throw UsageException.Requires(_directChildren.Name, _parent.Name);
        }

        return filter.Since >= filter.Until
            ? throw new UsageException(
                $"--since ({TimeText.Minute(filter.Since)}) must be before --until ({TimeText.Minute(filter.Until)}).")
            : filter;
    }

    /// <summary>
    /// Builds another command line with the same filter. Extra options override the user's options of the same name.
    /// </summary>
    public string Again(ParseResult parsed, string command, params (string Name, string Value)[] others) =>
        SuggestedCommand.Write(parsed, command, [.. _globals.Cluster, .. All], others);

    private static Option<string?> Text(string name, string help, string description) =>
        new(name) { HelpName = help, Description = description };

    public static DateTimeOffset? ReadTime(ParseResult parsed, Option<string?> option, DateTimeOffset now) =>
        parsed.GetValue(option) is not { } text ? null
        : TimeText.TryParsePast(text, now, out var time) ? time
        : throw new UsageException($"{option.Name}: '{text}' is not a valid time. Use {TimeText.PastForms}.");

    private JobState[] ReadStates(ParseResult parsed)
    {
        var states = parsed.GetValue(_states) ?? [];
        var (live, finished) = (parsed.GetValue(_live), parsed.GetValue(_finished));
        return (live, finished, states.Length > 0) switch
        {
            (true, false, false) => JobStates.Live,
            (false, true, false) => JobStates.Ended,
            (false, false, _) => states,
            _ => throw new UsageException(
                "--unfinished, --finished and --state are mutually exclusive. Use one of them."),
        };
    }
}

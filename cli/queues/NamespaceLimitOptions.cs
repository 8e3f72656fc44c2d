using System.CommandLine;
using Sched.V1;

namespace Sched.Cli.Queues;

/// <summary>The options of <c>namespace put</c> that set the namespace's limits.</summary>
internal sealed class NamespaceLimitOptions
{
    private readonly Option<long?> _queues = CheckedOption.Limit(
        "--max-queues", "Maximum number of queues. Default: 10k for a new namespace.");

    private readonly Option<long?> _schedules = CheckedOption.Limit(
        "--max-schedules", "Maximum number of schedules. Default: 100k for a new namespace.");

    private readonly Option<long?> _jobs = CheckedOption.Limit(
        "--max-jobs", "Maximum number of unfinished jobs. Default: none.");

    private readonly Option<long?> _bytes = CheckedOption.Limit(
        "--max-bytes", "Maximum total size of unfinished jobs, such as 10GB. Default: none.");

    private readonly Option<long?> _submits = CheckedOption.Limit(
        "--max-submits", "Maximum number of jobs submitted per second. Default: none.");

    private readonly Option<long?> _keyOverrides = CheckedOption.Limit(
        "--max-key-overrides",
        "Maximum number of fairness keys with an override, or with an operator's or application's pause. Default: 100k "
        + "for a new namespace.");

    public IEnumerable<Option> All => [_queues, _schedules, _jobs, _bytes, _submits, _keyOverrides];

    public NamespaceLimits Read(ParseResult parsed) => new()
    {
        Queues = parsed.GetValue(_queues) ?? 0,
        Schedules = parsed.GetValue(_schedules) ?? 0,
        Jobs = parsed.GetValue(_jobs) ?? 0,
        Bytes = parsed.GetValue(_bytes) ?? 0,
        Submits = parsed.GetValue(_submits) ?? 0,
        KeyOverrides = parsed.GetValue(_keyOverrides) ?? 0,
    };
}

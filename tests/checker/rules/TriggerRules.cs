using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks that an operation ID starts at most one run, that the run has the requested payload, and that a manual
/// schedule starts no run by itself (P18). The workload's operation IDs say which payload was requested, so the
/// expectation does not come from the server.
/// </summary>
internal sealed class TriggerRules(Counts counts)
{
    public const string ManualSchedule = "schedule-manual";

    /// <summary>The manual schedule's payload. The workload's other schedules have none.</summary>
    public const string StoredPayload = "stored";

    private const string Trigger = "trigger-";

    private readonly HashSet<string> _runs = [];

    /// <summary>The override that the workload sends with an operation ID; null for none.</summary>
    public static string? OverrideOf(string operation) =>
        operation.StartsWith("own", StringComparison.Ordinal) ? operation
        : operation.StartsWith("empty", StringComparison.Ordinal) ? ""
        : null;

    public void Check(RunStarted started)
    {
        // Scripted tests give their schedules other names, and choose their own payloads.
        if (started.Job.Split('/') is not [_, var schedule, var operation, ..]
            || !schedule.StartsWith("schedule-", StringComparison.Ordinal))
        {
            return;
        }

        if (started.TriggerPayload is not { } payload)
        {
            Rule.Hold("P18", schedule != ManualSchedule, $"{started.Job} started without a trigger.");
            return;
        }

        var requested = OverrideOf(operation[Trigger.Length..]);
        var expected = requested ?? (schedule == ManualSchedule ? StoredPayload : "");
        Rule.Hold("P18", payload == expected, $"{started.Job} has the payload '{payload}', not '{expected}'.");
        Rule.Hold("P18", _runs.Add(started.Job), $"The operation of {started.Job} started two runs.");
        counts.PayloadOverrides += requested is null ? 0 : 1;
    }
}

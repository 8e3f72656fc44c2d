using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>The dependencies of a dependent, or the targets of a suspension.</summary>
internal sealed class ModelWait(ModelRun run, WaitKind kind, WaitTarget[] targets, TargetStatus[] statuses)
{
    public ModelRun Run => run;
    public WaitKind Kind => kind;
    public IReadOnlyList<WaitTarget> Targets => targets;
    public IReadOnlyList<TargetStatus> Statuses => statuses;
    public bool HasEnded { get; set; }

    /// <summary>When the wait ended, on the steady clock.</summary>
    public long EndedMs { get; set; }

    /// <summary>The earliest time at which a suspended run may start again, on the steady clock.</summary>
    public long NotBeforeMs { get; init; }

    /// <summary>Whether the statuses allow the run to start.</summary>
    public bool IsSatisfied => kind is WaitKind.RunOnFailure or WaitKind.Suspension
        ? statuses.Length > 0 && !statuses.Any(static status => status == TargetStatus.Pending)
        : statuses.All(static status => status == TargetStatus.Succeeded);

    public bool MustCancel => kind switch
    {
        WaitKind.WaitOnFailure => statuses.Any(IsLost),
        WaitKind.CancelOnFailure => statuses.Any(IsLost) || HasFailedTarget,
        _ => false,
    };

    public bool HasFailedTarget => statuses.Any(static status => status == TargetStatus.Failed);

    /// <summary>Changes the status of a target, unless its status is permanent.</summary>
    public void Update(WaitTarget target, TargetStatus status)
    {
        for (var i = 0; i < targets.Length; i++)
        {
            if (targets[i] == target && statuses[i] is TargetStatus.Pending or TargetStatus.Failed)
            {
                statuses[i] = status;
            }
        }
    }

    public override string ToString() =>
        $"{kind} for [{string.Join(", ", targets.Zip(statuses))}]{(HasEnded ? ", ended" : "")}";

    private static bool IsLost(TargetStatus status) =>
        status is TargetStatus.Cancelled or TargetStatus.Expired or TargetStatus.Deleted or TargetStatus.Gone;
}

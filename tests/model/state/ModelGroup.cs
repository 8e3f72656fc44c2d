using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>A group of children.</summary>
internal sealed class ModelGroup(long number, ModelRun parent, RunChildren request)
{
    public long Number => number;
    public ModelRun Parent => parent;

    /// <summary>The command that created the group.</summary>
    public RunChildren Request { get; } = request with { Hash = request.Hash.ToArray() };

    public List<ModelRun> Children { get; } = [];
    public GroupStage Stage { get; private set; } = GroupStage.Running;

    /// <summary>The children's outcomes when the group last finished.</summary>
    public ChildView[] FixedOutcomes { get; private set; } = [];

    public long StepNumber { get; private set; }

    /// <summary>How many children the steps of this stage have covered.</summary>
    public int StepIndex { get; private set; }

    /// <summary>The due time and the restriction of the requeue that reopened the group.</summary>
    public (long DueMs, bool LacksCommandRole) Reopening { get; set; }

    public int MissingCount => Request.Count - Children.Count;
    public long UsedBytes => Children.Sum(static child => BytesOf(child.Spec));
    public bool IsFinished => Stage is GroupStage.Finished or GroupStage.Passed;
    public bool IsAttached => Stage is not (GroupStage.Cancelling or GroupStage.Dropping);
    public bool NeedsSteps => Stage is GroupStage.Cancelling or GroupStage.Requeuing;

    /// <summary>The children as their parent sees them.</summary>
    public ChildView[] Outcomes => IsFinished ? FixedOutcomes : [.. Children.Select(ViewOf)];

    /// <summary>The most that a child adds to the byte quota: its size, its result and its dependencies.</summary>
    public static long BytesOf(NewJob child) =>
        ModelNamespace.BytesOf(child) + 4_096 + ((child.Dependencies?.Targets.Length ?? 0) * (64 + 4_096));

    public static long ReferencesOf(int childCount) => 4 + (2 * childCount);

    public void Enter(GroupStage stage)
    {
        FixedOutcomes = stage == GroupStage.Finished ? Outcomes : FixedOutcomes;
        (Stage, StepNumber, StepIndex) = (stage, StepNumber + 1, 0);
    }

    public void CompleteStep(int childCount)
    {
        if (StepIndex + childCount < Children.Count)
        {
            (StepNumber, StepIndex) = (StepNumber + 1, StepIndex + childCount);
        }
        else
        {
            Enter(IsAttached ? GroupStage.Running : GroupStage.Dropping);
        }
    }

    public void EraseError(ModelRun child)
    {
        child.FinalDetail = default;
        FixedOutcomes = [.. FixedOutcomes.Select(each => each.Seq == child.Seq ? each with { Error = default } : each)];
    }

    public override string ToString() => $"group {Number} of run {Parent.Seq} ({Stage}, step {StepNumber})";

    // The generated errors are ASCII, so any cut is between characters.
    private static ChildView ViewOf(ModelRun child, int index) => child.State switch
    {
        _ when child.IsLive => new ChildView(index, child.Seq, RunState.None, default),
        RunState.Succeeded => new ChildView(index, child.Seq, child.State, default),
        _ => new ChildView(index, child.Seq, child.State, child.FinalDetail[..Math.Min(200, child.FinalDetail.Length)]),
    };
}

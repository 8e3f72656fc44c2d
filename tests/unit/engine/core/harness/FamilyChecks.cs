using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>Compares the engine's groups of children, claims and precedence with the reference model.</summary>
internal sealed class FamilyChecks(JobEngine engine, ModelState state)
{
    public void Check()
    {
        state.Groups.ForEach(CheckGroup);
        foreach (var run in state.Runs.Values)
        {
            CheckRun(run);
        }

        foreach (var space in state.Namespaces.Values)
        {
            CheckNamespace(space);
        }
    }

    private static string Describe(IEnumerable<ChildView> children) => string.Join(
        ", ", children.Select(child => $"{child.Seq} {child.State} {Convert.ToHexString(child.Error.Span)}"));

    private static void Require<T>(T shown, T known, string what)
    {
        if (!EqualityComparer<T>.Default.Equals(shown, known))
        {
            throw new ModelMismatchException($"The engine shows {what} as {shown}, not {known}.");
        }
    }

    private static void RequireRuns(IEnumerable<long> shown, IEnumerable<ModelRun> known, string what) =>
        Require(string.Join(' ', shown), string.Join(' ', known.Select(static run => run.Seq)), what);

    private void CheckGroup(ModelGroup group)
    {
        var (view, outcomes) = (engine.Families.FindGroup(group.Number), group.Outcomes);
        Require(
            (view?.ParentSeq, view?.Stage, view?.StepNumber), (group.Parent.Seq, group.Stage, group.StepNumber),
            $"{group}");
        Require(
            Describe(engine.Families.ListChildren(view!, 0, int.MaxValue)), Describe(outcomes),
            $"the children of {group}");
        Require(
            Describe(engine.Families.ListFailures(view!, int.MaxValue)),
            Describe(outcomes.Where(static child => child.State is not (RunState.None or RunState.Succeeded))),
            $"the failures of {group}");
        var counts = new ChildCounts(
            Count(RunState.None), Count(RunState.Succeeded), Count(RunState.Dead), Count(RunState.Unknown),
            Count(RunState.Cancelled), Count(RunState.Expired));
        Require(view!.Counts, counts, $"the counts of {group}");

        int Count(RunState outcome) => outcomes.Count(child => child.State == outcome);
    }

    private void CheckRun(ModelRun run)
    {
        var (claim, known) = (engine.Capacity.FindClaim(run.Seq), state.Claims.GetValueOrDefault(run));
        if (claim is not null || known is not null)
        {
            Require((claim?.IsWaiting, claim?.Need), (known?.IsWaiting, known?.Need), $"the claim of {run}");
        }

        var parent = engine.Families.FindGroupOfChild(run.Seq)?.ParentSeq;
        Require((run.Seq, parent), (run.Seq, run.Parent?.Seq), "a run and its parent");
    }

    private void CheckNamespace(ModelNamespace space)
    {
        Require(engine.Namespaces.TryGetNumber(space.Name, out var number), true, $"the existence of {space.Name}");
        var precedence = engine.Capacity.GetPrecedence(number);
        RequireRuns(precedence.Holders.Select(static each => each.Seq), space.Precedence.Holders, "precedence");
        RequireRuns(precedence.Lapsed, space.Precedence.Lapsed, "lost precedence");
        Require(engine.Namespaces.Find(space.Name)!.UsedQuotaBytes, space.UsageOf(state).Bytes, "the used bytes");
    }
}

using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Checks that the random commands reach the rules of children, full namespaces and progress.</summary>
public sealed class FamilyCoverageTests
{
    private readonly HashSet<string> _reached = [];

    private static IEnumerable<string> Expected =>
    [
        .. new[] { GroupStage.Finished, GroupStage.Passed, GroupStage.Requeuing, GroupStage.Cancelling }.Select(Name),
        .. new[] { FamilyWait.Children, FamilyWait.Capacity, FamilyWait.Retry }.Select(Name),
        .. new[] { FamilyLimit.Jobs, FamilyLimit.Bytes }.Select(Name),
        .. new[] { ResultCode.ChildrenChanged, ResultCode.WaitsForCapacity, ResultCode.StepRejected }.Select(Name),
        "great-grandchild", "cycle", "started over", "progress", "changed after its group", "cancelled instead",
        "nested precedence", "lost precedence", "admitted after waiting",
    ];

    [Fact]
    public void Random_commands_reach_each_rule_of_children()
    {
        var seeds = Enumerable.Range(0, RandomCommandTests.Lists).Where(CommandGenerator.IsAboutFamilies);
        foreach (var seed in seeds.TakeWhile(_ => !_reached.IsSupersetOf(Expected)))
        {
            RandomList.RunWithoutDrain(seed, Observe);
        }

        Assert.Empty(Expected.Except(_reached));
    }

    private static string Name<T>(T value) => $"{typeof(T).Name}.{value}";

    private void Observe(ModelCheckedEngine engine)
    {
        foreach (var (command, result) in engine.Commands.Zip(engine.Results))
        {
            Note(Name(result.Code), command is RunChildren or SaveState or ChildStep);
            Note(Name((FamilyLimit)(byte)result.ReturnValue), result.Code == ResultCode.FamilyTooLarge);
            Note("cancelled instead", result is { Code: ResultCode.Suspended, ReturnValue: 1 });
            Note(
                "cycle",
                command is SubmitJobs { Jobs: [{ Child: not null }, ..] }
                    && result.Items.Any(static item => item.Code == ResultCode.WaitCycle));
        }

        var state = engine.State;
        foreach (var group in state.Groups)
        {
            _reached.UnionWith([Name(group.Stage), Name(state.FamilyWaitOf(group.Parent))]);
            Note("great-grandchild", group is { Parent.Path.Length: >= 3, Children.Count: > 0 });
            Note("started over", group.Parent is { Saved.Generation: > 0 });
            Note("changed after its group", group.IsFinished && group.Children.Exists(static child => child.IsLive));
        }

        foreach (var run in state.Waits.Holders)
        {
            Note("progress", run.Saved?.EarlierFailures > 0);
            Note("admitted after waiting", state.Claims.GetValueOrDefault(run) is { IsWaiting: false, Group: null });
            Note("nested precedence", ModelState.PrecedenceOf(run).Holders.Count > 1);
            Note("lost precedence", ModelState.PrecedenceOf(run).Lapsed.Count > 0);
        }
    }

    private void Note(string situation, bool isReached)
    {
        if (isReached)
        {
            _reached.Add(situation);
        }
    }
}

namespace Sched.Tests.BlackBox;

/// <summary>Generates scripts with steps and groups of children, up to two levels below the root.</summary>
internal sealed class FamilyGenerator(Application app)
{
    private const int MaxDepth = 2;
    private const int MaxChildren = 3;

    /// <summary>A script with up to three stages. It may have only steps.</summary>
    public Script NewScript(int depth = 0) =>
        NewScript([.. Enumerable.Range(0, app.Random.Next(1, 4 - depth)).Select(_ => NewStage(depth))]);

    /// <summary>A script with a group between two steps. One of its children has children.</summary>
    /// <param name="delayMs">The delay of those grandchildren.</param>
    public Script NewNestedScript(int delayMs = 0)
    {
        var child = NewScript([NewGroup(depth: 1) with { Ms = delayMs }]);
        return NewScript([NewStep(), new Stage(0) { Children = [child, NewLeaf()] }, NewStep()]);
    }

    /// <summary>A script whose attempts can end at any stage, so that the next one finds some finished.</summary>
    public Script NewScript(Stage[] stages)
    {
        var success = NewBehavior(HandlerOutcome.Success) with { Catches = app.OneIn(2) };
        var outcome = app.Uses(Feature.Failures, 4)
            ? HandlerOutcome.Fail
            : app.Pick(HandlerOutcome.Retry, HandlerOutcome.Retry, HandlerOutcome.Snooze);
        var other = NewBehavior(outcome) with { Skips = app.Random.Next(stages.Length), Catches = app.OneIn(2) };
        return new Script(app.OneIn(3) ? [success] : [success, other]) { Stages = stages };
    }

    private Stage NewStage(int depth) =>
        app.OneIn(2) ? NewStep() : app.OneIn(10) ? new Stage(0) { Children = [] } : NewGroup(depth);

    public Stage NewStep() =>
        new(app.Uses(Feature.SlowHandlers, 8) ? app.Random.Next(500, 2_800) : app.Random.Next(50))
        {
            ValuePadding = app.PickPadding(),
        };

    private Stage NewGroup(int depth) => new(app.Uses(Feature.Delays, 6) ? app.Random.Next(1, 2_500) : 0)
    {
        Children =
        [
            .. Enumerable.Range(0, app.Random.Next(1, MaxChildren + 1))
                .Select(_ => depth + 1 < MaxDepth && app.OneIn(4) ? NewScript(depth + 1) : NewLeaf()),
        ],
    };

    // A child that fails can succeed after a requeue.
    private Script NewLeaf()
    {
        var success = NewBehavior(HandlerOutcome.Success);
        return new Script(app.OneIn(3) ? [success, NewBehavior(HandlerOutcome.Fail)] : [success])
        {
            Padding = app.Quotas is { Bytes: > 0 } && app.OneIn(2) ? new string('x', app.Random.Next(4_000)) : null,
            ResultPadding = app.PickPadding(),
        };
    }

    private Behavior NewBehavior(HandlerOutcome outcome) => new($"{outcome}", app.Random.Next(50));
}

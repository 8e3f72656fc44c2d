using Sched.Engine;
using Sched.Tests.Architecture;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>The batch table in docs/reference/state-machine.md matches the engine.</summary>
public sealed class BatchPageTests
{
    private const string Opened = "open-batch b on-success=s on-finish=e";
    private const string Job = "submit q id=j batch=b attempts=1";
    private const string NotPossible = "–";

    // The commands that bring a one-job batch into each state.
    private static readonly Dictionary<string, string[]> States = new()
    {
        ["Open"] = [],
        ["Closed"] = ["close-batch b"],
        ["Done"] = ["close-batch b", "grant 1 slots=9", "ack 1 2@1 success"],
        ["Failed"] = ["close-batch b", "grant 1 slots=9", "ack 1 2@1 fail", "requeue j"],
        ["Cancelled"] = ["cancel-batch b"],
    };

    private static readonly Dictionary<string, string[]> Happenings = new()
    {
        ["open again"] = [Opened],
        ["open again with other follow-ups"] = ["open-batch b"],
        ["a new job"] = ["submit q id=new batch=b"],
        ["close"] = ["close-batch b"],
        ["the last job succeeds"] = ["grant 1 slots=9", "ack 1 2@{0} success"],
        ["the last job fails"] = ["grant 1 slots=9", "ack 1 2@{0} fail"],
        ["the last job is cancelled"] = ["cancel j"],
        ["cancel"] = ["cancel-batch b"],
        ["accept"] = ["accept-batch b"],
    };

    [Fact]
    public void Each_cell_of_the_table_matches_the_engine()
    {
        string[][] rows = [.. File.ReadLines(Repository.Absolute("docs/reference/state-machine.md"))
            .SkipWhile(static line => line != "## Batches").SkipWhile(static line => !line.StartsWith('|'))
            .TakeWhile(static line => line.StartsWith('|'))
            .Select(static line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1])];
        Assert.Equal(States.Keys, rows[0][1..]);
        Assert.Equal(Happenings.Keys, rows[2..].Select(static row => row[0]));

        var wrong = rows[2..].SelectMany(row => row[1..].Zip(rows[0][1..], (cell, state) =>
                (Event: row[0], State: state, Cell: cell, Truth: cell == NotPossible ? cell : Ask(state, row[0]))))
            .Where(static each => each.Cell != each.Truth);
        Assert.Empty(wrong);
    }

    private static string Ask(string state, string happening)
    {
        using var engine = new ModelCheckedEngine();
        Apply(engine, "genesis");
        Apply(engine, "open w q");
        Apply(engine, Opened);
        Apply(engine, Job);
        var isFailed = state == "Failed";

        // The last setup step for the Failed state requeues the job so that it can finish again. Skip that step unless
        // the event under test involves the job, or the batch would be left with an unfinished job.
        var isAboutJob = happening.StartsWith("the last job", StringComparison.Ordinal);
        Array.ForEach(States[state][..^(isFailed && !isAboutJob ? 1 : 0)], text => Apply(engine, text));
        var before = isFailed && !isAboutJob ? StageOf(engine) : state.ToLowerInvariant();
        var (code, followUps) = (ResultCode.None, new List<string>());
        foreach (var text in Happenings[happening])
        {
            code = Apply(engine, text.Replace("{0}", isFailed ? "2" : "1", StringComparison.Ordinal));
            followUps.AddRange(engine.Effects.FollowUpsToSubmit.Select(static owed =>
                owed.Kind == FollowUpKind.OnBatchEnd ? ", `on_finish`" : ", `on_success`"));
        }

        var after = StageOf(engine);
        return code != ResultCode.Done ? $"`{code}`"
            : happening == "a new job" ? "added"
            : after == before && followUps.Count == 0 ? "stays"
            : $"→ {after}{string.Concat(followUps)}";
    }

    private static ResultCode Apply(ModelCheckedEngine engine, string text)
    {
        var result = engine.Apply(10, ScenarioLanguage.Parse(text, engine))[0];
        return result.Items is [var only] ? only.Code : result.Code;
    }

    private static string StageOf(ModelCheckedEngine engine)
    {
        var batch = engine.Engine.Batches.Find(1, "b")!;
        return batch is { Stage: BatchStage.Done, HasFailed: true } ? "failed" : $"{batch.Stage}".ToLowerInvariant();
    }
}

using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Cli;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Steps and children in <c>job get</c>, <c>job list</c> and the bulk commands.</summary>
public sealed class FamilyCommandTests
{
    private readonly Terminal _terminal = new();
    private FakeCall? _last;

    [Fact]
    public async Task Get_shows_steps_counts_failures_and_why_the_other_children_wait()
    {
        var group = Group("ocr", (JobState.Dead, 1), (JobState.Ready, 2), (JobState.Succeeded, 5));
        (group.Count, group.WaitReason) = (10, "Queue 'ocr' is paused.");
        var parent = Parent(JobState.Scheduled, group);
        parent.Suspended = true;
        parent.SavedState = ByteString.CopyFromUtf8("""{"steps":[["upload","done"]]}""");
        parent.Steps.Add(new JobStep { Name = "upload", State = StepState.StepFinished });

        await RunAsync("job get doc", parent);

        Golden.Check(
            _terminal.Out,
            "upload|1 DEAD, 2 READY, 5 SUCCEEDED|ocr[0]|ocr-0|Queue 'ocr' is paused.|job list --parent doc --failed");
        Assert.DoesNotMatch("\ndue ", _terminal.Out);
    }

    [Fact]
    public async Task Get_stays_short_for_many_steps_groups_and_failures()
    {
        var parent = Parent(
            JobState.Ready, [.. Enumerable.Range(0, 100).Select(static i => Group($"g{i}", (JobState.Dead, 10_000)))]);
        parent.Steps.Add(Enumerable.Range(0, 200).Select(static i => new JobStep { Name = $"s{i}" }));

        await RunAsync("job get doc", parent);

        Assert.InRange(_terminal.Out.Split('\n').Length, 1, 50);
        MessageAssert.Mentions(_terminal.Out, "190|s199|g99[0]");
    }

    [Theory]
    [InlineData(true, 2, 0, 0)]
    [InlineData(true, 1, 1, 0)]
    [InlineData(true, 0, 0, 3)]
    [InlineData(false, 2, 0, 0)]
    public async Task Get_explains_a_requeue_only_if_the_parent_died_of_its_children(
        bool isUncaught, int dead, int unknown, int expired)
    {
        var group = Group("ocr", (JobState.Dead, dead), (JobState.Unknown, unknown), (JobState.Expired, expired));
        group.Uncaught = isUncaught;

        await RunAsync("job get doc", Parent(JobState.Dead, group));

        Assert.Equal(isUncaught, _terminal.Out.Contains("\nrequeue ", StringComparison.Ordinal));
        Assert.Equal(!isUncaught, _terminal.Out.Contains("\nstart over ", StringComparison.Ordinal));
        Golden.Check(_terminal.Out);
    }

    [Fact]
    public async Task A_finished_child_shows_its_name_its_parent_and_how_to_list_its_own_children()
    {
        var job = Parent(JobState.Succeeded);
        job.ChildOf = new ChildOrigin { Parent = "book", Group = "ocr", Index = 37 };

        await RunAsync("job get doc", job);
        Assert.Matches(@"(?s)\nname +ocr\[37\]\nparent +book\n.*schedctl job list --parent doc\n", _terminal.Out);

        await RunAsync("job list", new ListJobsResponse { Jobs = { job } });
        MessageAssert.Mentions(_terminal.Out, "ocr[37] of book");
    }

    [Fact]
    public async Task A_list_does_not_show_a_waiting_parent_or_a_blocked_dependent_as_due()
    {
        var parent = Parent(JobState.Scheduled);
        parent.Suspended = true;
        var dependent = new Job
        {
            Spec = new JobSpec { Id = "next", Type = "t", After = new Dependencies { Jobs = { "doc" } } },
            State = JobState.Scheduled,
            DueAt = new Timestamp { Seconds = -60 },
        };

        await RunAsync("job list", new ListJobsResponse { Jobs = { parent, dependent } });

        Assert.Matches(@"\ndoc .*SCHEDULED +0 +\w.*\nnext .*SCHEDULED +0 +\w", _terminal.Out);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(" --direct-children", true)]
    public async Task List_selects_a_family(string option, bool isDirect)
    {
        await RunAsync($"job list --parent doc{option}", new ListJobsResponse());

        Assert.Equal(
            new JobFilter { Parent = "doc", DirectChildren = isDirect }, _last!.Request<ListJobsRequest>().Filter);
    }

    [Fact]
    public async Task Direct_children_without_a_parent_is_a_usage_error() =>
        Assert.Equal(ExitCodes.Usage, await _terminal.RunAsync("job cancel --direct-children --yes"));

    [Theory]
    [InlineData("cancel")]
    [InlineData("delete")]
    [InlineData("requeue")]
    [InlineData("requeue --start-over")]
    [InlineData("move --to slow")]
    public async Task A_bulk_command_selects_a_family_and_says_what_happens_to_descendants(string command)
    {
        var parents = new List<string>();
        _terminal.Cluster.Serve = call =>
        {
            var isCount = call.Method == "CountJobs";
            parents.Add((isCount ? call.Request<CountJobsRequest>().Filter : call.Request<ListJobsRequest>().Filter)
                .Parent);
            return isCount
                ? new CountJobsResponse { States = { new StateCount { State = JobState.Ready, Count = 2 } } }
                : new ListJobsResponse();
        };

        Assert.Equal(0, await _terminal.RunAsync($"job {command} --parent doc --dry-run"));

        Assert.Equal(["doc", "doc"], parents);
        Golden.Check(_terminal.Out, "'doc'");
    }

    private static Job Parent(JobState state, params ChildGroup[] groups) => new()
    {
        Spec = new JobSpec { Id = "doc", Type = "t" },
        State = state,
        HasChildren = true,
        Children = { groups },
    };

    private static ChildGroup Group(string name, params (JobState State, int Count)[] states) => new()
    {
        Name = name,
        Count = states.Sum(static each => each.Count),
        States =
        {
            states.Where(static each => each.Count > 0)
                .Select(static each => new StateCount { State = each.State, Count = each.Count }),
        },
        Failures =
        {
            states.Where(static each => each.State > JobState.Succeeded)
                .SelectMany(static each => Enumerable.Repeat(each.State, each.Count))
                .Take(10)
                .Select((state, i) => new FailedChild { Id = $"{name}-{i}", Index = i, State = state, Error = "torn" }),
        },
    };

    private async Task RunAsync(string line, IMessage response)
    {
        _terminal.Cluster.Serve = call =>
        {
            _last = call;
            return response;
        };
        Assert.Equal(0, await _terminal.RunAsync(line));
    }
}

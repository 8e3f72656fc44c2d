using Sched.Raft;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Raft;

/// <summary>Checks the operator message for each case. The policy's safety is checked by the simulator.</summary>
public sealed class FailedEntryPolicyTests
{
    private static readonly FailedEntry Entry = new()
    {
        Index = 17,
        Term = 3,
        Checksum = 0xfeed,
        CommandKind = "SubmitJobs",
        Caller = "billing",
        ErrorText = "",
        LastFailedBuild = "1",
        ClusterTimeMs = 3_600_000,
        IsUnacknowledged = true,
        IsInternalCommand = false,
        FailureCount = 2,
    };

    private static readonly FailedEntryInfo AllFail = new()
    {
        OwnStatus = new MemberStatus("a", "1", 16, IsServingLeader: false, Entry),
        OtherMembers = [Stopped("b"), Stopped("c")],
        MemberCount = 3,
        HasLaterCommand = false,
        LastAutoSkippedEntry = null,
    };

    [Fact]
    public void An_unacknowledged_entry_that_fails_everywhere_is_skipped() => Decides(
        FailedEntryStep.SkipEntry, "17", AllFail);

    [Fact]
    public void An_entry_that_failed_only_on_this_node_waits() => Decides(
        FailedEntryStep.Wait,
        "1|3|17",
        AllFail with { OtherMembers = [] });

    [Fact]
    public void An_entry_that_a_later_leader_has_applied_is_not_skipped() => Decides(
        FailedEntryStep.StayReadOnly,
        "17",
        AllFail with { HasLaterCommand = true });

    [Fact]
    public void An_entry_that_its_proposer_did_not_record_is_not_skipped() => Decides(
        FailedEntryStep.StayReadOnly,
        "17",
        With(Entry with { IsUnacknowledged = false }));

    [Fact]
    public void An_entry_with_the_leaders_own_command_is_not_skipped() => Decides(
        FailedEntryStep.StayReadOnly,
        "17|AdvanceTime",
        With(Entry with { IsInternalCommand = true, CommandKind = "AdvanceTime" }));

    [Theory]
    [InlineData(2, 20, 9, FailedEntryStep.StayReadOnly)]
    [InlineData(2, 20, 10, FailedEntryStep.SkipEntry)]
    [InlineData(3, 20, 9, FailedEntryStep.SkipEntry)]
    [InlineData(3, 16, 9, FailedEntryStep.StayReadOnly)]
    public void A_second_failed_entry_within_ten_minutes_is_kept_unless_both_were_in_flight(
        long term, long recordIndex, int minutes, FailedEntryStep step)
    {
        var gone = new SkippedEntry(11, term, recordIndex, Entry.ClusterTimeMs - (minutes * 60_000));

        Assert.Equal(step, FailedEntryPolicy.DecideNextStep(AllFail with { LastAutoSkippedEntry = gone }).NextStep);
    }

    [Fact]
    public void An_entry_that_blocks_the_cluster_is_retried_after_a_restart() => Assert.Equal(
        FailedEntryStep.TryAgain,
        FailedEntryPolicy.DecideNextStep(With(Entry with { IsInternalCommand = true, FailureCount = 1 })).NextStep);

    [Fact]
    public void A_member_that_could_apply_the_entry_continues()
    {
        var able = new MemberStatus("c", "2", 18, IsServingLeader: false, FailedEntry: null);

        Decides(FailedEntryStep.LetLead, "c|17", AllFail with { OtherMembers = [Stopped("b"), able] }, "c");
        Decides(
            FailedEntryStep.TakeCheckpoint,
            "c|17",
            AllFail with { OtherMembers = [Stopped("b"), able with { IsServingLeader = true }] },
            "c");
    }

    [Fact]
    public void A_failed_entry_is_retried_when_all_reachable_nodes_run_another_build()
    {
        var own = AllFail.OwnStatus with { Build = "2" };
        var mended = AllFail with { OwnStatus = own, OtherMembers = [Stopped("b") with { Build = "2" }] };

        Decides(FailedEntryStep.TryAgain, "2|17", mended);
        Assert.Equal(
            FailedEntryStep.SkipEntry,
            FailedEntryPolicy.DecideNextStep(mended with { OtherMembers = [Stopped("b")] }).NextStep);
    }

    private static MemberStatus Stopped(string name) => new(name, "1", 16, IsServingLeader: false, Entry);

    private static FailedEntryInfo With(FailedEntry entry) => AllFail with
    {
        OwnStatus = AllFail.OwnStatus with { FailedEntry = entry },
        OtherMembers = [.. AllFail.OtherMembers.Select(other => other with { FailedEntry = entry })],
    };

    private static void Decides(FailedEntryStep step, string data, FailedEntryInfo facts, string? member = null)
    {
        var decision = FailedEntryPolicy.DecideNextStep(facts);
        Assert.Equal(new FailedEntryDecision(step, decision.Reason, member), decision);
        Golden.Check(decision.Reason, data);
    }
}

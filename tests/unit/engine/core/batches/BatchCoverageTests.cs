using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// Checks that the random commands combine batches with other features. Otherwise the model tests would pass without
/// covering those combinations.
/// </summary>
public sealed class BatchCoverageTests
{
    private readonly HashSet<Combination> _reached = [];

    // The state before the current log entry was applied.
    private ModelBatch[] _batches = [];
    private HashSet<ModelRun> _deadMembers = [];

    private enum Combination
    {
        DuplicateOfExpiredMember,
        OpenRejectedByQuota,
        FollowUpJoined,
        FollowUpRejected,
        MemberReplacedByUniqueKey,
        DeadMemberCancelled,
        DeadMemberDeleted,
        DeadMemberRequeued,
        BatchAccepted,
        BatchExpired,
        ScheduleRunBatchFailed,
    }

    [Fact]
    public void Random_commands_reach_each_combination_of_batches_with_other_features()
    {
        foreach (var seed in Enumerable.Range(0, RandomCommandTests.Lists).Where(CommandGenerator.IsAboutBatches))
        {
            (_batches, _deadMembers) = ([], []);
            RandomList.RunWithoutDrain(seed, Observe);
        }

        Assert.Empty(Enum.GetValues<Combination>().Except(_reached));
    }

    private void Observe(ModelCheckedEngine engine)
    {
        var state = engine.State;
        foreach (var (command, result) in engine.Commands.Zip(engine.Results))
        {
            ObserveCommand(command, result, state);
        }

        ModelRun[] members = [.. state.Batches.SelectMany(static batch => batch.Members)];
        Note(Combination.FollowUpJoined, members.Any(static run => run.Spec.SourceFollowUp is not null));
        Note(Combination.FollowUpRejected, state.Batches.Any(static batch => batch.Rejected > 0));
        Note(
            Combination.MemberReplacedByUniqueKey,
            members.Any(static run => run is { ReplacedBy: not 0, Spec.Spec.Unique: not null }));
        Note(Combination.BatchExpired, _batches.Except(state.Batches).Any(
            batch => batch.Members.Count > 0 && batch.HasExpired(state.SteadyMs)));
        Note(
            Combination.ScheduleRunBatchFailed,
            state.Batches.Any(static batch => batch is { Run: not null, IsDone: true, HasFailed: true }));

        _batches = [.. state.Batches];
        _deadMembers = [.. members.Where(static run => run.State == RunState.Dead)];
    }

    private void ObserveCommand(Command command, Result result, ModelState state)
    {
        switch (command)
        {
            case SubmitJobs:
                Note(Combination.DuplicateOfExpiredMember, RunsWith(ResultCode.Duplicate).Any(
                    run => run.Batch is not null && !state.Exists(run)));
                break;
            case OpenBatch:
                Note(
                    Combination.OpenRejectedByQuota,
                    result.Code is ResultCode.JobQuota or ResultCode.PayloadQuota or ResultCode.SubmitQuota);
                break;
            case AcceptBatch:
                Note(Combination.BatchAccepted, result.Code == ResultCode.Done);
                break;
            case CancelJobs:
                Note(Combination.DeadMemberCancelled, ChangedDeadMember());
                break;
            case DeleteJobs:
                Note(Combination.DeadMemberDeleted, ChangedDeadMember());
                break;
            case RequeueJobs:
                Note(Combination.DeadMemberRequeued, ChangedDeadMember());
                break;
        }

        IEnumerable<ModelRun> RunsWith(ResultCode code) =>
            result.Items.Where(item => item.Code == code).Select(item => state.Runs[item.RunSeq]);

        // Remove changed jobs from the set, so that later commands in the same entry do not count them as dead.
        bool ChangedDeadMember() => _deadMembers.RemoveWhere(RunsWith(ResultCode.Done).Contains) > 0;
    }

    private void Note(Combination combination, bool isReached)
    {
        if (isReached)
        {
            _reached.Add(combination);
        }
    }
}

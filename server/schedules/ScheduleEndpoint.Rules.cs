using Grpc.Core;
using Sched.V1;

namespace Sched.Server.Schedules;

/// <summary>How a change treats a stored schedule whose timing rules would no longer be accepted.</summary>
internal sealed partial class ScheduleEndpoint
{
    /// <summary>
    /// Rejects ambiguous rules and a first run that is out of reach, unless the stored schedule has them. The put must
    /// be the one that the converter has just accepted.
    /// </summary>
    private async Task<ApiError?> ValidateNewRulesAsync(
        ScheduleRequestConverter converter, PutSchedule put, string field, string ns, ServerCallContext context)
    {
        var (times, timesField) = (put.Schedule.Times, $"{field}.schedule.times");
        var tooLate = converter.ValidateFirstRun(timesField);
        var error = AmbiguousRules.Validate(timesField, times) | tooLate;
        if (error is null)
        {
            return null;
        }

        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        if (await _scheduleLookup.FindScheduleAsync(ns, put.Schedule.Name) is not var (_, revision, queue)
            || !_authorizer.CanSee(Caller.FromContext(context), ns, in revision))
        {
            return error;
        }

        var stored = ScheduleMapper.ReadStoredSpec(in revision, queue).Times;
        var isUnchanged = ScheduleRequestConverter.Normalize(stored).Equals(ScheduleRequestConverter.Normalize(times));
        return AmbiguousRules.Validate(timesField, times, stored) | (isUnchanged ? null : tooLate);
    }

    /// <summary>
    /// Handles a change that waits for a schedule to be planned, if planning fails. A put can be retried afterward,
    /// and any other change gets an error.
    /// </summary>
    private async Task<ApiError?> HandlePlanningFailureAsync(string ns, string name, bool isPut)
    {
        if (_scheduleLookup.FindScheduleView(ns, name) is not { } view
            || node.Runtime.FindPlanningFailure(view.Seq) is not { } failure)
        {
            return null;
        }

        if (!isPut)
        {
            return ApiErrors.InvalidField(
                "names", $"the next runs of schedule '{name}' cannot be computed, so it does not fire. Put other "
                + $"times, or delete it. {failure.Error.Message}");
        }

        await node.Runtime.AbandonDefinitionAsync(failure);
        return null;
    }
}

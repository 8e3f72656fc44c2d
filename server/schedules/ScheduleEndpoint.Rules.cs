using Grpc.Core;
using Sched.V1;

namespace Sched.Server.Schedules;

/// <summary>How a change treats a stored schedule whose timing rules would no longer be accepted.</summary>
internal sealed partial class ScheduleEndpoint
{
    /// <summary>Rejects ambiguous rules, except those that the stored schedule has. The put must be valid.</summary>
    private async Task<ApiError?> ValidateNewRulesAsync(
        PutSchedule put, string field, string ns, ServerCallContext context)
    {
        var (times, timesField) = (put.Schedule.Times, $"{field}.schedule.times");
        var error = AmbiguousRules.Validate(timesField, times);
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

        return AmbiguousRules.Validate(timesField, times, ScheduleMapper.ReadStoredSpec(in revision, queue).Times);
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

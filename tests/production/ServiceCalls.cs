using Sched.V1;

namespace Sched.Tests.Production;

/// <summary>The services that <see cref="OperatorCalls"/> lacks.</summary>
internal static class ServiceCalls
{
    public static JobService.JobServiceClient JobCalls(this Sdk.SchedClient client) => new(client.Invoker);

    public static ScheduleService.ScheduleServiceClient ScheduleCalls(this Sdk.SchedClient client) =>
        new(client.Invoker);

    /// <exception cref="InvalidOperationException">The schedule was rejected.</exception>
    public static async Task PutAsync(this Sdk.SchedClient client, string space, PutSchedule put)
    {
        var response = await client.ScheduleCalls().PutSchedulesAsync(new() { Namespace = space, Schedules = { put } });
        if (response.Results[0].Error is { } error)
        {
            throw new InvalidOperationException($"The schedule {put.Schedule.Name} was rejected: {error}");
        }
    }
}

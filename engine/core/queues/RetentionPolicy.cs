namespace Sched.Engine;

/// <summary>How many hours a queue's finished runs are retained. Zero means the default.</summary>
public readonly record struct RetentionPolicy(int SucceededHours, int FailedHours)
{
    public const long HourMs = 3_600_000;

    public int GetRetentionHours(RunState state) => state == RunState.Succeeded
        ? SucceededHours == 0 ? Limits.DefaultSuccessRetentionHours : SucceededHours
        : FailedHours == 0 ? Limits.DefaultFailureRetentionHours : FailedHours;
}

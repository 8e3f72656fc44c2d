using static Sched.Sdk.Internal.FieldErrors;

namespace Sched.Sdk.Internal;

/// <summary>Applies the cluster's rules for the form of a change to a fairness key.</summary>
internal static class KeyValidator
{
    private const int MaxConcurrency = 1_000_000;
    private const int MaxJobsPerPeriod = 1_000_000;
    private const int MaxWeight = 100;
    private const long MaxRefillMs = 30 * DayMs;

    public static void ValidateNames(FieldErrors errors, string queue, string key)
    {
        errors.Add("queue", FieldRules.CheckName(queue));
        errors.Add("key", FieldRules.CheckName(key));
    }

    /// <summary>Validates the result of <see cref="Messages.ToPutOverride"/>.</summary>
    public static void ValidateLimits(FieldErrors errors, V1.KeyLimits limits)
    {
        errors.AddIf(
            limits is { MaxConcurrency: 0, Rate: null, Weight: 0 }, "limits",
            "it is empty. Set a limit or the weight, or remove the override.");
        errors.CheckCount("limits.max_concurrency", limits.MaxConcurrency, MaxConcurrency);
        errors.CheckCount("limits.weight", limits.Weight, MaxWeight);
        if (limits.Rate is { } rate)
        {
            errors.CheckCount("limits.rate.count", rate.Count, MaxJobsPerPeriod);
            errors.CheckCount("limits.rate.burst", rate.Burst, MaxJobsPerPeriod);
            errors.CheckDuration("limits.rate.period", rate.Period, 1, DayMs, "1 ms to 1 day");
            errors.AddIf(
                rate.Burst * Math.Clamp(ToMs(rate.Period), 0, DayMs) / rate.Count > MaxRefillMs, "limits.rate.burst",
                "it would take more than 30 days to refill.");
        }
    }
}

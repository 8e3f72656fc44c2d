namespace Sched.Sdk.Internal;

/// <summary>Applies the cluster's rules for the form of a change to a fairness key.</summary>
internal static class KeyValidator
{
    private const long MaxRefillMs = 30 * TimeSpan.MillisecondsPerDay;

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
        errors.Add("limits.max_concurrency", FieldRanges.KeyLimits.MaxConcurrency.Check(limits.MaxConcurrency));
        errors.Add("limits.weight", FieldRanges.KeyLimits.Weight.Check(limits.Weight));
        if (limits.Rate is { } rate)
        {
            errors.Add("limits.rate.count", FieldRanges.Rate.Count.Check(rate.Count));
            errors.Add("limits.rate.burst", FieldRanges.Rate.Burst.Check(rate.Burst));
            errors.Add("limits.rate.period", FieldRanges.Rate.Period.Check(rate.Period));
            var periodMs = Math.Clamp(DurationRange.ToMs(rate.Period), 0, FieldRanges.Rate.Period.MaxMs);
            errors.AddIf(
                rate.Burst * periodMs / rate.Count > MaxRefillMs, "limits.rate.burst",
                "it would take more than 30 days to refill.");
        }
    }
}

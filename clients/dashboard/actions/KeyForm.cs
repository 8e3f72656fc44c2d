using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>The form for a fairness key's override. An empty field means the queue's per-key limit.</summary>
public sealed class KeyForm
{
    /// <param name="present">The current override; null for none.</param>
    /// <param name="fields">The submitted fields.</param>
    public KeyForm(V1.KeyLimits? present, FormFields fields)
    {
        ArgumentNullException.ThrowIfNull(fields);
        Fields = fields;
        var rate = fields.Rate("rate", "burst", present?.Rate is not { } known ? null : new RateLimit
        {
            Count = known.Count,
            Period = known.Period?.ToTimeSpan() ?? TimeSpan.FromSeconds(1),
            Burst = known.Burst,
        });
        var limits = new V1.KeyLimits
        {
            Rate = rate is null
                ? null
                : new() { Count = rate.Count, Period = rate.Period.ToDuration(), Burst = rate.Burst },
            MaxConcurrency = ReadNumber("flight", present?.MaxConcurrency, FieldRanges.KeyLimits.MaxConcurrency),
            Weight = ReadNumber("weight", present?.Weight, FieldRanges.KeyLimits.Weight),
        };
        Result = limits is { Rate: null, MaxConcurrency: 0, Weight: 0 } ? null : limits;
    }

    public FormFields Fields { get; }

    /// <summary>The current override with the user's edits; null for none.</summary>
    public V1.KeyLimits? Result { get; }

    private int ReadNumber(string name, int? present, NumberRange range) =>
        Fields.Number(name, present is 0 ? null : present, range) ?? 0;
}

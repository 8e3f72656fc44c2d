using System.Collections;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;

namespace Sched.Dashboard;

/// <summary>Lists every condition of a job filter, so that a new field cannot be left out.</summary>
internal static class FilterDescriber
{
    /// <summary>The conditions: <c>key: acme · states: scheduled, ready</c>.</summary>
    public static string Of(V1.JobFilter? filter, Clock clock) => string.Join(" · ", V1.JobFilter.Descriptor.Fields
        .InFieldNumberOrder()
        .Where(static field => field.FieldNumber != V1.JobFilter.WithoutCommandsFieldNumber)
        .Select(field => (field.Name, Text: TextOf(field.Accessor.GetValue(filter ?? new()), clock)))
        .Where(static each => each.Text.Length > 0)
        .Select(static each => $"{each.Name.Replace('_', ' ')}: {each.Text}"));

    private static string TextOf(object? value, Clock clock) => value switch
    {
        string text => text,
        true => "yes",
        Timestamp time => clock.Format(time.ToDateTimeOffset()),
        MapField<string, string> labels => string.Join(", ", labels.Select(static each => $"{each.Key}={each.Value}")),
        IList states => string.Join(", ", states.Cast<object>()).ToLowerInvariant(),
        _ => "",
    };
}

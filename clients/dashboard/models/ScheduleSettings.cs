using System.Collections;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;

namespace Sched.Dashboard;

/// <summary>Lists the fields that a definition sets, from the protocol, so that none can be forgotten.</summary>
internal static class ScheduleSettings
{
    /// <summary>Returns each field's path, such as <c>job.retry.backoff</c>, and its value.</summary>
    public static IEnumerable<(string Path, string Text)> List(IMessage message, string prefix = "") =>
        message.Descriptor.Fields.InDeclarationOrder()
            .Where(field => IsSet(field, message))
            .SelectMany(field => field.Accessor.GetValue(message) is IMessage inner and not (Duration or Timestamp)
                ? List(inner, $"{prefix}{field.Name}.")
                : [(prefix + field.Name, Format(field.Accessor.GetValue(message)))]);

    /// <summary>Turns a path into a label: <c>Job retry backoff</c>.</summary>
    public static string LabelOf(string path)
    {
        var words = string.Join(' ', path.Split('.', '_').SkipWhile(static word => word is "times" or "policy"));
        return $"{char.ToUpperInvariant(words[0])}{words[1..]}".Replace("Dst", "DST", StringComparison.Ordinal);
    }

    private static bool IsSet(FieldDescriptor field, IMessage message) => field.HasPresence
        ? field.Accessor.HasValue(message)
        : field.Accessor.GetValue(message) is var value && (value is System.Enum ? (int)value : value)
            is not ("" or false or 0 or 0L or ByteString { IsEmpty: true } or ICollection { Count: 0 });

    private static string Format(object? value) => value switch
    {
        Duration { Seconds: < 0 } => DurationFormat.None,
        Duration span => DurationFormat.Of(span.ToTimeSpan()),
        Timestamp time => time.ToDateTime().ToString("yyyy-MM-dd HH:mm:ss.FFF 'UTC'", CultureInfo.InvariantCulture),
        ByteString bytes => ScheduleProperties.Describe(bytes.Memory),
        IDictionary<string, string> map => string.Join(
            ", ", map.Select(static pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal)),
        IList list => string.Join(", ", list.Cast<object>().Select(Format)),
        System.Enum choice => JsonNamingPolicy.KebabCaseLower.ConvertName($"{choice}"),
        true => "yes",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };
}

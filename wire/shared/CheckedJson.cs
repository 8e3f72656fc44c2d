using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sched;

/// <summary>Serializes an application's values as JSON, and throws instead of losing data.</summary>
public static class CheckedJson
{
    private const string Guarded = "A trimmed or AOT-compiled application has no reflection by default.";

    /// <summary>
    /// Creates JSON options like ASP.NET Core's, but stricter: a missing required property is an error, so that a
    /// renamed property does not silently become null. If reflection is disabled, the application must register its
    /// types.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Guarded)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Guarded)]
    public static JsonSerializerOptions NewOptions() => new(JsonSerializerDefaults.Web)
    {
        TypeInfoResolver = JsonSerializer.IsReflectionEnabledByDefault
            ? new DefaultJsonTypeInfoResolver()
            : JsonTypeInfoResolver.Combine(),
        IncludeFields = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>
    /// Serializes a value and checks that it round-trips. This is done per value, because data loss can depend on the
    /// content: a list without a setter loses nothing while it is empty.
    /// </summary>
    /// <exception cref="JsonException">The value would lose data.</exception>
    public static byte[] Write(object? value, JsonTypeInfo type)
    {
        var payload = JsonSerializer.SerializeToUtf8Bytes(value, type);
        var again = JsonSerializer.SerializeToUtf8Bytes(JsonSerializer.Deserialize(payload, type), type);

        // Fall back to a structural comparison, because dictionary entries may be reordered.
        return again.AsSpan().SequenceEqual(payload)
            || JsonElement.DeepEquals(JsonElement.Parse(again), JsonElement.Parse(payload))
            ? payload
            : throw new JsonException(
                "It does not survive a JSON round trip. Each property needs a public setter, 'init', or a parameter "
                + "of the constructor. Mark properties that may be dropped with [JsonIgnore].");
    }

    /// <summary>Deserializes a value that this or another build has written.</summary>
    /// <exception cref="JsonException">This build cannot deserialize the value without losing data.</exception>
    public static object? Read(JsonElement sent, JsonTypeInfo type)
    {
        ArgumentNullException.ThrowIfNull(type);
        var value = sent.Deserialize(type);
        RenamedPropertyDetector.Check(sent, type);
        return value;
    }

    /// <summary>True for the exceptions that the serializer throws on a type mismatch or an unsupported type.</summary>
    public static bool IsSerializerError(Exception error) =>
        error is JsonException or NotSupportedException or InvalidOperationException;
}

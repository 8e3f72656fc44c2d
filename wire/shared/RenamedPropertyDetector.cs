using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sched;

/// <summary>
/// Detects properties that were renamed while their jobs were queued. If a JSON object has an unknown property and also
/// lacks an expected one, a property was probably renamed, and deserializing would lose its value.
/// </summary>
internal static class RenamedPropertyDetector
{
    /// <summary>Checks a JSON value and all its nested values for renamed properties.</summary>
    /// <exception cref="JsonException">A property seems to be renamed.</exception>
    public static void Check(JsonElement sent, JsonTypeInfo type)
    {
        if (Nullable.GetUnderlyingType(type.Type) is { } inner)
        {
            Check(sent, inner, type.Options);
        }
        else if (type.Kind == JsonTypeInfoKind.Object && sent.ValueKind == JsonValueKind.Object)
        {
            CheckObject(sent, type);
        }
        else if (sent.ValueKind == JsonValueKind.Object && sent.TryGetProperty("$values", out var items))
        {
            Check(items, type);
        }
        else
        {
            foreach (var item in ItemsOf(sent, type.Kind))
            {
                Check(item, type.ElementType!, type.Options);
            }
        }
    }

    private static void Check(JsonElement sent, Type type, JsonSerializerOptions json)
    {
        if (sent.ValueKind is JsonValueKind.Object or JsonValueKind.Array && json.TryGetTypeInfo(type, out var info))
        {
            Check(sent, info);
        }
    }

    private static IEnumerable<JsonElement> ItemsOf(JsonElement sent, JsonTypeInfoKind kind) =>
        (kind, sent.ValueKind) switch
        {
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Array) => sent.EnumerateArray(),
            (JsonTypeInfoKind.Dictionary, JsonValueKind.Object) =>
                sent.EnumerateObject().Select(static entry => entry.Value),
            _ => [],
        };

    private static void CheckObject(JsonElement sent, JsonTypeInfo declared)
    {
        var type = DerivedTypeOf(sent, declared) ?? declared;
        string? unknown = null;
        foreach (var each in sent.EnumerateObject())
        {
            var name = each.Name;
            var property = type.Properties.FirstOrDefault(known => AreEqual(known.Name, name));
            if (property is { CustomConverter: null })
            {
                Check(each.Value, property.PropertyType, type.Options);
            }
            else if (property is null && !IsMark(name, declared))
            {
                unknown ??= name;
            }
        }

        if (unknown is not null
            && !type.Properties.Any(static property => property.IsExtensionData)
            && type.Properties.FirstOrDefault(property => IsMissing(property, sent)) is { } missing)
        {
            throw new JsonException(
                $"It has an unknown property '{unknown}' and is missing '{missing.Name}'. If that is its new "
                + $"name, add [JsonPropertyName(\"{unknown}\")] to it. Otherwise keep '{unknown}' until these jobs "
                + "have finished.");
        }
    }

    private static JsonTypeInfo? DerivedTypeOf(JsonElement sent, JsonTypeInfo declared) =>
        declared.PolymorphismOptions is { } types
        && sent.TryGetProperty(types.TypeDiscriminatorPropertyName, out var mark)
            ? types.DerivedTypes.Where(each => $"{each.TypeDiscriminator}" == $"{mark}")
                .Select(each => declared.Options.GetTypeInfo(each.DerivedType)).FirstOrDefault()
            : null;

    // The serializer's metadata names, such as $id and $ref, are not properties.
    private static bool IsMark(string name, JsonTypeInfo declared) =>
        name.StartsWith('$') || name == declared.PolymorphismOptions?.TypeDiscriminatorPropertyName;

    private static bool IsMissing(JsonPropertyInfo property, JsonElement sent) =>
        (property.Set is not null || property.AssociatedParameter is not null)
        && !sent.EnumerateObject().Any(each => AreEqual(each.Name, property.Name));

    private static bool AreEqual(string name, string other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);
}

using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sched.Sdk;
using Sched.Wire.Api.Json;

namespace Sched.Hosting;

/// <summary>
/// Serializes messages and method arguments as JSON. Needs no reflection if the serializer options have type metadata.
/// Throws if a public property would not survive a round trip.
/// </summary>
internal static class PayloadSerializer
{
    public const string ContentType = "application/json";

    /// <summary>Creates the options that an application can add to.</summary>
    public static JsonSerializerOptions NewOptions()
    {
        var json = CheckedJson.NewOptions();
        json.Encoder = MinimalJsonEncoder.Instance;
        return json;
    }

    /// <summary>Finalizes the options. Call this after the application has added its types.</summary>
    public static void Complete(JsonSerializerOptions json)
    {
        // Added last, so that the application's own converters take precedence.
        json.Converters.Add(new EnumNameConverter());
        json.TypeInfoResolver = JsonTypeInfoResolver.Combine([.. json.TypeInfoResolverChain])
            .WithAddedModifier(RejectDerivedObjects);

        // Freeze the options. Mutable options rebuild the type metadata on every call.
        json.MakeReadOnly();
    }

    /// <exception cref="NotSupportedException">The message would lose data.</exception>
    public static byte[] Write(Type type, object? message, JsonSerializerOptions json)
    {
        var info = json.GetTypeInfo(type);
        try
        {
            return CheckedJson.Write(message, info);
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            throw new NotSupportedException(
                $"This {type.Name} cannot be a message, because it cannot be serialized as JSON: {error.Message}",
                error);
        }
    }

    /// <exception cref="ArgumentException">The value is a cancellation token, so the caller has omitted it.</exception>
    public static byte[] WriteSignal<T>(T value, JsonSerializerOptions json) => value is CancellationToken
        ? throw new ArgumentException("A signal needs a value before the cancellation token: pass true.", nameof(value))
        : Write(typeof(T), value, json);

    /// <exception cref="JobFailedException">The payload is not JSON, so no other build can read it either.</exception>
    public static JsonDocument Parse(JobContext job)
    {
        try
        {
            return JsonDocument.Parse(job.Payload);
        }
        catch (JsonException error)
        {
            throw JobFailedException.OfSerializer("The payload is not valid JSON", error);
        }
    }

    /// <exception cref="UnreadableMessageException">This build cannot read the payload.</exception>
    public static T Read<T>(JobContext job, JsonSerializerOptions json)
    {
        try
        {
            using var payload = Parse(job);
            return (T)(CheckedJson.Read(payload.RootElement, json.GetTypeInfo(typeof(T)))
                ?? throw new JsonException($"Expected a {typeof(T).Name}, but got null."));
        }
        catch (Exception error) when (CheckedJson.IsSerializerError(error))
        {
            throw new UnreadableMessageException(error);
        }
    }

    /// <exception cref="JobFailedException">
    /// The result would lose data. A retry would repeat the work and fail again.
    /// </exception>
    public static byte[] WriteResult(object? result, JsonTypeInfo type)
    {
        try
        {
            return CheckedJson.Write(result, type);
        }
        catch (Exception error) when (CheckedJson.IsSerializerError(error))
        {
            throw JobFailedException.OfSerializer(
                $"The handler finished, but its {type.Type.Name} cannot be serialized as JSON", error);
        }
    }

    /// <exception cref="JsonException">The result is not a <typeparamref name="T"/>.</exception>
    public static T ReadResult<T>(ReadOnlyMemory<byte> result, JsonSerializerOptions json)
    {
        using var document = JsonDocument.Parse(result);
        return (T)CheckedJson.Read(document.RootElement, json.GetTypeInfo(typeof(T)))!;
    }

    // Rejects instances of derived classes. Only the declared type's properties would be serialized, and the round-trip
    // check would not detect the loss.
    private static void RejectDerivedObjects(JsonTypeInfo type)
    {
        // Unregister derived types that have no type discriminator, because they would be deserialized as the base
        // class.
        if (type.PolymorphismOptions is { DerivedTypes: var derived })
        {
            foreach (var unnamed in derived.Where(static each => each.TypeDiscriminator is null).ToArray())
            {
                derived.Remove(unnamed);
            }

            type.PolymorphismOptions = derived.Count == 0 ? null : type.PolymorphismOptions;
        }

        if (type is { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false, PolymorphismOptions: null })
        {
            type.OnSerializing += value =>
            {
                // Treat a runtime-generated class, such as an EF Core proxy, as its base class. It adds no data.
                var actual = value.GetType() is { Assembly.IsDynamic: true } proxy ? proxy.BaseType! : value.GetType();
                if (actual != type.Type)
                {
                    throw new JsonException(
                        $"Its {actual.Name} would be deserialized as a {type.Type.Name}. Add "
                        + $"[JsonDerivedType(typeof({actual.Name}), \"NAME\")] to {type.Type.Name}.");
                }
            };
        }
    }
}

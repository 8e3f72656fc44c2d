using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>A parameter of a method that jobs call: converts its argument to and from JSON.</summary>
internal sealed class CallParameter(ParameterInfo parameter)
{
    private const string Untyped = "JSON does not preserve the type of an 'object'. Declare a specific type.";

    public string Name => parameter.Name!;

    /// <summary>
    /// Whether the argument is stored in the payload. False for CancellationToken and JobContext, which the worker
    /// supplies.
    /// </summary>
    public bool IsInPayload => Type != typeof(CancellationToken) && Type != typeof(JobContext);

    /// <summary>Why this parameter prevents jobs from calling the method; null if it is supported.</summary>
    public string? BlockingReason =>
        (parameter.ParameterType.IsByRef && !parameter.IsIn) || Type.IsByRefLike
            ? $"'{Name}' is a ref, out or ref struct parameter"
        : Type == typeof(object) && !parameter.IsOptional ? $"JSON does not preserve the type of '{Name}'"
        : null;

    // The parameter's type, without any 'in' modifier.
    private Type Type { get; } =
        parameter.ParameterType.IsByRef ? parameter.ParameterType.GetElementType()! : parameter.ParameterType;

    private bool IsParams =>
        parameter.IsDefined(typeof(ParamArrayAttribute)) || parameter.IsDefined(typeof(ParamCollectionAttribute));

    /// <summary>
    /// Serializes an argument. Null is valid even for a type that JSON cannot represent, such as a delegate.
    /// </summary>
    /// <exception cref="JsonException">The argument would lose data.</exception>
    public JsonNode? Write(object? argument, JsonSerializerOptions json) =>
        argument is null ? null
        : Type == typeof(object) ? throw new JsonException(Untyped)
        : JsonNode.Parse(CheckedJson.Write(argument, json.GetTypeInfo(Type)));

    /// <summary>Returns the argument for an attempt: from the worker, from the payload, or the default value.</summary>
    /// <exception cref="JsonException">The argument is missing, or does not fit the parameter.</exception>
    public object? Read(
        JsonElement payload, JsonSerializerOptions json, JobContext job, CancellationToken cancellationToken) =>
        Type == typeof(CancellationToken) ? cancellationToken
        : Type == typeof(JobContext) ? job
        : payload.TryGetProperty(Name, out var argument) ? Read(argument, json)
        : parameter.IsOptional ? DefaultValue()
        : IsParams ? Read(JsonElement.Parse("[]"), json)
        : throw new JsonException($"It has no argument for the parameter '{Name}'. Make the parameter optional.");

    private object? Read(JsonElement argument, JsonSerializerOptions json)
    {
        try
        {
            return argument.ValueKind == JsonValueKind.Null && !Type.IsValueType ? null
                : Type == typeof(object) ? throw new JsonException(Untyped)
                : ReadExactly(argument, json.GetTypeInfo(Type));
        }
        catch (Exception error) when (CheckedJson.IsSerializerError(error))
        {
            throw new JsonException($"The argument '{Name}' cannot be read as {Type}. {error.Message}", error);
        }
    }

    // Rejects lossy conversions. If the parameter's type has changed, the serializer could turn "01067" into 1067,
    // round a long, or produce an undefined enum value.
    private static object? ReadExactly(JsonElement argument, JsonTypeInfo type)
    {
        var value = CheckedJson.Read(argument, type);
        var isExact = value switch
        {
            Enum member => argument.ValueKind != JsonValueKind.Number || Enum.IsDefined(member.GetType(), member)
                || member.GetType().IsDefined(typeof(FlagsAttribute)),
            not null when value is decimal || value.GetType().IsPrimitive =>
                JsonElement.DeepEquals(argument, JsonSerializer.SerializeToElement(value, type)),
            _ => true,
        };
        return isExact ? value : throw new JsonException($"The conversion would change the value {argument}.");
    }

    // Returns the parameter's default value. Enum and native integer defaults need converting, because metadata stores
    // them as plain numbers. Null is fine for a value type, because Invoke replaces it with default(T).
    private object? DefaultValue() =>
        (parameter.HasDefaultValue ? parameter.DefaultValue : null, Nullable.GetUnderlyingType(Type) ?? Type) switch
        {
            ({ } number, { IsEnum: true } type) => Enum.ToObject(type, number),
            (int number, var type) when type == typeof(nint) => (nint)number,
            (uint number, var type) when type == typeof(nuint) => (nuint)number,
            (var value, _) => value,
        };
}

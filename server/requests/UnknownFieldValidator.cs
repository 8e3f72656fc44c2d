using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Sched.Server.Requests;

/// <summary>
/// Finds the fields and enum values of a request that this version does not know. Ignoring one would do something other
/// than what a newer client asked for.
/// </summary>
internal static class UnknownFieldValidator
{
    private static readonly ConcurrentDictionary<MessageDescriptor, Shape> ShapesByMessageType = new();

    /// <summary>Returns an error for the first unknown field or enum value at any depth; null if none.</summary>
    public static ApiError? Validate(IMessage request) =>
        FindUnknown(request, GetShape(request.Descriptor)) is { } found
            ? ApiErrors.UnknownField(found.Path.Length == 0 ? "request" : found.Path, found.Description)
            : null;

    private static Finding? FindUnknown(IMessage message, Shape shape)
    {
        if (shape.UnknownFields.GetValue(message) is UnknownFieldSet unknown)
        {
            return new Finding("", $"{message.Descriptor.FullName} has no field {GetFirstFieldNumber(unknown)}");
        }

        foreach (var field in shape.Fields)
        {
            if (FindUnknownInField(field, field.Accessor.GetValue(message)) is { } found)
            {
                return found with { Path = found.Path.Length == 0 ? field.Name : $"{field.Name}.{found.Path}" };
            }
        }

        return null;
    }

    private static Finding? FindUnknownInField(FieldDescriptor field, object? value)
    {
        if (!field.IsRepeated)
        {
            return value is null ? null : FindUnknownInValue(field, value);
        }

        if (((ICollection)value!).Count == 0)
        {
            return null;
        }

        var itemField = GetItemField(field);
        foreach (var item in value is IDictionary map ? map.Values : (ICollection)value)
        {
            if (FindUnknownInValue(itemField, item) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private static Finding? FindUnknownInValue(FieldDescriptor field, object value) => field.FieldType switch
    {
        FieldType.Enum when field.EnumType.FindValueByNumber((int)value) is null =>
            new Finding("", $"{field.EnumType.FullName} has no value {(int)value}"),
        FieldType.Message when value is IMessage message => FindUnknown(message, GetShape(field.MessageType)),
        _ => null,
    };

    private static int GetFirstFieldNumber(UnknownFieldSet fields)
    {
        var bytes = new byte[fields.CalculateSize()];
        using var output = new CodedOutputStream(bytes);
        fields.WriteTo(output);
        using var input = new CodedInputStream(bytes);
        return WireFormat.GetTagFieldNumber(input.ReadTag());
    }

    private static FieldDescriptor GetItemField(FieldDescriptor field) =>
        field.IsMap ? field.MessageType.FindFieldByNumber(2) : field;

    // Generated messages keep their unknown fields private. The only public way to find them is to encode the message.
    private static Shape GetShape(MessageDescriptor descriptor) => ShapesByMessageType.GetOrAdd(
        descriptor,
        static type => new Shape(
            type.ClrType.GetField("_unknownFields", BindingFlags.Instance | BindingFlags.NonPublic)!,
            [
                .. type.Fields.InFieldNumberOrder()
                    .Where(static field => GetItemField(field).FieldType is FieldType.Message or FieldType.Enum),
            ]));

    /// <summary>Where a message type keeps its unknown fields, and its fields that hold messages or enums.</summary>
    private sealed record Shape(FieldInfo UnknownFields, FieldDescriptor[] Fields);

    private sealed record Finding(string Path, string Description);
}

using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Sched.Wire.Api.Json;

/// <summary>A JSON field and the location of its value in the message.</summary>
/// <param name="Name">The name in JSON.</param>
/// <param name="Within">The inlined messages that contain the field, outermost first.</param>
/// <param name="Field">The field.</param>
public sealed record JsonField(string Name, FieldDescriptor[] Within, FieldDescriptor Field)
{
    /// <inheritdoc cref="JsonShape.IsInline"/>
    internal bool IsInline { get; } = JsonShape.IsInline(Field);

    internal JsonEncodedText EncodedName { get; } = JsonEncodedText.Encode(Name);

    /// <summary>Returns the field's value in its own message; null if it is absent, empty, zero or false.</summary>
    internal Func<IMessage, object?> GetIfSet { get; } = CreateGetter(Field);

    /// <summary>Returns the message that contains this field, creating it if necessary.</summary>
    internal IMessage MakeOwnerIn(IMessage message) =>
        Within.Length == 0 ? message : Within.Aggregate(message, GetOrAdd);

    /// <summary>Returns the message in a field of <paramref name="owner"/>, creating it if necessary.</summary>
    public static IMessage GetOrAdd(IMessage owner, FieldDescriptor field)
    {
        if (field.Accessor.GetValue(owner) is not IMessage inner)
        {
            inner = field.MessageType.Parser.ParseFrom(ByteString.Empty);
            field.Accessor.SetValue(owner, inner);
        }

        return inner;
    }

    // Most of a response's fields are not set, so testing them is most of the work of writing it.
    private static Func<IMessage, object?> CreateGetter(FieldDescriptor field)
    {
        var accessor = field.Accessor;
        return field switch
        {
            { IsRepeated: true } => owner =>
                accessor.GetValue(owner) is var all && Unsafe.As<ICollection>(all).Count > 0 ? all : null,
            { FieldType: FieldType.Message } => accessor.GetValue,
            { HasPresence: true } => owner => accessor.HasValue(owner) ? accessor.GetValue(owner) : null,
            { FieldType: FieldType.String } => owner => accessor.GetValue(owner) is string { Length: > 0 } text
                ? text
                : null,
            { FieldType: FieldType.Bytes } => owner => accessor.GetValue(owner) is ByteString { Length: > 0 } bytes
                ? bytes
                : null,
            { FieldType: FieldType.Enum } => owner => accessor.GetValue(owner) is var name && (int)name != 0
                ? name
                : null,
            _ => owner => accessor.GetValue(owner) is not (false or 0 or 0L) and var value ? value : null,
        };
    }
}

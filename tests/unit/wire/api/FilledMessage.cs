using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Tests.Unit.Api;

/// <summary>Builds protobuf messages with every field set.</summary>
internal static class FilledMessage
{
    private const int MaxDepth = 6;

    /// <param name="type">The message type.</param>
    /// <param name="choice">Which field of each oneof is set.</param>
    /// <param name="depth">The current nesting depth.</param>
    public static IMessage Of(MessageDescriptor type, int choice, int depth = 0)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            var isChosen = field.RealContainingOneof is not { } oneof
                || oneof.Fields[choice % oneof.Fields.Count] == field;
            if (isChosen && depth < MaxDepth)
            {
                Fill(message, field, choice, depth);
            }
        }

        return message;
    }

    private static void Fill(IMessage message, FieldDescriptor field, int choice, int depth)
    {
        if (field.IsMap)
        {
            ((IDictionary)field.Accessor.GetValue(message)).Add(
                "a.b: ü", Value(field.MessageType.FindFieldByNumber(2), choice, depth));
        }
        else if (field.IsRepeated)
        {
            ((IList)field.Accessor.GetValue(message)).Add(Value(field, choice, depth));
        }
        else
        {
            field.Accessor.SetValue(message, Value(field, choice, depth));
        }
    }

    private static object Value(FieldDescriptor field, int choice, int depth) => field.FieldType switch
    {
        FieldType.String => $"\"{field.Name}\"\n",
        FieldType.Bool => true,
        FieldType.Int32 => int.MaxValue,
        FieldType.SInt32 => int.MinValue,
        FieldType.Int64 => long.MaxValue,
        FieldType.Bytes when field.GetOptions()?.GetExtension(JsonExtensions.JsonVerbatim) == true =>
            ByteString.CopyFrom("{\"n\": 1e400}"u8),
        FieldType.Bytes => ByteString.CopyFrom(choice % 2 == 0 ? "{\"n\": 1e400}"u8 : [0, 255]),
        FieldType.Enum => System.Enum.ToObject(
            field.EnumType.ClrType, field.EnumType.Values[1 + (choice % (field.EnumType.Values.Count - 1))].Number),
        _ when field.MessageType == Timestamp.Descriptor =>
            new Timestamp { Seconds = 1_900_000_000, Nanos = 5_000_000 },
        _ when field.MessageType == Duration.Descriptor => new Duration { Seconds = 93_784, Nanos = 5_000_000 },
        _ when field.MessageType == FieldMask.Descriptor => new FieldMask { Paths = { "times.cron", "labels" } },
        _ when field.Name is "on_success" or "on_dead" or "on_finish" => new JobSpec { Type = "next" },
        _ => Of(field.MessageType, choice, depth + 1),
    };
}

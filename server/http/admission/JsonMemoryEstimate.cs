using System.Buffers;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;
using Sched.Wire.Api;
using Sched.Wire.Api.Json;
using static Sched.Server.Http.RequestMemoryEstimate;

namespace Sched.Server.Http;

/// <summary>
/// Estimates the memory that <see cref="JsonReader"/> needs for a body, for the same quota as gRPC. The objects in a
/// payload are not parsed into messages, so they count only as values.
/// </summary>
internal static class JsonMemoryEstimate
{
    // The reader also allocates each message's path and its set of seen fields, but frees them right away.
    private const int ExtraBytesPerMessage = 128;

    public static long EstimateBytes(ReadOnlySequence<byte> body, MessageDescriptor type)
    {
        var bom = Encoding.UTF8.Preamble;
        var hasBom = new SequenceReader<byte>(body).IsNext(bom);
        var reader = new Utf8JsonReader(
            body.Slice(hasBom ? bom.Length : 0), new JsonReaderOptions { MaxDepth = Nesting.MaxLevels });
        var bytes = 0L;
        try
        {
            if (reader.Read())
            {
                AddValueBytes(ref reader, type, ref bytes);
            }
        }
        catch (JsonException)
        {
            // The parser stops at the same error.
        }

        return bytes;
    }

    // Adds the value at the reader's position. The type is null unless the value becomes a message, or a list of them.
    private static void AddValueBytes(ref Utf8JsonReader reader, MessageDescriptor? type, ref long bytes)
    {
        bytes += type is null ? BytesPerValue : GetEmptyBytes(type) + ExtraBytesPerMessage;
        if (reader.TokenType == JsonTokenType.StartArray)
        {
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                AddValueBytes(ref reader, type, ref bytes);
            }
        }
        else if (reader.TokenType == JsonTokenType.StartObject)
        {
            while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
            {
                var field = type is null ? null : FindField(ref reader, type);
                bytes += BytesPerValue * (field?.Within.Length ?? 0);
                reader.Read();
                var inner = field?.Field is { FieldType: FieldType.Message } known ? known.MessageType : null;

                // Each entry of a map is a message.
                AddValueBytes(ref reader, type is { IsMapEntry: true } ? type : inner, ref bytes);
            }
        }
    }

    private static JsonField? FindField(ref Utf8JsonReader reader, MessageDescriptor type)
    {
        try
        {
            return JsonShape.Of(type).Find(reader.GetString()!);
        }
        catch (InvalidOperationException)
        {
            // The name is not valid text. The parser reports that, but continues with the next field.
            return null;
        }
    }
}

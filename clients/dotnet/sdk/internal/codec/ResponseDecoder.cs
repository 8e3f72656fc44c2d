using System.Collections;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Sched.Sdk.Internal;

/// <summary>Decodes the values and errors in a response, in place and at any depth.</summary>
/// <param name="encoder">Applies the codec.</param>
/// <param name="mustDecode">
/// Whether a value that cannot be decoded throws <see cref="CodecException"/>. Otherwise it stays encoded. An error is
/// always decoded as far as possible.
/// </param>
/// <param name="cancellationToken">Cancels the codec's calls.</param>
internal readonly struct ResponseDecoder(PayloadEncoder encoder, bool mustDecode, CancellationToken cancellationToken)
{
    private const string PredecessorErrorHeader = "sched-parent-error";

    public async ValueTask<T> DecodeAsync<T>(T response)
    {
        // A job shows only the start of these values.
        if (response is IMessage message and not (V1.JobStep or V1.JobSignal))
        {
            foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
            {
                await DecodeFieldAsync(message, field);
            }
        }

        return response;
    }

    private async ValueTask DecodeFieldAsync(IMessage message, FieldDescriptor field)
    {
        switch (field.Accessor.GetValue(message))
        {
            case ByteString value when EncodedValue.IsEncoded(value.Span) && !IsTruncated(message, field):
                field.Accessor.SetValue(message, await DecodeValueAsync(value));
                break;
            case string error when field.Name == "error":
                field.Accessor.SetValue(message, await DecodeErrorAsync(error));
                break;
            case IDictionary<string, string> headers when headers.TryGetValue(PredecessorErrorHeader, out var error):
                headers[PredecessorErrorHeader] = await DecodeErrorAsync(error);
                break;
            case IMessage inner:
                await DecodeAsync(inner);
                break;
            case IList items:
                foreach (var item in items)
                {
                    await DecodeAsync(item);
                }

                break;
        }
    }

    private static bool IsTruncated(IMessage message, FieldDescriptor field) =>
        message.Descriptor.FindFieldByName($"{field.Name}_truncated")?.Accessor.GetValue(message) is true;

    private async ValueTask<ByteString> DecodeValueAsync(ByteString value)
    {
        try
        {
            return UnsafeByteOperations.UnsafeWrap(await encoder.DecodeAsync(value.ToStringUtf8(), cancellationToken));
        }
        catch (CodecException) when (!mustDecode)
        {
            return UndecodedValues.Add(value);
        }
    }

    private async ValueTask<string> DecodeErrorAsync(string error)
    {
        if (EncodedValue.WithoutData(error).Length == error.Length)
        {
            return error;
        }

        var (lines, text) = (error.Split('\n'), new List<byte>());
        try
        {
            foreach (var line in lines.Skip(1))
            {
                text.AddRange(await encoder.DecodeAsync(line, cancellationToken));
            }
        }
        catch (CodecException)
        {
            // The cluster has cut this copy of the error, or the key is missing.
        }

        return text.Count > 0 ? Encoding.UTF8.GetString([.. text]) : lines[0];
    }
}

using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;

namespace Sched;

/// <summary>
/// The part of a job's payload that a trigger replaces. For the <see cref="JobContentTypes"/>, the payload also says
/// what to run, which the parameters of a run must not change. For all other jobs, the input is the whole payload.
/// </summary>
public static class JobInput
{
    /// <summary>Returns a job's input; null if a trigger cannot replace it.</summary>
    public static byte[]? Of(string? contentType, ReadOnlySpan<byte> payload)
    {
        try
        {
            return FieldOf(contentType) is { } field
                ? Encoding.UTF8.GetBytes((string?)Parse(payload)[field] ?? "")
                : payload.ToArray();
        }
        catch (Exception error) when (error is FormatException || IsJsonError(error))
        {
            return null;
        }
    }

    /// <summary>Returns a job's payload with another input.</summary>
    /// <exception cref="FormatException">The job does not accept this input. The message gives the reason.</exception>
    public static byte[] Replace(string contentType, ReadOnlySpan<byte> payload, ReadOnlySpan<byte> input)
    {
        if (FieldOf(contentType) is not { } field)
        {
            return input.ToArray();
        }

        try
        {
            var json = Parse(payload);
            json[field] = Utf8.IsValid(input)
                ? Encoding.UTF8.GetString(input)
                : throw new FormatException($"it becomes the job's '{field}', which must be UTF-8 text.");
            using var output = new MemoryStream();
            using (var writer = new Utf8JsonWriter(
                output, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            {
                json.WriteTo(writer);
            }

            return output.ToArray();
        }
        catch (Exception error) when (IsJsonError(error))
        {
            throw new FormatException(
                $"it becomes the job's '{field}', but the stored payload is not a JSON object. Fix the schedule.",
                error);
        }
    }

    private static string? FieldOf(string? contentType) => contentType switch
    {
        JobContentTypes.HttpCall => "body",
        JobContentTypes.Command => "input",
        JobContentTypes.KubernetesJob => throw new FormatException(
            "a trigger cannot replace the template of a Kubernetes Job. Omit it, or submit a job instead."),
        _ => null,
    };

    private static JsonObject Parse(ReadOnlySpan<byte> payload) =>
        JsonNode.Parse(payload) as JsonObject ?? throw new JsonException();

    // A duplicate key throws ArgumentException. Invalid text, or a wrong type, throws InvalidOperationException.
    private static bool IsJsonError(Exception error) =>
        error is JsonException or ArgumentException or InvalidOperationException;
}

using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Google.Protobuf;
using Sched.V1;
using Sched.Wire.Api.Json;

namespace Sched.Wire.Api;

/// <summary>
/// Steps in a job's raw state, where they are below feature level 3 and where the clients of 1.0.0-rc.2 keep them:
/// <c>{"steps":[[NAME,STATUS],[NAME,STATUS,VALUE]]}</c>.
/// </summary>
public static class StateSteps
{
    // A step's value may be nested as deeply as its size allows.
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = FieldRanges.Step.ValueLength.Max };

    private static readonly string[] Statuses = ["", "started", "waiting", "done"];

    /// <summary>Returns null if the state has another format, as a raw save may have.</summary>
    /// <param name="state">The raw state.</param>
    /// <param name="readsRc1">Whether the format of 1.0.0-rc.1 counts. It does for workers, which continue it.</param>
    public static List<Step>? Parse(ReadOnlyMemory<byte> state, bool readsRc1 = true)
    {
        if (state.IsEmpty)
        {
            return [];
        }

        try
        {
            using var document = JsonDocument.Parse(state, Options);

            // A step whose value was lost has not finished.
            return document.RootElement.TryGetProperty("steps", out var steps)
                ? [.. steps.EnumerateArray().Where(static each => each[1].GetString() != "lost").Select(ParseStep)]
                : readsRc1 ? ParseRc1Steps(document.RootElement) : null;
        }
        catch (Exception error) when (
            error is JsonException or InvalidOperationException or KeyNotFoundException or IndexOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>Returns the state with this step added or replaced. If it waits, no other step does.</summary>
    /// <exception cref="JsonException">The step's value is not JSON.</exception>
    public static ReadOnlyMemory<byte> Write(List<Step> steps, Step? step)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = MinimalJsonEncoder.Instance });
        json.WriteStartObject();
        json.WriteStartArray("steps");
        foreach (var each in step is null ? steps : Fold([.. steps, step]))
        {
            var hasStoppedWaiting = each.State == StepState.StepWaiting && step?.State == StepState.StepWaiting
                && each.Name != step.Name;
            json.WriteStartArray();
            json.WriteStringValue(each.Name);
            json.WriteStringValue(Statuses[(int)(hasStoppedWaiting ? StepState.StepStarted : each.State)]);
            if (!each.Value.IsEmpty)
            {
                JsonDocument.Parse(each.Value.Memory, Options).Dispose();
                json.WriteRawValue(each.Value.Span, skipInputValidation: true);
            }

            json.WriteEndArray();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }

    // Keeps the last step with each name, in the place of the first.
    private static IEnumerable<Step> Fold(IEnumerable<Step> steps) =>
        steps.GroupBy(static step => step.Name, static (_, versions) => versions.Last());

    private static Step ParseStep(JsonElement step) => Array.IndexOf(Statuses, step[1].GetString()) is > 0 and var state
        ? CreateStep(step[0], (StepState)state, step.GetArrayLength() > 2 ? step[2] : null)
        : throw new JsonException();

    // Finished steps had no values: {"done":[NAME,...],"step":NAME,"cursor":VALUE,"waiting":BOOL}
    private static List<Step> ParseRc1Steps(JsonElement state)
    {
        var isWaiting = state.TryGetProperty("waiting", out var waiting) && waiting.GetBoolean();
        var hasCursor = state.TryGetProperty("cursor", out var cursor) && cursor.ValueKind != JsonValueKind.Null;
        var current = CreateStep(
            state.GetProperty("step"), isWaiting ? StepState.StepWaiting : StepState.StepStarted,
            hasCursor ? cursor : null);
        List<Step> done =
            [.. state.GetProperty("done").EnumerateArray().Select(name => CreateStep(name, StepState.StepFinished))];
        return isWaiting || hasCursor ? [.. done, current] : done;
    }

    private static Step CreateStep(JsonElement name, StepState state, JsonElement? value = null) => new()
    {
        Name = name.GetString() ?? throw new JsonException(),
        State = state,
        Value = value is { } json ? ByteString.CopyFrom(JsonMarshal.GetRawUtf8Value(json)) : ByteString.Empty,
    };
}

using System.Buffers;
using System.Text.Json;
using Sched.Wire.Api.Json;

namespace Sched.Sdk.Internal;

/// <summary>One step in a job's saved state.</summary>
/// <param name="Name">The step's name.</param>
/// <param name="Status">One of this type's constants, or a status that a later version has added.</param>
/// <param name="Data">The value, cursor or size, depending on the status; null if there is none.</param>
internal sealed record SavedStep(string Name, string Status, JsonElement? Data = null)
{
    public const string Started = "started";
    public const string Waiting = "waiting";
    public const string Done = "done";
    public const string Lost = "lost";

    /// <summary>Returns the step as it was before its suspension; null if it had saved nothing.</summary>
    public SavedStep? WithoutWait() => Status != Waiting ? this : Data is null ? null : this with { Status = Started };
}

/// <summary>
/// The saved state of a job with steps. All clients use the same format: <c>{"steps":[[NAME,STATUS,DATA],…]}</c>, in
/// the order in which the steps first saved.
/// </summary>
internal sealed class SavedSteps(IReadOnlyList<SavedStep> steps)
{
    public static readonly int MaxBytes = FieldRanges.SaveStateRequest.StateLength.Max;

    private static readonly JsonWriterOptions Compact =
        new() { Encoder = MinimalJsonEncoder.Instance, MaxDepth = MaxBytes };

    public IReadOnlyList<SavedStep> Steps => steps;

    /// <summary>Parses JSON of any depth that fits into the state.</summary>
    /// <exception cref="JsonException">The text is not JSON.</exception>
    public static JsonElement ParseValue(ReadOnlySpan<byte> json) =>
        JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = MaxBytes });

    /// <summary>Reads a job's saved state. Returns null if it has another format.</summary>
    public static SavedSteps? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            return new SavedSteps(json.IsEmpty ? [] : [.. ParseSteps(ParseValue(json))]);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Returns the number of bytes that a value takes in the state.</summary>
    public static int SizeOf(JsonElement value) => Write(value.WriteTo).Length;

    public SavedStep? Find(string name) => steps.FirstOrDefault(step => step.Name == name);

    /// <summary>Returns the state with this step added or replaced.</summary>
    public SavedSteps With(SavedStep step) => new(
        Find(step.Name) is null ? [.. steps, step] : [.. steps.Select(each => each.Name == step.Name ? step : each)]);

    /// <summary>Returns the state in which no step but this one waits.</summary>
    /// <param name="name">The step to leave unchanged; null for none.</param>
    public SavedSteps WithoutWaitsExcept(string? name) =>
        new([.. steps.Select(step => step.Name == name ? step : step.WithoutWait()).OfType<SavedStep>()]);

    public ReadOnlyMemory<byte> ToJson() => Write(json =>
    {
        json.WriteStartObject();
        json.WriteStartArray("steps");
        foreach (var step in steps)
        {
            json.WriteStartArray();
            json.WriteStringValue(step.Name);
            json.WriteStringValue(step.Status);
            step.Data?.WriteTo(json);
            json.WriteEndArray();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    });

    private static ReadOnlyMemory<byte> Write(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, Compact);
        write(json);
        json.Flush();
        return buffer.WrittenMemory;
    }

    private static IEnumerable<SavedStep> ParseSteps(JsonElement state) =>
        state.TryGetProperty("steps", out var steps) ? steps.EnumerateArray().Select(ParseStep) : Rc1Steps.Parse(state);

    private static SavedStep ParseStep(JsonElement step) =>
        step.GetArrayLength() is 2 or 3 && (step[0].GetString(), step[1].GetString()) is ({ } name, { } status)
            ? new SavedStep(name, status, step.GetArrayLength() == 3 ? step[2] : null)
            : throw new JsonException();
}

using System.Text.Json;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>
/// Reads the names and states of the steps that the client libraries keep in a job's saved state:
/// <c>{"steps":[[NAME,STATUS],[NAME,STATUS,DATA]]}</c>. It never returns their data, which needs a higher role.
/// </summary>
internal static class StepParser
{
    // A step's value may be nested as deeply as its size allows.
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = Engine.Limits.MaxSavedStateBytes };

    /// <summary>Returns no steps if the state has another format, as a raw save may have.</summary>
    public static List<JobStep> Parse(ReadOnlyMemory<byte> state)
    {
        if (!state.Span.StartsWith("{\"steps\":"u8))
        {
            return [];
        }

        try
        {
            using var document = JsonDocument.Parse(state, Options);
            List<JobStep> steps = [.. document.RootElement.GetProperty("steps").EnumerateArray().Select(ToStep)];
            return steps.Exists(static step => step.State == StepState.Unspecified) ? [] : steps;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The state is not JSON, or a value has another type.
            return [];
        }
    }

    private static JobStep ToStep(JsonElement step) => step.GetArrayLength() < 2 ? new() : new()
    {
        Name = step[0].GetString() ?? "",
        State = step[1].GetString() switch
        {
            "started" => StepState.StepStarted,
            "waiting" => StepState.StepWaiting,
            "done" => StepState.StepFinished,
            "lost" => StepState.StepValueLost,
            _ => StepState.Unspecified,
        },
    };
}

using System.Text.Json;

namespace Sched.Sdk.Internal;

/// <summary>
/// Reads the saved state of 1.0.0-rc.1, in which steps had no values:
/// <c>{"done":[NAME,…],"step":NAME,"cursor":DATA,"waiting":BOOL}</c>.
/// </summary>
internal static class Rc1Steps
{
    public static IEnumerable<SavedStep> Parse(JsonElement state)
    {
        var current = new SavedStep(
            ReadName(state.GetProperty("step")),
            SavedStep.Waiting,
            state.TryGetProperty("cursor", out var cursor) && cursor.ValueKind != JsonValueKind.Null ? cursor : null);
        var isWaiting = state.TryGetProperty("waiting", out var waiting) && waiting.GetBoolean();
        return state.GetProperty("done").EnumerateArray()
            .Select(static name => new SavedStep(ReadName(name), SavedStep.Done))
            .Append(isWaiting ? current : current.WithoutWait())
            .OfType<SavedStep>();
    }

    private static string ReadName(JsonElement name) => name.GetString() ?? throw new JsonException();
}

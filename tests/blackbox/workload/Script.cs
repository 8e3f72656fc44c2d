using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;

namespace Sched.Tests.BlackBox;

/// <summary>What a handler does: it waits for <paramref name="Ms"/> milliseconds, and returns the outcome.</summary>
/// <param name="Outcome">The name of a <see cref="HandlerOutcome"/>.</param>
internal sealed record ScriptStep(string Outcome, int Ms)
{
    /// <summary>Whether the handler saves a <see cref="ScriptState"/> after it has waited.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Saves { get; init; }

    /// <summary>
    /// The steps of the children c0, c1, ... that the handler then submits. Unless the job was suspended before, the
    /// handler suspends it until they have finished, instead of returning the outcome.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ScriptStep[]? Children { get; init; }

    /// <summary>The timeout of that suspension.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int WaitMs { get; init; }
}

/// <summary>What a handler saves.</summary>
/// <param name="Token">The handler's fencing token. It is written as a string, for JavaScript.</param>
/// <param name="Waited">Whether the job has been suspended.</param>
internal sealed record ScriptState(
    [property: JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
    long Token,
    bool Waited)
{
    public static ScriptState Parse(ReadOnlySpan<byte> state) => state.IsEmpty
        ? new ScriptState(0, Waited: false)
        : JsonSerializer.Deserialize<ScriptState>(state, JsonSerializerOptions.Web)!;

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web);
}

/// <summary>
/// The payload of every job. A handler chooses a step by its fencing token, so that attempts differ without shared
/// state. The conformance drivers implement the same choice.
/// </summary>
internal sealed record Script(ScriptStep[] Steps)
{
    public const string Type = "scripted";

    /// <summary>Makes a job large enough to matter for a byte quota.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Padding { get; init; }

    public static TimeSpan SnoozeTime { get; } = TimeSpan.FromSeconds(1);

    public static TimeSpan RateLimitTime { get; } = TimeSpan.FromSeconds(2);

    /// <summary>Returns what the handler with this payload and token does.</summary>
    public static (HandlerOutcome Outcome, TimeSpan Duration) Choose(ReadOnlySpan<byte> payload, long token)
    {
        var step = StepOf(payload, token);
        return (Enum.Parse<HandlerOutcome>(step.Outcome), TimeSpan.FromMilliseconds(step.Ms));
    }

    public static ScriptStep StepOf(ReadOnlySpan<byte> payload, long token)
    {
        var steps = JsonSerializer.Deserialize<Script>(payload, JsonSerializerOptions.Web)!.Steps;
        return steps[token % 101 % steps.Length];
    }

    public ByteString ToPayload() =>
        ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web));
}

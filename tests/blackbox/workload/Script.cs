using System.Text.Json;
using Google.Protobuf;

namespace Sched.Tests.BlackBox;

/// <summary>What a handler does: it waits for <paramref name="Ms"/> milliseconds, and returns the outcome.</summary>
/// <param name="Outcome">The name of a <see cref="HandlerOutcome"/>.</param>
internal sealed record ScriptStep(string Outcome, int Ms);

/// <summary>
/// The payload of every job. A handler chooses a step by its fencing token, so that attempts differ without shared
/// state. The conformance drivers implement the same choice.
/// </summary>
internal sealed record Script(ScriptStep[] Steps)
{
    public const string Type = "scripted";

    public static TimeSpan SnoozeTime { get; } = TimeSpan.FromSeconds(1);

    public static TimeSpan RateLimitTime { get; } = TimeSpan.FromSeconds(2);

    /// <summary>Returns what the handler with this payload and token does.</summary>
    public static (HandlerOutcome Outcome, TimeSpan Duration) Choose(ReadOnlySpan<byte> payload, long token)
    {
        var steps = JsonSerializer.Deserialize<Script>(payload, JsonSerializerOptions.Web)!.Steps;
        var step = steps[token % 101 % steps.Length];
        return (Enum.Parse<HandlerOutcome>(step.Outcome), TimeSpan.FromMilliseconds(step.Ms));
    }

    public ByteString ToPayload() =>
        ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web));
}

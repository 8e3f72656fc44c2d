using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;

namespace Sched.Tests.BlackBox;

/// <summary>What a handler does: it waits for <paramref name="Ms"/> milliseconds, and returns the outcome.</summary>
/// <param name="Outcome">The name of a <see cref="HandlerOutcome"/>.</param>
internal sealed record Behavior(string Outcome, int Ms)
{
    /// <summary>
    /// Whether the handler saves its fencing token as a cursor after it has waited. All handlers of such a script run
    /// in one step, which only a success finishes.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Saves { get; init; }

    /// <summary>How many of the script's last stages the handler does not reach.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Skips { get; init; }

    /// <summary>Whether the handler asks for its children's outcomes, instead of failing with them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Catches { get; init; }
}

/// <summary>A group of children, or a step that returns its lease's fencing token.</summary>
/// <param name="Ms">The delay of the children, the timeout of the wait for the targets, or else the duration.</param>
internal sealed record Stage(int Ms)
{
    /// <summary>Null for a step. Each child's result is its fencing token.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Script[]? Children { get; init; }

    /// <summary>The IDs of the jobs that the step waits for.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string[]? Targets { get; init; }

    /// <summary>Whether the step sleeps for <see cref="Ms"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Sleeps { get; init; }

    /// <summary>Whether the step returns the signal with its name, or 0 after <see cref="Ms"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsSignal { get; init; }

    /// <summary>The size of the padding of the step's value; see <see cref="PaddedNumber"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int ValuePadding { get; init; }

    public static string NameOf(int index) => $"s{index}";
}

/// <summary>
/// The payload of every job. A handler chooses a behavior by its fencing token, so that attempts differ without shared
/// state. The conformance drivers implement the same choice.
/// </summary>
internal sealed record Script(Behavior[] Behaviors)
{
    public const string Type = "scripted";

    /// <summary>The steps and groups of children that every attempt runs before it returns its outcome.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Stage[]? Stages { get; init; }

    /// <summary>Makes a job large enough to matter for a byte quota.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Padding { get; init; }

    /// <summary>The size of the padding of the result; see <see cref="PaddedNumber"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int ResultPadding { get; init; }

    public static TimeSpan SnoozeTime { get; } = TimeSpan.FromSeconds(1);

    public static TimeSpan RateLimitTime { get; } = TimeSpan.FromSeconds(2);

    public static Script Parse(ReadOnlySpan<byte> payload) =>
        JsonSerializer.Deserialize<Script>(payload, JsonSerializerOptions.Web)!;

    /// <summary>Returns what the handler with this payload and token does.</summary>
    public static (HandlerOutcome Outcome, TimeSpan Duration) Choose(ReadOnlySpan<byte> payload, long token)
    {
        var behavior = Parse(payload).BehaviorOf(token);
        return (Enum.Parse<HandlerOutcome>(behavior.Outcome), TimeSpan.FromMilliseconds(behavior.Ms));
    }

    public Behavior BehaviorOf(long token) => Behaviors[token % 101 % Behaviors.Length];

    public ByteString ToPayload() =>
        ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web));
}

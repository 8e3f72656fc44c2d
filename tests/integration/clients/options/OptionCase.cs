using System.Text.Json.Nodes;

namespace Sched.Tests.Integration.Options;

/// <summary>A test case: one option with a non-default value, expressed for each API.</summary>
/// <typeparam name="T">The SDK's request type.</typeparam>
/// <param name="Path">The option's path in the protobuf message, or the description of an invalid case.</param>
/// <param name="Json">The option as a JSON object, for the JSON and YAML entry points.</param>
/// <param name="Flags">The arguments of schedctl; null if it has no such flag.</param>
/// <param name="Set">Sets the option in .NET; null if the compiler would reject it.</param>
internal sealed record OptionCase<T>(string Path, string Json, string? Flags, Func<T, T>? Set)
{
    /// <summary>True if every entry point must reject the case.</summary>
    public bool IsInvalid { get; init; }

    /// <summary>Whether the option's path equals or is nested under one of these paths.</summary>
    public bool IsIn(params IEnumerable<string> paths) =>
        paths.Any(path => Path == path || Path.StartsWith($"{path}.", StringComparison.Ordinal));

    /// <summary>Adds the case's fields to an object, replacing fields with the same name.</summary>
    public JsonObject AddTo(JsonObject defaults)
    {
        foreach (var (name, value) in JsonNode.Parse(Json)!.AsObject())
        {
            defaults[name] = value?.DeepClone();
        }

        return defaults;
    }

    /// <summary>The test case's flags, merged with the given defaults.</summary>
    public string[] FlagsWith(params (string Flag, string Value)[] defaults)
    {
        var own = Flags!.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return [.. own, .. defaults.Where(each => !own.Contains(each.Flag))
            .SelectMany(static each => new[] { each.Flag, each.Value })];
    }
}

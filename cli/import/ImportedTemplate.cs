using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Sched.Cli.Schedules;
using Sched.Cli.Workers;

namespace Sched.Cli.Import;

/// <summary>Converts a CronJob's <c>jobTemplate</c> to the payload for <c>worker kubernetes</c>.</summary>
internal sealed partial class ImportedTemplate
{
    /// <summary>The default <c>backoffLimit</c> (number of retries) of a Kubernetes Job.</summary>
    public const long BackoffLimit = 6;

    private static readonly int MaxPayloadBytes = FieldRanges.JobSpec.PayloadLength.Max;

    // Counted during the conversion, because YAML aliases can make a small file expand without bound.
    private int _size;

    /// <param name="source">The <c>jobTemplate</c>.</param>
    /// <param name="space">The CronJob's namespace; empty if it has none.</param>
    /// <param name="usesSchedRetries">Whether Sched retries failures instead of Kubernetes.</param>
    /// <exception cref="RejectedEntryException">No worker could run the template.</exception>
    public ImportedTemplate(YamlMap source, string space, bool usesSchedRetries)
    {
        // As in Kubernetes, the Job runs in the CronJob's namespace, whatever the template's metadata says.
        var metadata = new JsonObject { ["namespace"] = space.Length > 0 ? space : "default" };
        foreach (var key in new[] { "labels", "annotations" })
        {
            if (source.Map("metadata")?.Map(key) is { } map)
            {
                metadata[key] = ToJson(map);
            }
        }

        var spec = ToJson(source.Map("spec")!).AsObject();
        if (usesSchedRetries)
        {
            spec.Remove("backoffLimit");
        }
        else if (spec["backoffLimitPerIndex"] is null)
        {
            spec["backoffLimit"] ??= BackoffLimit;
        }

        Json = new JsonObject { ["metadata"] = metadata, ["spec"] = spec };
        var payload = Encoding.UTF8.GetBytes(Printer.Line(Json));
        try
        {
            Parsed = payload.Length <= MaxPayloadBytes ? JobTemplate.Parse(payload) : throw TooLarge();
        }
        catch (FormatException error)
        {
            throw new RejectedEntryException(error.Message);
        }
    }

    public JsonObject Json { get; }

    public JobTemplate Parsed { get; }

    private static RejectedEntryException TooLarge() => new(
        $"its jobTemplate exceeds the payload limit of {MaxPayloadBytes:N0} bytes. Move scripts to a ConfigMap.");

    private JsonNode ToJson(YamlNode node)
    {
        _size += 1 + ((node as YamlText)?.Value.Length ?? 0);
        return node switch
        {
            _ when _size > MaxPayloadBytes => throw TooLarge(),
            YamlMap map => new JsonObject(map.Entries
                .Where(static entry => entry.Value is not YamlText { IsNull: true })
                .Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)ToJson(entry.Value)))),
            YamlList list => new JsonArray([.. list.Items.Select(ToJson)]),
            YamlText { IsQuoted: false } text => ScalarOf(text.Value),
            _ => (JsonNode)((YamlText)node).Value,
        };
    }

    // Kubernetes reads YAML 1.1, in which 'yes' is true and 'defaultMode: 0644' is octal.
    private static JsonNode ScalarOf(string text) => text switch
    {
        "true" or "True" or "TRUE" or "yes" or "Yes" or "YES" or "on" or "On" or "ON" => true,
        "false" or "False" or "FALSE" or "no" or "No" or "NO" or "off" or "Off" or "OFF" => false,
        _ when Octal().Match(text) is { Success: true } octal => Convert.ToInt64(octal.Groups[1].Value, 8),
        _ when Number().IsMatch(text) => decimal.Parse(text, CultureInfo.InvariantCulture),
        _ => (JsonNode)text,
    };

    [GeneratedRegex(@"^0o?([0-7]{1,20})\z")]
    private static partial Regex Octal();

    [GeneratedRegex(@"^[-+]?[0-9]{1,19}(\.[0-9]{1,9})?\z")]
    private static partial Regex Number();
}

using System.Text;
using Sched.Cli.Schedules;
using Sched.V1;
using Sched.Wire.Api.Json;

namespace Sched.Cli.Queues;

/// <summary>An item of the list <c>queues</c> in a YAML file.</summary>
internal sealed record ManifestQueue(string Namespace, string Set, DeclaredQueue Spec)
{
    /// <param name="set">The schedule set, which owns the queue's limits.</param>
    public static ManifestQueue Read(YamlNode item, string defaultNamespace, string set)
    {
        var map = item as YamlMap
            ?? throw new UsageException($"Line {item.Line}: expected a queue mapping, not {item.Kind}.");
        ManifestShorthands.CheckNames(map, "name", "namespace", "ordering", "limits");
        if (map.Text("name") is null)
        {
            throw new UsageException($"Line {map.Line}: the queue has no name.");
        }

        return set.Length > 0
            ? new(map.Text("namespace") ?? defaultNamespace, set, YamlJson.Read(map.Without("namespace"), FromJson))
            : throw new UsageException($"Line {map.Line}: a queue requires a set. Add 'set: NAME' at the top.");
    }

    private static DeclaredQueue FromJson(string json)
    {
        var queue = new DeclaredQueue();
        JsonReader.Read(Encoding.UTF8.GetBytes(json), queue);
        return queue;
    }
}

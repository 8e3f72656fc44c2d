using System.Text;

namespace Sched.Tests.Model;

/// <summary>The highest version of each unique key and schedule name in one namespace.</summary>
internal sealed class ModelVersions
{
    private readonly Dictionary<string, (long Number, long ExpiresMs)> _highest = [];

    /// <summary>What the versions count toward the byte quota.</summary>
    public long Bytes => 64L * _highest.Count;

    public int Count => _highest.Count;

    public bool IsSuperseded(ModelVersion version) =>
        version.Number > 0 && version.Number <= _highest.GetValueOrDefault(version.Name).Number;

    /// <summary>What recording this version would add to the byte quota.</summary>
    public long BytesFor(ModelVersion version) => version.Number == 0 || _highest.ContainsKey(version.Name) ? 0 : 64;

    public void Record(ModelVersion version, long steadyMs)
    {
        if (version.Number > 0)
        {
            _highest[version.Name] = (version.Number, steadyMs + (long)TimeSpan.FromHours(24).TotalMilliseconds);
        }
    }

    public void RemoveExpired(long steadyMs)
    {
        foreach (var (name, _) in _highest.Where(each => each.Value.ExpiresMs <= steadyMs).ToArray())
        {
            _highest.Remove(name);
        }
    }
}

/// <summary>The version of one operation; its number is 0 if the operation has none.</summary>
internal readonly record struct ModelVersion(string Name, long Number)
{
    public static ModelVersion OfKey(ReadOnlyMemory<byte> key, long number, long owner) =>
        new($"key of {owner}: {Encoding.UTF8.GetString(key.Span)}", number);

    public static ModelVersion OfSchedule(string name, long number, long owner) =>
        new($"schedule of {owner}: {name}", number);
}

using System.Globalization;

namespace Sched.Server.Platform;

/// <summary>Memory in use that the kernel cannot reclaim, and the limit at which it kills a process.</summary>
internal sealed record MemoryUsage(long UsedBytes, long LimitBytes)
{
    /// <summary>The usage on a system that does not report it.</summary>
    public static MemoryUsage Unknown { get; } = new(0, 0);

    /// <summary>The share of the limit that is in use, rounded down; 0 if the limit is unknown.</summary>
    public long UsedPercent => LimitBytes == 0 ? 0 : UsedBytes * 100 / LimitBytes;

    /// <summary>
    /// Whether the page cache can keep this much data, with as much again for other files. True if that is unknown.
    /// </summary>
    public bool HasRoomToCache(long bytes) => LimitBytes == 0 || 2 * bytes <= LimitBytes - UsedBytes;
}

/// <summary>
/// Reads memory usage from Linux, and reports the limit that is closest to being reached: that of the process's cgroup
/// (v1 or v2), of an ancestor, or of the machine. In a cgroup all processes count, because the kernel counts them. On
/// the machine only this process counts, and other programs lower its limit. The page cache never counts.
/// </summary>
internal sealed class MemoryProbe
{
    private static readonly CgroupFiles CgroupV1Files = new("memory.limit_in_bytes", ["total_rss", "total_shmem"]);

    private static readonly CgroupFiles CgroupV2Files =
        new("memory.max", ["anon", "shmem", "kernel_stack", "pagetables", "sock", "slab_unreclaimable"]);

    private readonly string _meminfoPath;
    private readonly string _processStatusPath;
    private readonly CgroupFiles _cgroupFiles = CgroupV2Files;
    private readonly List<string> _cgroupDirectories = [];

    /// <param name="root">The root of the file system.</param>
    public MemoryProbe(string root = "/")
    {
        (_meminfoPath, _processStatusPath) = (Path.Join(root, "proc/meminfo"), Path.Join(root, "proc/self/status"));

        // Each line is "ID:CONTROLLERS:PATH". A system with both versions has the memory controller in v1.
        var groups = ReadLinesOrEmpty(Path.Join(root, "proc/self/cgroup"))
            .Select(static line => line.Split(':', 3))
            .ToArray();
        var v1 = Array.Find(groups, static group => HasMemoryController(group[1]));
        if ((v1 ?? Array.Find(groups, static group => group[1].Length == 0)) is not [_, _, var own])
        {
            return;
        }

        // Each line is "ID PARENT DEVICE ROOT MOUNT-POINT ... - TYPE SOURCE OPTIONS". In a container, ROOT may be the
        // container's cgroup, whose ancestors are then invisible.
        _cgroupFiles = v1 is null ? CgroupV2Files : CgroupV1Files;
        var mount = ReadLinesOrEmpty(Path.Join(root, "proc/self/mountinfo")).Select(static line => line.Split(' '))
            .LastOrDefault(fields => own.StartsWith(fields[3], StringComparison.Ordinal)
                && (v1 is null ? fields[^3] == "cgroup2" : fields[^3] == "cgroup" && HasMemoryController(fields[^1])));
        if (mount is not null)
        {
            _cgroupDirectories.Add(Path.Join(root, mount[4]));
            foreach (var name in own[mount[3].Length..].Split('/', StringSplitOptions.RemoveEmptyEntries))
            {
                _cgroupDirectories.Add(Path.Join(_cgroupDirectories[^1], name));
            }
        }
    }

    /// <summary>Reads the limits too, because they can change while the process runs.</summary>
    public MemoryUsage ReadUsage() =>
        ReadAllUsages().MaxBy(static usage => (double)usage.UsedBytes / Math.Max(1, usage.LimitBytes))!;

    /// <summary>The limit by which to size caches: the smallest, however full the others are. 0 if unknown.</summary>
    public long ReadSmallestLimit() => ReadAllUsages().Min(static usage => usage.LimitBytes);

    private IEnumerable<MemoryUsage> ReadAllUsages()
    {
        const int BytesPerKb = 1024;
        var machine = ReadLinesOrEmpty(_meminfoPath);
        var total = SumValues(machine, "MemTotal:") * BytesPerKb;
        var own = SumValues(ReadLinesOrEmpty(_processStatusPath), "RssAnon:", "RssShmem:") * BytesPerKb;
        return _cgroupDirectories.Select(cgroup => ReadUsage(cgroup, total)).OfType<MemoryUsage>()
            .Append(new MemoryUsage(own, own + (SumValues(machine, "MemAvailable:") * BytesPerKb)));
    }

    // Returns null if the cgroup has no limit, which v2 shows as "max" and v1 as a huge number.
    private MemoryUsage? ReadUsage(string cgroup, long machineBytes) =>
        ReadLinesOrEmpty(Path.Join(cgroup, _cgroupFiles.LimitFileName)) is [var text]
        && long.TryParse(text, CultureInfo.InvariantCulture, out var limit) && limit < machineBytes
            ? new MemoryUsage(
                SumValues(ReadLinesOrEmpty(Path.Join(cgroup, "memory.stat")), _cgroupFiles.UnreclaimableStatKeys),
                limit)
            : null;

    private static bool HasMemoryController(string controllers) => controllers.Split(',').Contains("memory");

    // Adds up the values of the "KEY VALUE" lines that have one of the keys.
    private static long SumValues(string[] lines, params ReadOnlySpan<string> keys)
    {
        var sum = 0L;
        foreach (var key in keys)
        {
            if (Array.Find(lines, line => line.StartsWith(key, StringComparison.Ordinal)
                && line.Length > key.Length && char.IsWhiteSpace(line[key.Length])) is { } found)
            {
                sum += long.Parse(
                    found.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);
            }
        }

        return sum;
    }

    private static string[] ReadLinesOrEmpty(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (UnauthorizedAccessException)
        {
            // A sandbox may deny access to these files. The node then runs without this limit.
            return [];
        }
    }

    /// <param name="LimitFileName">The file that contains the limit.</param>
    /// <param name="UnreclaimableStatKeys">The keys in memory.stat that count as used.</param>
    private sealed record CgroupFiles(string LimitFileName, string[] UnreclaimableStatKeys);
}

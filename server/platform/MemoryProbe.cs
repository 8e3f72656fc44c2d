using System.Globalization;

namespace Sched.Server.Platform;

/// <summary>Memory in use that the kernel cannot reclaim, and the limit at which it kills a process.</summary>
internal sealed record MemoryUsage(long Bytes, long LimitBytes)
{
    /// <summary>The usage on a system that does not report it.</summary>
    public static MemoryUsage Unknown { get; } = new(0, 0);

    /// <summary>The share of the limit that is in use, rounded down; 0 if the limit is unknown.</summary>
    public long Percent => LimitBytes == 0 ? 0 : Bytes * 100 / LimitBytes;
}

/// <summary>
/// Reads memory usage from Linux. Of the process's cgroup (v1 or v2) and its ancestors, it reports the limited cgroup
/// with the least free memory, and the machine if there is none. Other processes under the same limit count too,
/// because the kernel counts them. The page cache does not.
/// </summary>
internal sealed class MemoryProbe
{
    private static readonly CgroupFiles V1 = new("memory.limit_in_bytes", ["total_rss", "total_shmem"]);

    private static readonly CgroupFiles V2 =
        new("memory.max", ["anon", "shmem", "kernel_stack", "pagetables", "sock", "slab_unreclaimable"]);

    private readonly string _machine;
    private readonly CgroupFiles _files = V2;
    private readonly List<string> _cgroups = [];

    /// <param name="root">The root of the file system.</param>
    public MemoryProbe(string root = "/")
    {
        _machine = Path.Join(root, "proc/meminfo");

        // Each line is "ID:CONTROLLERS:PATH". A system with both versions has the memory controller in v1.
        var groups = LinesOf(Path.Join(root, "proc/self/cgroup")).Select(static line => line.Split(':', 3)).ToArray();
        var v1 = Array.Find(groups, static group => HasMemory(group[1]));
        if ((v1 ?? Array.Find(groups, static group => group[1].Length == 0)) is not [_, _, var own])
        {
            return;
        }

        // Each line is "ID PARENT DEVICE ROOT MOUNT-POINT ... - TYPE SOURCE OPTIONS". In a container, ROOT may be the
        // container's cgroup, whose ancestors are then invisible.
        _files = v1 is null ? V2 : V1;
        var mount = LinesOf(Path.Join(root, "proc/self/mountinfo")).Select(static line => line.Split(' '))
            .LastOrDefault(fields => own.StartsWith(fields[3], StringComparison.Ordinal)
                && (v1 is null ? fields[^3] == "cgroup2" : fields[^3] == "cgroup" && HasMemory(fields[^1])));
        if (mount is not null)
        {
            _cgroups.Add(Path.Join(root, mount[4]));
            foreach (var name in own[mount[3].Length..].Split('/', StringSplitOptions.RemoveEmptyEntries))
            {
                _cgroups.Add(Path.Join(_cgroups[^1], name));
            }
        }
    }

    /// <summary>Reads the limits too, because they can change while the process runs.</summary>
    public MemoryUsage Read()
    {
        const int BytesPerKb = 1024;
        var machine = LinesOf(_machine);
        var total = Sum(machine, "MemTotal:") * BytesPerKb;
        return _cgroups.Select(cgroup => Read(cgroup, total)).OfType<MemoryUsage>()
            .MinBy(static usage => usage.LimitBytes - usage.Bytes)
            ?? new MemoryUsage(total - (Sum(machine, "MemAvailable:") * BytesPerKb), total);
    }

    // Returns null if the cgroup has no limit, which v2 shows as "max" and v1 as a huge number.
    private MemoryUsage? Read(string cgroup, long machineBytes) =>
        LinesOf(Path.Join(cgroup, _files.Limit)) is [var text]
        && long.TryParse(text, CultureInfo.InvariantCulture, out var limit) && limit < machineBytes
            ? new MemoryUsage(Sum(LinesOf(Path.Join(cgroup, "memory.stat")), _files.Unreclaimable), limit)
            : null;

    private static bool HasMemory(string controllers) => controllers.Split(',').Contains("memory");

    // Adds up the values of the "KEY VALUE" lines that have one of the keys.
    private static long Sum(string[] lines, params ReadOnlySpan<string> keys)
    {
        var sum = 0L;
        foreach (var key in keys)
        {
            var prefix = key + " ";
            if (Array.Find(lines, line => line.StartsWith(prefix, StringComparison.Ordinal)) is { } found)
            {
                sum += long.Parse(
                    found.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);
            }
        }

        return sum;
    }

    private static string[] LinesOf(string path)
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

    /// <param name="Limit">The file that contains the limit.</param>
    /// <param name="Unreclaimable">The keys in memory.stat that count as used.</param>
    private sealed record CgroupFiles(string Limit, string[] Unreclaimable);
}

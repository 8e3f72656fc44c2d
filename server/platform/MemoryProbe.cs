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
/// Reads memory usage from Linux, and reports the limit that is closest to being reached: that of the process's cgroup
/// (v1 or v2), of an ancestor, or of the machine. In a cgroup all processes count, because the kernel counts them. On
/// the machine only this process counts, and other programs lower its limit. The page cache never counts.
/// </summary>
internal sealed class MemoryProbe
{
    private static readonly CgroupFiles V1 = new("memory.limit_in_bytes", ["total_rss", "total_shmem"]);

    private static readonly CgroupFiles V2 =
        new("memory.max", ["anon", "shmem", "kernel_stack", "pagetables", "sock", "slab_unreclaimable"]);

    private readonly string _machine;
    private readonly string _process;
    private readonly CgroupFiles _files = V2;
    private readonly List<string> _cgroups = [];

    /// <param name="root">The root of the file system.</param>
    public MemoryProbe(string root = "/")
    {
        (_machine, _process) = (Path.Join(root, "proc/meminfo"), Path.Join(root, "proc/self/status"));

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
        var own = Sum(LinesOf(_process), "RssAnon:", "RssShmem:") * BytesPerKb;
        return _cgroups.Select(cgroup => Read(cgroup, total)).OfType<MemoryUsage>()
            .Append(new MemoryUsage(own, own + (Sum(machine, "MemAvailable:") * BytesPerKb)))
            .MaxBy(static usage => (double)usage.Bytes / Math.Max(1, usage.LimitBytes))!;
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
            if (Array.Find(lines, line => line.StartsWith(key, StringComparison.Ordinal)
                && line.Length > key.Length && char.IsWhiteSpace(line[key.Length])) is { } found)
            {
                sum += long.Parse(
                    found.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);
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

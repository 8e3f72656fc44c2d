using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A cgroup with a memory limit. Requires root.</summary>
internal sealed class MemoryCgroup : IDisposable
{
    private const string Root = "/sys/fs/cgroup";

    public MemoryCgroup(long limitBytes)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "creating a cgroup requires root");
        var groups = File.ReadAllLines("/proc/self/cgroup").Select(static line => line.Split(':', 3)).ToArray();
        var v1 = Array.Find(groups, static group => group[1] == "memory");

        // In version 2, only the root can have both processes and children with limits.
        var parent = v1 is null ? Root : $"{Root}/memory{v1[2]}";
        Assert.SkipWhen(
            v1 is null && !File.ReadAllText($"{parent}/cgroup.subtree_control").Split().Contains("memory"),
            $"the memory controller is not enabled for the children of {parent}");
        Path = Directory.CreateDirectory($"{parent}/sched-{Guid.NewGuid():N}").FullName;
        File.WriteAllText($"{Path}/{(v1 is null ? "memory.max" : "memory.limit_in_bytes")}", $"{limitBytes}");
    }

    public string Path { get; }

    /// <summary>Removes the cgroup. Its processes must have exited.</summary>
    public void Dispose() => Directory.Delete(Path);
}

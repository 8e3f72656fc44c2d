using Sched.Server.Platform;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Reads memory usage from copies of the kernel's files.</summary>
public sealed class MemoryProbeTests : IDisposable
{
    private const string V2Mount = "30 23 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw";

    private readonly string _root = Directory.CreateTempSubdirectory("sched-memory-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_system_without_the_files_has_no_limit() => Assert.Equal(MemoryUsage.Unknown, Read());

    [Theory]
    [InlineData("max")]
    [InlineData("2000000")]
    public void Without_a_lower_cgroup_limit_other_programs_lower_the_limit_but_are_not_counted(string limit)
    {
        Boot("0::/a", V2Mount);
        Write("sys/fs/cgroup/a/memory.max", limit);
        Assert.Equal(new MemoryUsage(100 * 1024, 800 * 1024), Read());
    }

    [Fact]
    public void An_exhausted_machine_counts_although_the_cgroup_has_room()
    {
        Boot("0::/a", V2Mount);
        Write("sys/fs/cgroup/a/memory.max", "900000");
        Write("sys/fs/cgroup/a/memory.stat", "anon 102400");
        Write("proc/meminfo", "MemTotal:    1000 kB", "MemAvailable: 10 kB");
        Assert.Equal(90, Read().UsedPercent);
    }

    [Fact]
    public void The_v2_cgroup_closest_to_its_limit_counts_without_its_page_cache()
    {
        Boot("0::/a/b", V2Mount);
        Write("sys/fs/cgroup/a/b/memory.max", "500");
        Write("sys/fs/cgroup/a/b/memory.stat", "anon_thp 50", "anon 100", "file 390", "shmem 5", "pagetables 2");
        Assert.Equal(new MemoryUsage(107, 500), Read());

        Write("sys/fs/cgroup/a/memory.max", "900");
        Write("sys/fs/cgroup/a/memory.stat", "anon 800");
        Assert.Equal(new MemoryUsage(800, 900), Read());
        Assert.Equal(500, new MemoryProbe(_root).ReadSmallestLimit());
    }

    [Theory]
    [InlineData("/", "pod/")]
    [InlineData("/pod", "")]
    public void The_limit_of_a_v1_parent_counts_on_a_host_and_in_a_container(string mountRoot, string parent)
    {
        Boot("4:memory:/pod/b\n0::/", V2Mount, $"40 36 0:36 {mountRoot} /v1 rw - cgroup cgroup rw,memory");
        Write($"v1/{parent}b/memory.limit_in_bytes", "9223372036854771712");
        Write($"v1/{parent}memory.limit_in_bytes", "500");
        Write($"v1/{parent}memory.stat", "rss 1", "total_cache 300", "total_rss 100", "total_shmem 5");
        Assert.Equal(new MemoryUsage(105, 500), Read());
    }

    private MemoryUsage Read() => new MemoryProbe(_root).ReadUsage();

    private void Boot(string cgroups, params string[] mounts)
    {
        Write("proc/meminfo", "MemTotal:    1000 kB", "MemFree:      10 kB", "MemAvailable: 700 kB");
        Write("proc/self/status", "RssAnon:\t      90 kB", "RssFile:\t     500 kB", "RssShmem:\t      10 kB");
        Write("proc/self/cgroup", cgroups);
        Write("proc/self/mountinfo", mounts);
    }

    private void Write(string name, params string[] lines)
    {
        var path = Path.Combine(_root, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllLines(path, lines);
    }
}

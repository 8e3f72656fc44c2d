using System.ComponentModel;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Metrics;

/// <summary>
/// An LD_PRELOAD library that slows down a node's disk on demand. Each flush then takes 0.3 seconds longer, which is
/// well below the second after which a disk counts as hung. The test is skipped if there is no C compiler.
/// </summary>
internal sealed class SlowFlushShim(string marker)
{
    private const string Source = """
        #include <stdlib.h>
        #include <sys/syscall.h>
        #include <unistd.h>

        int fdatasync(int file)
        {
            if (access(getenv("SLOW_FLUSH_MARKER"), F_OK) == 0) {
                usleep(300000);
            }
            return syscall(SYS_fdatasync, file);
        }
        """;

    /// <summary>Compiles the library, and loads it into a node at its next start.</summary>
    public static async Task<SlowFlushShim> InstallAsync(ScheddCluster cluster, ScheddNode node)
    {
        var (source, library, marker) = (cluster.PathOf("slow.c"), cluster.PathOf("slow.so"), cluster.PathOf("slow"));
        await File.WriteAllTextAsync(source, Source, TestContext.Current.CancellationToken);
        try
        {
            using var compiler = new RunningProgram("cc", ["-shared", "-fPIC", "-o", library, source]);
            var end = await compiler.EndAsync();
            Assert.True(end.ExitCode == 0, end.Text);
        }
        catch (Win32Exception)
        {
            Assert.Skip("There is no 'cc' on the PATH. Install Debian's packages 'gcc' and 'libc6-dev'.");
        }

        node.Environment["LD_PRELOAD"] = library;
        node.Environment["SLOW_FLUSH_MARKER"] = marker;
        return new SlowFlushShim(marker);
    }

    public void SlowDown() => File.WriteAllText(marker, "");

    public void Recover() => File.Delete(marker);
}

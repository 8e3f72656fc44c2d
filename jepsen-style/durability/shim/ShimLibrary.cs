using System.ComponentModel;
using System.Diagnostics;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability.Shim;

/// <summary>Compiles <c>disk.c</c> into a library.</summary>
internal static class ShimLibrary
{
    private const string Source = "disk.c";

    /// <summary>Loads the library into a node at its next start.</summary>
    /// <param name="library">The path of the library.</param>
    /// <param name="node">The node whose data directory is watched.</param>
    /// <param name="mode">The environment variable that selects the library's mode.</param>
    /// <param name="path">Its value: the socket or file that this mode uses.</param>
    public static void Preload(string library, ProductionNode node, string mode, string path)
    {
        node.Environment.Clear();
        node.Environment["LD_PRELOAD"] = library;
        node.Environment["SHIM_DIR"] = node.Directory;
        node.Environment[mode] = path;
    }

    /// <summary>Compiles the library. Returns an error message, or null on success.</summary>
    public static async Task<string?> BuildAsync(string directory, string library)
    {
        var source = Path.Combine(directory, Source);
        await using (var file = File.Create(source))
        {
            await typeof(ShimLibrary).Assembly.GetManifestResourceStream(Source)!.CopyToAsync(file);
        }

        try
        {
            using var compiler = Process.Start(
                new ProcessStartInfo("cc", ["-shared", "-fPIC", "-O2", "-pthread", "-o", library, source, "-ldl"])
                {
                    RedirectStandardError = true,
                })!;
            var error = await compiler.StandardError.ReadToEndAsync();
            await compiler.WaitForExitAsync();
            return compiler.ExitCode == 0 ? null : $"{Source} cannot be compiled: {error.Trim()}";
        }
        catch (Win32Exception)
        {
            return "no C compiler found: install gcc and the C library's headers (Debian: gcc, libc6-dev)";
        }
    }
}

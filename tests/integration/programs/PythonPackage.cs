using System.Diagnostics;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>The Python client in clients/python. Most of its tests are pytest tests in that directory.</summary>
internal static class PythonPackage
{
    private static readonly Lazy<bool> HasDependencies = new(static () =>
    {
        if (InstalledPrograms.Find("python3") is not { } python)
        {
            return false;
        }

        using var import = Process.Start(
            new ProcessStartInfo(python, ["-c", "import aiohttp, pydantic"]) { RedirectStandardError = true })!;
        import.WaitForExit();
        return import.ExitCode == 0;
    });

    /// <summary>
    /// Makes the package importable in a directory without 'pip install', which needs network access. Skips the test if
    /// the package's dependencies are missing.
    /// </summary>
    public static void LinkInto(string directory)
    {
        Assert.SkipUnless(HasDependencies.Value, "There is no 'python3' with aiohttp and pydantic on the PATH.");
        Directory.CreateSymbolicLink(
            Path.Combine(directory, "schedclient"),
            Path.Combine(Checkout.Root, "clients", "python", "src", "schedclient"));
    }
}

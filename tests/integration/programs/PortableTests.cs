using System.Runtime.InteropServices;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Runs the smoke test in <c>tests/portable</c> on Linux, and with Windows' .NET runtime under Wine.</summary>
[Trait("Category", "Packages")]
public sealed class PortableTests(ITestOutputHelper output)
{
    private const string WindowsDotnet = "/opt/sched-tests/windows/dotnet/dotnet.exe";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private static string SmokeTest => Checkout.Built("Portable", "Sched.Tests.Portable.dll");

    [Fact]
    public async Task The_smoke_test_passes_on_Linux()
    {
        using var test = new RunningProgram("dotnet", [SmokeTest]);
        await ExpectSuccessAsync(test);
    }

    [Fact]
    public async Task The_smoke_test_passes_under_Wine_and_Ctrl_C_stops_a_node()
    {
        Assert.SkipUnless(
            RuntimeInformation.OSArchitecture == Architecture.X64 && InstalledPrograms.Has("wine")
                && File.Exists(WindowsDotnet),
            "This test needs x64, wine and the Windows runtime from .ci/packages.");
        var prefix = Directory.CreateTempSubdirectory("sched-wine-").FullName;
        try
        {
            using var setup = Start(prefix, "wine", "winecfg", "-v", "win10");
            await ExpectSuccessAsync(setup);
            using var test = Start(prefix, "wine", WindowsDotnet, SmokeTest);
            await ExpectSuccessAsync(test);

            // Wine delivers SIGINT as Ctrl-C.
            using var node = Start(prefix, "wine", WindowsDotnet, Checkout.Built("Server", "schedd.dll"), "--dev");
            await node.WaitForOutputAsync("schedd --dev:");
            Assert.Single(Directory.GetDirectories($"{prefix}/drive_c", "schedd-dev-*", SearchOption.AllDirectories));
            node.Signal(UnixSignal.Interrupt);
            await ExpectSuccessAsync(node);
            Assert.Empty(Directory.GetDirectories($"{prefix}/drive_c", "schedd-dev-*", SearchOption.AllDirectories));
        }
        finally
        {
            // This ends only the processes of this prefix.
            using var server = Start(prefix, "wineserver", "--kill");
            await server.EndAsync();
            Directory.Delete(prefix, recursive: true);
        }
    }

    // The .NET runtime crashes under Wine 8 unless write-xor-execute is off. Wine needs neither Mono nor Gecko here.
    private static RunningProgram Start(string prefix, string program, params string[] arguments) => new(
        program,
        arguments,
        environment:
        [
            ("WINEPREFIX", prefix), ("WINEDEBUG", "-all"), ("LC_ALL", "C.UTF-8"), ("DOTNET_ROOT", null),
            ("WINEDLLOVERRIDES", arguments[0] == "winecfg" ? "mscoree,mshtml=" : "winedbg.exe=d"),
            ("DOTNET_EnableWriteXorExecute", "0"),
        ]);

    private async Task ExpectSuccessAsync(RunningProgram program)
    {
        var end = await program.EndAsync(Limit);
        output.WriteLine(end.Text);
        Assert.True(end.ExitCode == 0, $"Exit code {end.ExitCode}:\n{end.Text}");
    }
}

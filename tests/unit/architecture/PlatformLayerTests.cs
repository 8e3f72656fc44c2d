using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>Keeps native calls in <c>platform/</c>, where each of them needs a counterpart on every system.</summary>
public sealed class PlatformLayerTests
{
    private static readonly string[] Native =
        ["DllImport", "DllImportAttribute", "LibraryImport", "LibraryImportAttribute", "NativeLibrary"];

    [Fact]
    public void Only_the_platform_layer_calls_native_code() => Assert.Empty(
        Repository.Files(".cs").Select(SourceFile.Read)
            .Where(static file => !file.IsUnder("platform", "tests", "bench", "jepsen-style"))
            .SelectMany(NativeCallsIn));

    [Theory]
    [InlineData("class A { [DllImport(\"libc\")] static extern int B(); }", 1)]
    [InlineData("class A { [System.Runtime.InteropServices.LibraryImport(\"libc\")] static partial int B(); }", 1)]
    [InlineData("var a = NativeLibrary.Load(\"libc\");", 1)]
    [InlineData("var a = NativeMemory.Alloc(1); // DllImport", 0)]
    public void A_native_call_is_detected(string source, int calls) =>
        Assert.Equal(calls, NativeCallsIn(new SourceFile("server/A.cs", source)).Count());

    private static IEnumerable<string> NativeCallsIn(SourceFile file) =>
        file.Lines.Any(static line => Native.Any(line.Contains))
            ? from name in file.Syntax.DescendantNodes().OfType<IdentifierNameSyntax>()
              where Native.Contains(name.Identifier.Text)
              select file.Fault(name, "move the native call to HostSystem")
            : [];
}

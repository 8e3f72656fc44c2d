using System.Reflection;
using System.Runtime.CompilerServices;
using Sched.Tests.Architecture;
using Xunit;

namespace Sched.Tests.Unit.Compatibility;

/// <summary>
/// Applications that were compiled against a release must work with this build. The analyzer keeps the PublicAPI files
/// current, but accepts any change that is written there. <c>make record-release</c> records a release's API.
/// </summary>
public sealed class PublicApiTests
{
    private const string Dir = "tests/unit/clients/compatibility/releases";
    private const string Removed = "*REMOVED*";

    // The types and members of docs/reference/compatibility.md#preview-features, which may change.
    private static readonly string[] Previews =
        ["Sched.Hosting.MethodCallJobExtensions", "Sched.Hosting.SchedOptions.AllowMethodCalls<"];

    [Fact]
    public void The_API_of_every_release_is_intact()
    {
        string[] api = [.. CurrentApi()];
        var directory = Repository.Absolute(Dir);
        if (Environment.GetEnvironmentVariable("SCHED_RECORD") is { } release)
        {
            Directory.CreateDirectory(directory);
            File.WriteAllLines(Path.Combine(directory, $"{release}.txt"), api);
        }

        var releases = Directory.GetFiles(directory);

        Assert.NotEmpty(releases);
        Assert.All(releases, path => Assert.All(
            File.ReadLines(path).Where(IsStable).Except(api),
            line => Assert.True(api.Any(now => IsRaisedLimit(line, now)), $"Removed or changed: {line}")));
    }

    [Theory]
    [InlineData("const A.MaxBytes = 8 -> int", true)]
    [InlineData("const A.MaxBytes = 2 -> int", false)]
    [InlineData("const A.MaxItems = 8 -> int", false)]
    public void A_maximum_may_only_rise(string now, bool isCompatible) =>
        Assert.Equal(isCompatible, IsRaisedLimit("const A.MaxBytes = 4 -> int", now));

    [Theory]
    [InlineData("A\nA.Run() -> void", "A.Stop() -> void", false)]
    [InlineData("A", "", true)]
    [InlineData("A\nA.Run() -> void", "*REMOVED*A.Run() -> void", true)]
    [InlineData("A\nA.Run() -> void", "*REMOVED*A.Run() -> void\nA.Run(int times = 1) -> void", true)]
    public void A_removed_or_changed_member_is_a_breaking_change(string shipped, string unshipped, bool isBreaking)
    {
        var released = Members(["#nullable enable", "A", "A.Run() -> void"]);

        Assert.Equal(isBreaking, released.Except(Members($"{shipped}\n{unshipped}".Split('\n'))).Any());
    }

    [Fact]
    public void A_new_abstract_or_required_member_is_a_breaking_change()
    {
        Assert.Equal(Obligations(typeof(IReleased)), Obligations(typeof(IWithDefault)));
        Assert.NotEqual(Obligations(typeof(IReleased)), Obligations(typeof(IWithAbstract)));
        Assert.NotEqual(Obligations(typeof(object)), Obligations(typeof(WithRequired)));
    }

    private static bool IsRaisedLimit(string released, string now) =>
        released.Contains(".Max", StringComparison.Ordinal)
        && (released.Split(" = "), now.Split(" = ")) is ([var name, var before], [var same, var after]) && name == same
        && int.TryParse(before.Replace(" -> int", "", StringComparison.Ordinal), out var lower)
        && int.TryParse(after.Replace(" -> int", "", StringComparison.Ordinal), out var higher) && higher > lower;

    private static bool IsStable(string line) =>
        !Previews.Any(preview => line.Contains(preview, StringComparison.Ordinal));

    private static IEnumerable<string> CurrentApi()
    {
        var members =
            from directory in Directory.GetDirectories(Repository.Absolute("clients/dotnet"))
            from member in Members([.. Directory.GetFiles(directory, "PublicAPI.*.txt").SelectMany(File.ReadAllLines)])
            select $"{Path.GetFileName(directory)}: {member}";
        Assembly[] assemblies = [typeof(Sched.Sdk.SchedClient).Assembly, typeof(Sched.Hosting.IJobClient).Assembly];
        var obligations =
            from assembly in assemblies
            from type in assembly.GetExportedTypes()
            select $"{type.FullName} requires [{Obligations(type)}]";
        return members.Concat(obligations).Order(StringComparer.Ordinal);
    }

    private static IEnumerable<string> Members(string[] lines) => lines
        .Where(static line => line.Length > 0 && line[0] is not ('#' or '*'))
        .Except(lines.Where(static line => line.StartsWith(Removed, StringComparison.Ordinal))
            .Select(static line => line[Removed.Length..]));

    // The members that an application must implement or set, so that adding one breaks it.
    private static string Obligations(Type type) => string.Join(
        "; ",
        type.GetMembers(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
            .Where(static member => member is MethodInfo { IsAbstract: true }
                || member.IsDefined(typeof(RequiredMemberAttribute)))
            .Select(static member => $"{member}")
            .Order(StringComparer.Ordinal));

    internal interface IReleased
    {
        void Run();
    }

    internal interface IWithDefault
    {
        void Run();

        void RunAgain() => Run();
    }

    internal interface IWithAbstract
    {
        void Run();

        void RunAgain();
    }

    internal sealed class WithRequired
    {
        public required int Times { get; init; }
    }
}

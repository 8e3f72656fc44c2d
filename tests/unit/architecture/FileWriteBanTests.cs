using System.Reflection;
using System.Text.RegularExpressions;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>The analyzer bans single overloads, so its list must keep up with .NET.</summary>
public sealed partial class FileWriteBanTests
{
    private const string List = "BannedSymbols.Files.txt";

    [Fact]
    public void Every_overload_that_writes_a_file_by_its_path_is_banned()
    {
        var methods = typeof(File).GetMethods().Concat(typeof(FileInfo).GetMethods())
            .Where(static method => Writing().IsMatch(method.Name));
        var constructors = typeof(FileStream).GetConstructors().Concat(typeof(StreamWriter).GetConstructors())
            .Where(static constructor => constructor.GetParameters()[0].ParameterType == typeof(string));

        Assert.Equal(
            methods.Concat<MethodBase>(constructors).Select(IdOf).Order(StringComparer.Ordinal),
            File.ReadLines(Repository.Absolute(List)).Select(static line => line.Split(';')[0]));
    }

    [Theory]
    [InlineData("server/Server.csproj")]
    [InlineData("raft/Raft.csproj")]
    [InlineData("engine/store/Store.csproj")]
    public void The_projects_that_use_the_data_directory_have_the_ban(string project) =>
        Assert.Contains(List, File.ReadAllText(Repository.Absolute(project)), StringComparison.Ordinal);

    // The documentation comment ID, by which the analyzer identifies a method.
    private static string IdOf(MethodBase method)
    {
        var types = string.Join(',', method.GetParameters().Select(static parameter => IdOf(parameter.ParameterType)));
        return $"M:{method.DeclaringType}.{method.Name.Replace('.', '#')}{(types.Length == 0 ? "" : $"({types})")}";
    }

    private static string IdOf(Type type) => type.GenericTypeArguments is [var argument]
        ? $"{type.Namespace}.{type.Name.Split('`')[0]}{{{argument}}}"
        : $"{type}";

    [GeneratedRegex("^(Write|Append|Copy|Move|Replace|Create(Text)?$|Open(Write|Handle)?$)")]
    private static partial Regex Writing();
}

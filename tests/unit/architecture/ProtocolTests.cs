using System.Reflection;
using Google.Protobuf.Reflection;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Unit.Architecture;

/// <summary>Checks that the .proto files work for clients in other languages.</summary>
public sealed class ProtocolTests
{
    private static readonly FileDescriptor[] Files =
    [
        .. typeof(Job).Assembly.GetTypes()
            .Where(static type => type.Name.EndsWith("Reflection", StringComparison.Ordinal))
            .Select(static type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static))
            .OfType<PropertyInfo>()
            .Select(static property => (FileDescriptor)property.GetValue(null)!),
    ];

    [Fact]
    public void All_files_have_the_same_Go_and_Java_packages()
    {
        var options = Assert.Single(Files.Select(static file => file.GetOptions()).Distinct());

        Assert.True(options is { HasGoPackage: true, HasJavaPackage: true, JavaMultipleFiles: true });
    }

    // C# allows two enums to share a value name, but in most other languages the generated files would not compile
    // together.
    [Fact]
    public void Enum_value_names_are_unique()
    {
        var names = Files.SelectMany(static file => file.EnumTypes)
            .SelectMany(static type => type.Values)
            .Select(static value => value.Name)
            .ToArray();

        Assert.True(Files.Length > 5, $"{Files.Length} files were found.");
        Assert.Equal(names.Distinct(), names);
    }
}

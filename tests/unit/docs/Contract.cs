using Google.Protobuf.Reflection;
using Sched.V1;

namespace Sched.Tests.Docs;

/// <summary>The ranges and error reasons that the proto files declare, and what their generators share.</summary>
internal static class Contract
{
    /// <summary>Every field that has a range.</summary>
    public static IReadOnlyList<FieldDescriptor> RangedFields { get; } =
    [
        .. from file in PublicCalls.All.SelectMany(static rpc => rpc.File.Dependencies.Append(rpc.File)).Distinct()
           from message in file.MessageTypes
           from each in message.Fields.InDeclarationOrder()
           where new DeclaredRanges(each).ToString().Length > 0
           orderby message.Name
           select each,
    ];

    public static IReadOnlyList<DeclaredReason> Reasons { get; } =
    [
        .. ErrorsReflection.Descriptor.FindTypeByName<EnumDescriptor>(nameof(ErrorReason)).Values.Skip(1)
            .Select(static value => new DeclaredReason(value)),
    ];

    /// <summary>Returns a name such as <c>JobSpec.priority</c>.</summary>
    public static string NameOf(FieldDescriptor field) => $"{field.ContainingType.Name}.{field.Name}";

    public static FieldDescriptor FindField(string name) => RangedFields.Single(field => NameOf(field) == name);

    public static DeclaredRanges RangesOf(string name) => new(FindField(name));

    /// <summary>The first lines of a generated source file, in a language that starts a comment as given.</summary>
    public static string[] Header(string comment) =>
    [
        $"{comment} Generated from the options in wire/api/schedapi/v1/.",
        $"{comment} Do not edit. To regenerate, run 'make docs-reference'.",
        "",
    ];

    public static string Lines(IEnumerable<string> lines) => string.Concat(lines.Select(static line => $"{line}\n"));

    public static string Literal(long number) => $"{number:N0}".Replace(',', '_');

    public static string Literal(bool flag) => flag ? "true" : "false";
}

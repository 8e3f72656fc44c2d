using Microsoft.CodeAnalysis;

namespace Sched.Hosting.Generator;

/// <summary>
/// Describes a job handler class. The record holds no Roslyn symbols, so that the incremental generator can compare and
/// cache it.
/// </summary>
/// <param name="Type">The fully qualified class name.</param>
/// <param name="Message">The message type; null if there is none.</param>
/// <param name="Result">The result type; null if there is none.</param>
/// <param name="Schedule">The schedule of the class; null if there is none.</param>
/// <param name="IsReachable">False if the class is inaccessible to the rest of the application.</param>
/// <param name="SourceLocation">The location of the class's declaration.</param>
internal sealed record Handler(
    string Type, string? Message, string? Result, Schedule? Schedule, bool IsReachable, SourceLocation? SourceLocation)
{
    private const string Library = "Sched.Hosting";

    /// <summary>Returns a handler for each message that the class handles.</summary>
    public static IEnumerable<Handler> Of(INamedTypeSymbol type, IAssemblySymbol program)
    {
        if (type.TypeKind != TypeKind.Class || type.IsAbstract || type.IsGenericType)
        {
            yield break;
        }

        foreach (var job in JobsOf(type))
        {
            yield return new Handler(
                NameOf(type),
                job.TypeArguments.Length == 0 ? null : NameOf(job.TypeArguments[0]),
                job.TypeArguments.Length < 2 ? null : NameOf(job.TypeArguments[1]),
                Schedule.Of(type),
                IsReachableFrom(program, type),
                Generator.SourceLocation.Of(type));
        }
    }

    /// <summary>
    /// Finds the handlers in referenced libraries. Skips inaccessible handlers unless they have a schedule; those are
    /// returned so that the generator can report an error.
    /// </summary>
    public static IEnumerable<Handler> OfLibraries(Compilation program, CancellationToken cancellationToken) =>
        TypesOfLibraries(program, cancellationToken)
            .SelectMany(type => Of(type, program.Assembly))
            .Where(static handler => handler.IsReachable || handler.Schedule is not null);

    /// <summary>The <c>IJob</c> interfaces, generic or not, that a type implements.</summary>
    public static IEnumerable<INamedTypeSymbol> JobsOf(INamedTypeSymbol type) =>
        type.AllInterfaces.Where(static each => each.Name == "IJob" && IsOurs(each));

    /// <summary>All types of the referenced libraries that use Sched.Hosting.</summary>
    public static IEnumerable<INamedTypeSymbol> TypesOfLibraries(
        Compilation program, CancellationToken cancellationToken) =>
        program.SourceModule.ReferencedAssemblySymbols
            .Where(static library => library.Modules.Any(
                static module => module.ReferencedAssemblies.Any(static each => each.Name == Library)))
            .SelectMany(library => TypesOf(library.GlobalNamespace, cancellationToken));

    private static IEnumerable<INamedTypeSymbol> TypesOf(
        INamespaceOrTypeSymbol owner, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        foreach (var member in owner.GetMembers().OfType<INamespaceOrTypeSymbol>())
        {
            if (member is INamedTypeSymbol type)
            {
                yield return type;
            }

            foreach (var inner in TypesOf(member, cancellationToken))
            {
                yield return inner;
            }
        }
    }

    private static bool IsOurs(INamedTypeSymbol type) => type.ContainingNamespace.ToDisplayString() == Library;

    private static string NameOf(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    private static bool IsReachableFrom(IAssemblySymbol program, INamedTypeSymbol type)
    {
        for (var each = type; each is not null; each = each.ContainingType)
        {
            var isVisible = each.DeclaredAccessibility switch
            {
                Accessibility.Public => true,
                Accessibility.Internal or Accessibility.ProtectedOrInternal =>
                    SymbolEqualityComparer.Default.Equals(each.ContainingAssembly, program)
                    || each.ContainingAssembly.GivesAccessTo(program),
                _ => false,
            };
            if (!isVisible || each.IsFileLocal)
            {
                return false;
            }
        }

        return true;
    }
}

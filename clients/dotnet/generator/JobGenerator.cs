using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Sched.Hosting.Generator;

/// <summary>
/// Generates <c>AddSched()</c> with all handlers of the application and its libraries. This avoids reflection at
/// runtime, so Native AOT works.
/// </summary>
[Generator(LanguageNames.CSharp)]
public sealed class JobGenerator : IIncrementalGenerator
{
    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var own = context.SyntaxProvider
            .CreateSyntaxProvider(
                static (node, _) => node is TypeDeclarationSyntax { BaseList: not null },
                static (found, cancellationToken) =>
                    found.SemanticModel.GetDeclaredSymbol(
                        (TypeDeclarationSyntax)found.Node, cancellationToken) is { } type
                        ? Handler.Of(type, found.SemanticModel.Compilation.Assembly).ToImmutableArray()
                        : ImmutableArray<Handler>.Empty)
            .SelectMany(static (handlers, _) => handlers);
        var foreign = context.CompilationProvider.SelectMany(Handler.OfLibraries);
        var contexts = context.SyntaxProvider
            .CreateSyntaxProvider(
                static (node, _) => node is ClassDeclarationSyntax { BaseList: not null, AttributeLists.Count: > 0 },
                static (found, cancellationToken) => JsonContexts.NameOf(found, cancellationToken))
            .Where(static name => name is not null);

        context.RegisterPostInitializationOutput(static output =>
            output.AddSource("EmbeddedAttribute.g.cs", CatalogSource.EmbeddedAttribute));
        context.RegisterSourceOutput(
            own.Collect().Combine(foreign.Collect()).Combine(contexts.Collect()),
            static (output, found) => Write(output, found.Left.Left.AddRange(found.Left.Right), found.Right!));
        CheckAttributes(context);
        context.RegisterSourceOutput(
            context.SyntaxProvider
                .CreateSyntaxProvider(
                    static (node, _) => node is TryStatementSyntax { Catches.Count: > 0 }, CatchBlocks.Check)
                .Where(static error => error is not null),
            static (output, error) => output.ReportDiagnostic(error!));
        context.RegisterSourceOutput(
            context.SyntaxProvider
                .CreateSyntaxProvider(static (node, _) => UnawaitedWaits.IsCandidate(node), UnawaitedWaits.Check)
                .Where(static error => error is not null),
            static (output, error) => output.ReportDiagnostic(error!));
    }

    private static void CheckAttributes(IncrementalGeneratorInitializationContext context)
    {
        var services = context.SyntaxProvider
            .CreateSyntaxProvider(
                static (node, _) => node is GenericNameSyntax { Identifier.Text: "AllowMethodCalls" },
                AttributePlacement.ServiceOf)
            .Collect();
        var annotated = SymbolsWith(AttributePlacement.Job).Combine(SymbolsWith(AttributePlacement.Cron))
            .Combine(SymbolsWith(AttributePlacement.FixedDelay));
        context.RegisterSourceOutput(
            context.CompilationProvider.Combine(services).Combine(annotated),
            static (output, found) =>
            {
                var ((program, services), ((jobs, crons), delays)) = found;
                new AttributePlacement(program, [.. services.OfType<ITypeSymbol>()])
                    .Check(jobs.Concat(crons).Concat(delays), output.CancellationToken)
                    .ToList().ForEach(output.ReportDiagnostic);
            });

        IncrementalValueProvider<ImmutableArray<ISymbol>> SymbolsWith(string attribute) => context.SyntaxProvider
            .ForAttributeWithMetadataName(attribute, static (_, _) => true, static (found, _) => found.TargetSymbol)
            .Collect();
    }

    private static void Write(
        SourceProductionContext output, ImmutableArray<Handler> found, ImmutableArray<string> jsonContexts)
    {
        // Deduplicate, because a partial class is found once per declaration.
        Handler[] handlers = [.. found
            .GroupBy(static each => (each.Type, each.Message, each.Result)).Select(static each => each.First())];

        // Inaccessible handlers from libraries (recognized by having no source location) are not compile errors.
        // Instead, the generated AddSched() throws if the application calls it.
        Handler[] hidden = [.. handlers.Where(static each => each is { IsReachable: false, SourceLocation: null })];
        var faults = ErrorsOf([.. handlers.Except(hidden)]).ToList();
        faults.ForEach(output.ReportDiagnostic);
        output.AddSource("AddSched.g.cs", CatalogSource.Write(
            faults.Count == 0 ? handlers : [], jsonContexts.Distinct().OrderBy(static each => each)));
    }

    private static IEnumerable<Diagnostic> ErrorsOf(Handler[] handlers)
    {
        foreach (var handler in handlers)
        {
            if (!handler.IsReachable)
            {
                yield return At(handler, Diagnostics.HiddenHandler, handler.Type);
            }

            if (handler.Schedule is not null && handler.Message is not null)
            {
                yield return At(handler, Diagnostics.ScheduleWithMessage, handler.Type);
            }

            if (handler.Schedule?.Fault() is { } fault)
            {
                yield return At(handler, Diagnostics.WrongSchedule, handler.Type, fault);
            }
        }

        foreach (var message in handlers.Where(static each => each.Message is not null)
            .GroupBy(static each => each.Message!))
        {
            foreach (var second in message.Skip(1))
            {
                yield return At(second, Diagnostics.TwoHandlers, message.First().Type, second.Type, message.Key);
            }
        }
    }

    private static Diagnostic At(Handler handler, DiagnosticDescriptor fault, params string[] texts) =>
        Diagnostic.Create(
            fault,
            handler.SourceLocation?.ToLocation(),
            [.. texts.Select(static text => text.Replace("global::", ""))]);
}

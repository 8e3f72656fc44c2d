using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Sched.Hosting.Generator;

/// <summary>Finds catch-all blocks that would treat a job's suspension, or its worker's stop, as a failure.</summary>
internal static class CatchBlocks
{
    private const string Interruption = "System.OperationCanceledException";

    private static readonly string[] InterruptingCalls =
    [
        "StepAsync", "SaveCursorAsync", "WaitForAsync", "SleepAsync", "WaitForSignalAsync", "RunChildrenAsync",
        "RunChildrenWithOutcomesAsync",
    ];

    /// <summary>Returns the error for a try statement; null if it has none.</summary>
    public static Diagnostic? Check(GeneratorSyntaxContext found, CancellationToken cancellationToken)
    {
        var (statement, model) = ((TryStatementSyntax)found.Node, found.SemanticModel);
        var call = statement.Block.DescendantNodes().OfType<InvocationExpressionSyntax>()
            .Select(each => FindInterruptingCall(each, model, cancellationToken))
            .FirstOrDefault(static name => name is not null);

        // A filter, or a block for the interruption's own type, shows that the author has considered it.
        var block = call is null ? null : statement.Catches.FirstOrDefault(each => each.Filter is null
            && GetCaughtType(each) is "System.Exception" or "System.SystemException" or Interruption);
        return block is null || GetCaughtType(block) == Interruption || Rethrows(block, model)
            ? null
            : Diagnostic.Create(Diagnostics.CaughtInterruption, block.CatchKeyword.GetLocation(), call);

        string? GetCaughtType(CatchClauseSyntax clause) => clause.Declaration is { } declaration
            ? model.GetTypeInfo(declaration.Type, cancellationToken).Type?.ToDisplayString()
            : "System.Exception";
    }

    private static string? FindInterruptingCall(
        InvocationExpressionSyntax call, SemanticModel model, CancellationToken cancellationToken)
    {
        var name = (call.Expression as MemberAccessExpressionSyntax)?.Name
            ?? (call.Expression as MemberBindingExpressionSyntax)?.Name;
        return name is not null && InterruptingCalls.Contains(name.Identifier.Text)
            && model.GetSymbolInfo(call, cancellationToken).Symbol is IMethodSymbol method
            && (method.ReceiverType?.ToDisplayString() == "Sched.Sdk.JobContext"
                || method.ContainingType.ToDisplayString() == "Sched.Hosting.JobContextChildExtensions")
                ? method.Name
                : null;
    }

    // A block that rethrows only the interruption, and handles other exceptions, counts too.
    private static bool Rethrows(CatchClauseSyntax clause, SemanticModel model) => clause.Block
        .DescendantNodes(static node => node is not (CatchClauseSyntax or AnonymousFunctionExpressionSyntax))
        .OfType<ThrowStatementSyntax>()
        .Any(each => each.Expression is null
            && (each.Parent == clause.Block || IsConditionalOnInterruption(each, clause, model)));

    private static bool IsConditionalOnInterruption(SyntaxNode rethrow, SyntaxNode clause, SemanticModel model) =>
        rethrow.Ancestors().TakeWhile(node => node != clause).OfType<IfStatementSyntax>()
            .SelectMany(static each => each.Condition.DescendantNodes().OfType<IdentifierNameSyntax>())
            .Any(name => model.GetSymbolInfo(name).Symbol?.ToDisplayString() == Interruption);
}

using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Sched.Hosting.Generator;

/// <summary>
/// Finds sleeps and waits for signals whose task is used as a value. At run time, a task that was never awaited looks
/// like an answer, and a timer that races it never fires, because the handler has ended.
/// </summary>
internal static class UnawaitedWaits
{
    public static bool IsCandidate(SyntaxNode node) => node is InvocationExpressionSyntax
    {
        Expression: MemberAccessExpressionSyntax { Name.Identifier.Text: "SleepAsync" or "WaitForSignalAsync" },
    } && !IsAwaitedOrReturned(node);

    /// <summary>Returns the error for a candidate; null if it is another type's method.</summary>
    public static Diagnostic? Check(GeneratorSyntaxContext found, CancellationToken cancellationToken) =>
        found.SemanticModel.GetSymbolInfo(found.Node, cancellationToken).Symbol is IMethodSymbol method
        && method.ReceiverType?.ToDisplayString() == "Sched.Sdk.JobContext"
            ? Diagnostic.Create(Diagnostics.UnawaitedWait, found.Node.GetLocation(), method.Name)
            : null;

    private static bool IsAwaitedOrReturned(SyntaxNode task) => task.Parent switch
    {
        AwaitExpressionSyntax or ReturnStatementSyntax or ArrowExpressionClauseSyntax or LambdaExpressionSyntax => true,
        ParenthesizedExpressionSyntax or ConditionalExpressionSyntax => IsAwaitedOrReturned(task.Parent),
        MemberAccessExpressionSyntax { Name.Identifier.Text: "ConfigureAwait", Parent: { } call } =>
            IsAwaitedOrReturned(call),
        _ => false,
    };
}

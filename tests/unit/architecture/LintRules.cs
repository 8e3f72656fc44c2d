using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Sched.Tests.Architecture;

/// <summary>
/// The machine-checkable part of docs/CONVENTIONS.md. Each rule checks one file and returns its violations, so
/// reviewers do not have to.
/// </summary>
/// <remarks>
/// Walking every syntax tree of the repository takes seconds, so each rule first rules out files by their path or text,
/// or descends only into the nodes that can contain a violation.
/// </remarks>
internal static partial class LintRules
{
    public const int MaxLineColumns = 120;
    public const int MaxMethodLines = 70;

    private static readonly string[] UnorderedOrInexact = ["Dictionary", "HashSet", "double", "Double", "float"];

    /// <summary>Lines must be at most 120 columns, so that they fit in a side-by-side diff.</summary>
    public static IEnumerable<string> Lines_are_short(SourceFile file) =>
        from line in file.IsCSharp || file.Path.EndsWith(".proto", StringComparison.Ordinal) ? Numbered(file) : []
        where line.Text.Length > MaxLineColumns
        select file.Fault(line.Number, $"the line has {line.Text.Length} columns, at most {MaxLineColumns}");

    /// <summary>Usings are sorted, System first. The compiler does not check this.</summary>
    public static IEnumerable<string> Usings_are_in_order(SourceFile file)
    {
        var names = Nodes(file, static node => node is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax)
            .OfType<UsingDirectiveSyntax>()
            .Where(static line => line.Alias is null && line.StaticKeyword.IsKind(SyntaxKind.None))
            .Select(static line => line.Name!.ToString())
            .ToArray();
        return names.SequenceEqual(names
            .OrderBy(static name => name == "System" || name.StartsWith("System.", StringComparison.Ordinal) ? 0 : 1)
            .ThenBy(static name => name, StringComparer.OrdinalIgnoreCase))
            ? []
            : [file.Fault(1, "the usings are not in order")];
    }

    /// <summary>A method should fit on one screen.</summary>
    public static IEnumerable<string> Methods_are_short(SourceFile file) =>
        from node in Nodes(file, static node => CountLines(node) > MaxMethodLines)
        where node is BaseMethodDeclarationSyntax or LocalFunctionStatementSyntax or AccessorDeclarationSyntax
        let lines = CountLines(node)
        where lines > MaxMethodLines
        select file.Fault(node, $"the method has {lines} lines, at most {MaxMethodLines}");

    /// <summary>
    /// The engine must not use hash tables or floating-point numbers, because iteration order and rounding could differ
    /// between replicas. This rule checks tokens and literals because the banned-symbol analyzer misses keywords and
    /// inferred types. <c>engine/applier</c> is exempt because it makes no replicated decisions.
    /// </summary>
    public static IEnumerable<string> The_engine_is_deterministic(SourceFile file) =>
        from token in file.IsUnder("wheel", "engine/core") ? Tokens(file) : []
        where (IsWord(token) && UnorderedOrInexact.Contains(token.ValueText)) || token.Value is double or float
        select file.Fault(token, $"'{token.Text}' has no place where replicas must agree");

    /// <summary>
    /// Tests that sleep are slow, and flaky on a busy machine. An infinite delay is allowed because it waits for
    /// cancellation, and so is a delay on a clock that the test controls.
    /// </summary>
    public static IEnumerable<string> Tests_do_not_sleep(SourceFile file) =>
        from access in file.IsUnder("tests") && file.Mentions("Thread.Sleep", "Task.Delay") ? Nodes(file) : []
        where access is MemberAccessExpressionSyntax
        let call = access.ToString()
        where call.EndsWith("Thread.Sleep", StringComparison.Ordinal)
            || (call.EndsWith("Task.Delay", StringComparison.Ordinal) && !IsEndless(access.Parent)
                && !HasGivenClock(access.Parent))
        select file.Fault(access, $"{call}: await a signal or move a fake clock");

    /// <summary>Unfinished work belongs in the issue tracker.</summary>
    public static IEnumerable<string> Nothing_is_left_for_later(SourceFile file) =>
        !UnfinishedMark().IsMatch(file.Text) && !file.Mentions("NotImplementedException") ? []
        : file.IsCSharp ? UnfinishedCode(file)
        : from line in Numbered(file)
          where UnfinishedMark().IsMatch(line.Text)
          select file.Fault(line.Number, "a mark of unfinished work");

    /// <summary>Every dependency needs a comment on the line above that justifies it.</summary>
    public static IEnumerable<string> Every_package_has_a_reason(SourceFile file) =>
        from line in file.Path.EndsWith(".props", StringComparison.Ordinal) ? Numbered(file) : []
        where line.Text.Contains("<PackageVersion ", StringComparison.Ordinal)
        where !IsComment(file.Lines.ElementAtOrDefault(line.Number - 2) ?? "")
        select file.Fault(line.Number, "a package without a comment above it that says what it saves");

    /// <summary>A suppressed warning needs a reason on the same line.</summary>
    public static IEnumerable<string> A_silenced_warning_says_why(SourceFile file) =>
        from trivia in file.IsCSharp && file.Mentions("pragma") ? file.Syntax.DescendantTrivia() : []
        where trivia.GetStructure() is PragmaWarningDirectiveTriviaSyntax pragma
            && pragma.DisableOrRestoreKeyword.IsKind(SyntaxKind.DisableKeyword)
            && !pragma.ToFullString().Contains("//", StringComparison.Ordinal)
        select file.Fault(trivia.GetStructure()!, "a warning is switched off without a reason on the same line");

    // Finds markers of unfinished work in comments and identifiers, ignoring string literals.
    private static IEnumerable<string> UnfinishedCode(SourceFile file)
    {
        var comments =
            from trivia in file.Syntax.DescendantTrivia()
            where UnfinishedMark().IsMatch(trivia.ToString())
            select file.Fault(trivia, "a mark of unfinished work");
        var names =
            from token in Tokens(file)
            where token.IsKind(SyntaxKind.IdentifierToken)
            where UnfinishedMark().IsMatch(token.Text) || token.Text == "NotImplementedException"
            select file.Fault(token, $"'{token.Text}' marks unfinished work");
        return comments.Concat(names);
    }

    private static bool HasGivenClock(SyntaxNode? call) =>
        call is InvocationExpressionSyntax { ArgumentList.Arguments: [_, var second, ..] }
        && second.ToString() is "time" or "_time" or "Time";

    private static bool IsEndless(SyntaxNode? call) =>
        call is InvocationExpressionSyntax { ArgumentList.Arguments: [var duration, ..] }
        && duration.ToString() is "Timeout.Infinite" or "Timeout.InfiniteTimeSpan";

    private static bool IsComment(string line)
    {
        var text = line.Trim();
        return text.StartsWith("<!--", StringComparison.Ordinal) && text.EndsWith("-->", StringComparison.Ordinal);
    }

    private static bool IsWord(SyntaxToken token) => token.IsKind(SyntaxKind.IdentifierToken) || token.IsKeyword();

    private static IEnumerable<(int Number, string Text)> Numbered(SourceFile file) =>
        file.Lines.Select((text, index) => (index + 1, text));

    private static int CountLines(SyntaxNode node)
    {
        var span = node.SyntaxTree.GetLineSpan(node.Span);
        return span.EndLinePosition.Line - span.StartLinePosition.Line + 1;
    }

    private static IEnumerable<SyntaxNode> Nodes(SourceFile file, Func<SyntaxNode, bool>? descendsInto = null) =>
        file.IsCSharp ? file.Syntax.DescendantNodes(descendsInto) : [];

    private static IEnumerable<SyntaxToken> Tokens(SourceFile file) =>
        file.IsCSharp ? file.Syntax.DescendantTokens() : [];

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b")]
    private static partial Regex UnfinishedMark();
}

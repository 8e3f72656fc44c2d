using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Sched.Tests.Architecture;

/// <summary>A file as input to the lint rules: its relative path, its lines and, for C#, its syntax tree.</summary>
internal sealed class SourceFile(string path, string text)
{
    // Doc comments are parsed as plain comments, which is faster.
    private static readonly CSharpParseOptions Options = new(documentationMode: DocumentationMode.None);

    private readonly Lazy<SyntaxNode> _syntax = new(() => CSharpSyntaxTree.ParseText(text, Options).GetRoot());

    /// <summary>The path relative to the repository root, with forward slashes.</summary>
    public string Path { get; } = path.Replace('\\', '/');

    public string Text { get; } = text;

    public string[] Lines { get; } = text.TrimEnd('\n').Split('\n');

    public bool IsCSharp => Path.EndsWith(".cs", StringComparison.Ordinal);

    public SyntaxNode Syntax => _syntax.Value;

    public static SourceFile Read(string path) => new(path, File.ReadAllText(Repository.Absolute(path)));

    public bool IsUnder(params string[] directories) =>
        directories.Any(directory => Path.StartsWith($"{directory}/", StringComparison.Ordinal));

    /// <summary>Whether any of these strings occurs in the file, even in a comment or a literal.</summary>
    public bool Mentions(params string[] parts) => parts.Any(part => Text.Contains(part, StringComparison.Ordinal));

    /// <summary>Formats a violation at a 1-based line of this file.</summary>
    public string Fault(int line, string what) => $"{Path}:{line}: {what}";

    public string Fault(SyntaxToken token, string what) => Fault(LineOf(token.GetLocation()), what);

    public string Fault(SyntaxTrivia trivia, string what) => Fault(LineOf(trivia.GetLocation()), what);

    public string Fault(SyntaxNode node, string what) => Fault(LineOf(node.GetLocation()), what);

    private static int LineOf(Location location) => location.GetLineSpan().StartLinePosition.Line + 1;
}

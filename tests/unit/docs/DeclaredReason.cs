using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using Sched.V1;

namespace Sched.Tests.Docs;

/// <summary>An error reason's options and the parts of its comment in errors.proto.</summary>
internal sealed partial class DeclaredReason(EnumValueDescriptor reason)
{
    private readonly EnumValueOptions _options = reason.GetOptions() ?? new EnumValueOptions();

    private readonly Match _comment = Comment().Match(ProtoComments.Of(reason)) is { Success: true } match
        ? match
        : throw new InvalidOperationException($"The comment on {reason.Name} must match {Comment()}");

    public string Name => reason.Name;

    public ErrorReason Value => (ErrorReason)reason.Number;

    public bool IsRetryable => _options.HasExtension(ErrorsExtensions.Retryable)
        ? _options.GetExtension(ErrorsExtensions.Retryable)
        : throw new InvalidOperationException($"{Name} needs the option (retryable).");

    public bool IsNotApplied => _options.GetExtension(ErrorsExtensions.NotApplied);

    /// <summary>The name of the gRPC status code, such as <c>NOT_FOUND</c>.</summary>
    public string Code => Get("code");

    public string Cause => $"{char.ToUpperInvariant(Get("cause")[0])}{Get("cause")[1..]}";

    public string[] MetadataKeys => [.. _comment.Groups["key"].Captures.Select(static key => key.Value)];

    public string Fix => Get("fix");

    private string Get(string part) => _comment.Groups[part].Value;

    [GeneratedRegex("""^(?<code>[A-Z_]+): (?<cause>.+?)( Metadata:( "(?<key>\w+)"[,.])+)? Fix: (?<fix>.+)$""")]
    private static partial Regex Comment();
}

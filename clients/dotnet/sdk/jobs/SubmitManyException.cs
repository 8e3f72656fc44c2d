namespace Sched.Sdk;

/// <summary>
/// Some jobs of a <see cref="SchedClient.SubmitManyAsync"/> call were rejected, and the others were submitted. The
/// code, reason and metadata are those of the first rejection.
/// </summary>
#pragma warning disable CA1032 // It has no meaning without results.
public sealed class SubmitManyException : SchedException
#pragma warning restore CA1032
{
    private SubmitManyException(IReadOnlyList<SubmitResult> results, SchedException first)
        : base(
            first.Code, first.Reason,
            $"{results.Count(static each => each.Error is not null)} of {results.Count} jobs were rejected. "
                + $"The first error: {first.Message}",
            first.Metadata, first) => Results = results;

    /// <summary>The job or the error of each request, in the order of the call.</summary>
    public IReadOnlyList<SubmitResult> Results { get; }

    internal static void ThrowIfAnyFailed(IReadOnlyList<SubmitResult> results)
    {
        if (results.FirstOrDefault(static each => each.Error is not null)?.Error is { } first)
        {
            throw new SubmitManyException(results, first);
        }
    }
}

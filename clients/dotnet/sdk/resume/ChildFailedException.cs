namespace Sched.Sdk;

/// <summary>
/// A group of children has finished, and at least one child has not succeeded. If this exception leaves the handler,
/// also as an inner exception, the parent becomes dead without retries. Requeuing the parent then requeues the group's
/// dead children.
/// </summary>
public sealed class ChildFailedException : Exception
{
    private const int MaxNamedFailures = 5;

    internal ChildFailedException(ChildGroupCall call)
        : this(call, call.Outcomes.FindAll(static outcome => !outcome.IsSuccess))
    {
    }

    private ChildFailedException(ChildGroupCall call, List<ChildOutcome> failures)
        : base($"{failures.Count} of the {call.Count} children in group '{call.Name}' did not succeed:"
            + string.Concat(failures.Take(MaxNamedFailures).Select(Describe))) =>
        (Group, Count, Failures) = (call.Name, call.Count, failures);

    /// <summary>The group's name.</summary>
    public string Group { get; }

    /// <summary>The number of children in the group, including those that have succeeded.</summary>
    public int Count { get; }

    /// <summary>All children that have not succeeded, in their order.</summary>
    public IReadOnlyList<ChildOutcome> Failures { get; }

    /// <summary>Searches an exception and its inner exceptions. Returns null if no child's failure caused it.</summary>
    /// <param name="exception">The exception that a handler has thrown.</param>
    public static ChildFailedException? FindIn(Exception? exception) => exception switch
    {
        null => null,
        ChildFailedException failure => failure,
        AggregateException all => all.InnerExceptions.Select(FindIn).FirstOrDefault(static each => each is not null),
        _ => FindIn(exception.InnerException),
    };

    private static string Describe(ChildOutcome child) =>
        $"\n- child {child.Index}, job '{child.Id}': {child.Status}. {child.Error.ReplaceLineEndings(" ")}".TrimEnd();
}

using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>The errors of the children in a request.</summary>
internal static class ChildErrors
{
    /// <summary>Adds to an error which child it concerns.</summary>
    public static ApiError ForChild(string group, int index, ApiError error) =>
        error.WithContext($"Child {index} of '{group}': ", ("group", group), ("index", $"{index}"));

    public static ApiError WrongQuotaBytes() => ApiErrors.InvalidField(
        "quota_bytes",
        "it does not match the size of the group. Send all children with validate_only, and pass the sum of the "
            + "responses' quota_bytes.");

    public static ApiError BehindAncestor(JobSpec child, bool isKeyInherited) => ResumeErrors.Cycle(
        $"It could never start, because queue '{child.Queue}' is ordered, and the key '{child.Key}' is held by its "
        + "parent, or by a job that waits for its parent. "
        + (isKeyInherited ? "The key was inherited from the parent. " : "")
        + "Give the child another key, or a queue that is not ordered.");

    public static ApiError DependsOnAncestor() => ResumeErrors.Cycle(
        "It could never start, because it depends on its parent, or on a job or batch that waits for its parent. "
        + "Remove that dependency from 'after'.");

    public static ApiError ChildCycle() => ResumeErrors.Cycle(
        "It could never start, because it would wait for one of its ancestors, or take the unique key of an ancestor "
        + "or an awaited job. Give it another unique key, other dependencies, or in an ordered queue a key other than "
        + "the one that it inherits.");

    public static ApiError GroupCycle(string group) => ResumeErrors.Cycle(
        $"The job cannot wait for the children of '{group}', because they wait for it in turn: through a dependency, "
        + "an ordered key or another family. Give the children other keys, queues or dependencies.");
}

using Grpc.Core;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>The errors of groups of children.</summary>
internal static class ChildErrors
{
    /// <summary>Adds to an error which child it concerns.</summary>
    public static ApiError ForChild(string group, int index, ApiError error) =>
        error.WithContext($"Child {index} of '{group}': ", ("group", group), ("index", $"{index}"));

    public static ApiError Changed(string group) => new(
        StatusCode.FailedPrecondition, ErrorReason.ChildrenChanged,
        $"An earlier attempt has submitted other children under the name '{group}'. Derive the children only from the "
            + "job's payload and the values of its steps. Then start the job over: schedctl job requeue --start-over",
        ("group", group));

    public static ApiError TooLarge(string group, int count, FamilyLimitText limit) => new(
        StatusCode.FailedPrecondition, ErrorReason.FamilyTooLarge,
        $"With the {count:N0} children of '{group}', this job and its family alone would exceed {limit.Description}. "
            + limit.Fix,
        ("group", group), ("limit", limit.Name));

    public static ApiError NotFinished(string group) => ApiErrors.InvalidField(
        "name", $"the job has no finished group '{group}'. Call RunChildren until it returns CHILDREN_FINISHED.");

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

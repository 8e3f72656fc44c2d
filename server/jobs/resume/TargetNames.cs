namespace Sched.Server.Jobs;

/// <summary>The jobs and batches that a request waits for.</summary>
/// <param name="Jobs">The job IDs.</param>
/// <param name="Batches">The batch names.</param>
internal sealed record TargetNames(IReadOnlyList<string> Jobs, IReadOnlyList<string> Batches)
{
    /// <summary>What a wait for these targets counts toward <see cref="Engine.Limits.MaxWaitReferences"/>.</summary>
    public int ReferenceCount => (2 * Jobs.Count) + Batches.Count;

    /// <summary>Returns a job's dependencies; null if it has none.</summary>
    public static TargetNames? FromJob(V1.JobSpec job) =>
        job.After is { } after ? new(after.Jobs, after.Batches) : null;

    /// <param name="field">The path of the message that contains the two lists.</param>
    public ApiError? Validate(string field) =>
        Jobs.Count + Batches.Count is var count && (count == 0 || count > FieldRanges.Dependencies.JobsLength.Max)
            ? ApiErrors.InvalidField(
                field,
                $"it has {count} jobs and batches, but needs 1 to {FieldRanges.Dependencies.JobsLength.Max}. To wait "
                    + "for more jobs, put them in a batch.")
            : ValidateList($"{field}.jobs", Jobs, FieldValidator.ValidateId)
                | ValidateList($"{field}.batches", Batches, FieldValidator.ValidateName);

    private static ApiError? ValidateList(
        string field, IReadOnlyList<string> names, Func<string, string, ApiError?> validate)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        return names
            .Select(name => validate(field, name)
                ?? (seen.Add(name) ? null : ApiErrors.InvalidField(field, $"it lists '{name}' twice. Remove one.")))
            .FirstOrDefault(static error => error is not null);
    }
}

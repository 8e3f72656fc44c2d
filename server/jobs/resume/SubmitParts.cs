using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>
/// A request whose jobs may be each other's parents. A parent has no sequence number until it is applied, so the jobs
/// are proposed in consecutive parts. This class finds the parts and collects their results.
/// </summary>
/// <param name="submit">The valid jobs of the request.</param>
/// <param name="jobs">The same jobs, as the caller sent them. A position is an index into this list.</param>
/// <param name="requested">The same objects and the invalid jobs, in the order of the request.</param>
/// <param name="errors">Creates the errors.</param>
internal sealed class SubmitParts(
    SubmitJobs submit, V1.JobSpec[] jobs, IEnumerable<V1.JobSpec> requested, NamespaceErrors errors)
{
    private const int InvalidJobPosition = -1;

    // For each job, its parents in the request.
    private readonly (string Id, int Position)[][] _parents = FindParents(jobs, requested);
    private readonly ItemResult[] _itemResults = new ItemResult[jobs.Length];

    /// <summary>The response or the error of each job.</summary>
    public (V1.SubmitJobResponse? Response, ApiError? Error)[] Results { get; } =
        new (V1.SubmitJobResponse?, ApiError?)[jobs.Length];

    /// <summary>Returns the positions of each part's jobs. No job is in the same part as one of its parents.</summary>
    public IEnumerable<int[]> List()
    {
        for (var (start, end) = (0, 1); start < jobs.Length; end++)
        {
            if (end == jobs.Length || _parents[end].Any(parent => parent.Position >= start))
            {
                yield return [.. Enumerable.Range(start, end - start)];
                start = end;
            }
        }
    }

    /// <summary>
    /// Rejects a job if a limit has rejected one of its parents, or a job that it must not overtake: see
    /// <see cref="SubmitOrder"/>. Call it in the order of the request.
    /// </summary>
    public bool TryRejectAfterLimit(int position)
    {
        var code = _parents[position].Where(static parent => parent.Position != InvalidJobPosition)
            .Select(parent => _itemResults[parent.Position].Code)
            .FirstOrDefault(
                SubmitOrder.IsLimitRejection,
                SubmitOrder.FindEarlierRejection(submit, _itemResults.AsSpan(0, position), position));
        if (code != ResultCode.Done)
        {
            SetResult(position, code, null, errors.FromResultCode(code, jobs[position].Id, jobs[position].Queue));
        }

        return code != ResultCode.Done;
    }

    /// <summary>
    /// Returns the ID of a parent that an earlier part should have created, but did not; null if there is none. An
    /// older job with that ID must not take its place.
    /// </summary>
    public string? FindRejectedParent(int position) => _parents[position]
        .Where(parent => parent.Position == InvalidJobPosition
            || Results[parent.Position].Response is null or { Superseded: true })
        .Select(static parent => parent.Id)
        .FirstOrDefault();

    public void SetResult(int position, ResultCode code, V1.SubmitJobResponse? response, ApiError? error) =>
        (_itemResults[position], Results[position]) = (new ItemResult(code), (response, error));

    private static (string Id, int Position)[][] FindParents(V1.JobSpec[] valid, IEnumerable<V1.JobSpec> all)
    {
        var positionsById = new Dictionary<string, int>(StringComparer.Ordinal);
        var parents = new List<(string Id, int Position)[]>(valid.Length);
        foreach (var job in all)
        {
            var isValid = parents.Count < valid.Length && ReferenceEquals(job, valid[parents.Count]);
            if (isValid)
            {
                parents.Add(job.After is null
                    ? []
                    : [.. job.After.Jobs.Where(positionsById.ContainsKey).Select(id => (id, positionsById[id]))]);
            }

            // The ID field of a child is only its name.
            if (job.ParentLease.Length == 0)
            {
                positionsById[JobRequestConverter.GetFullJobId(job)] = isValid ? parents.Count - 1 : InvalidJobPosition;
            }
        }

        return [.. parents];
    }
}

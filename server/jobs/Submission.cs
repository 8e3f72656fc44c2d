using Sched.Engine;
using Sched.Leader;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// The jobs of one request, and their results. A position is an index into the request. A job is open until it has a
/// result. This class keeps a job from overtaking a job that a limit has rejected, and from being accepted
/// without its dependency.
/// </summary>
internal sealed class Submission(
    Replica node, string ns, Caller caller, long epochUnixMs, int featureLevel, IList<V1.JobSpec> jobs)
{
    // Validating this many follow-ups and dependencies takes a few milliseconds, while the leader does nothing else.
    private const int ItemsValidatedPerYield = 500;

    // Describing a job's invalid fields takes about as long as validating this many.
    private const int ItemsPerError = 100;

    private readonly (SubmitJobResponse? Response, ApiError? Error)[] _results =
        new (SubmitJobResponse?, ApiError?)[jobs.Count];

    // For each job, the positions of its dependencies in the request. Null unless the request has dependents.
    private int[][]? _dependencies;

    // The codes of the jobs that a limit has rejected. Null until there is one.
    private ItemResult[]? _limitRejections;

    /// <summary>The path of each job in a request's list.</summary>
    public static string[] ListFields { get; } =
        [.. Enumerable.Range(0, Engine.Limits.MaxJobsPerSubmit).Select(static i => $"jobs[{i}]")];

    public string Namespace => ns;

    public Caller Caller => caller;

    public IList<V1.JobSpec> Jobs => jobs;

    /// <summary>The valid jobs in the engine's form, by position.</summary>
    public NewJob[] Specs { get; } = new NewJob[jobs.Count];

    public JobRequestConverter Converter { get; } = new(epochUnixMs, caller, ns, featureLevel);

    /// <inheritdoc cref="SubmitJobs.Call"/>
    public long Call { get; init; } = featureLevel >= FeatureLevels.Version1Rc3 ? caller.RequestNumber : 0;

    public Restrictions Restrictions { get; set; }

    /// <summary>
    /// Set once a part has found the cluster full, for example its disk. It also applies to all later parts, whose jobs
    /// would otherwise overtake the rejected jobs if space were freed in between.
    /// </summary>
    public ApiError? CapacityError { get; set; }

    // Complete only after the validation.
    private string[] Queues => field ??= Converter.QueueNames;

    private NamespaceErrors Errors => field ??= node.CreateNamespaceErrors(ns);

    public (SubmitJobResponse? Response, ApiError? Error) this[int position] => _results[position];

    public bool IsOpen(int position) => _results[position] is (null, null);

    /// <summary>Returns the positions of the open jobs that match a condition.</summary>
    public List<int> FindOpen(Predicate<V1.JobSpec> match)
    {
        var positions = new List<int>();
        for (var i = 0; i < _results.Length; i++)
        {
            if (IsOpen(i) && match(jobs[i]))
            {
                positions.Add(i);
            }
        }

        return positions;
    }

    /// <summary>Converts the valid jobs and rejects the others.</summary>
    /// <param name="fields">For each position, the job's path in the request.</param>
    /// <param name="getLineage">For children, returns the lineage at a position.</param>
    public async ValueTask ValidateAsync(string[] fields, Func<int, JobLineage>? getLineage = null)
    {
        for (var (i, items) = (0, 0); i < _results.Length; i++)
        {
            items += JobRequestConverter.CountFollowUps(jobs[i]) + (jobs[i].After?.Jobs.Count ?? 0);
            if (items > ItemsValidatedPerYield)
            {
                items = 0;
                await node.Scheduler.YieldAsync();
            }

            _results[i].Error =
                Converter.ValidateAndConvert(jobs[i], fields[i], out Specs[i], lineage: getLineage?.Invoke(i));
            items += IsOpen(i) ? 0 : ItemsPerError;
        }
    }

    /// <summary>Links each open dependent to the latest earlier jobs with the IDs of its dependencies.</summary>
    public void LinkDependencies()
    {
        var positionsById = new Dictionary<string, int>(StringComparer.Ordinal);
        _dependencies = new int[jobs.Count][];
        foreach (var (i, job) in jobs.Index())
        {
            _dependencies[i] = IsOpen(i) && job.After is { } after
                ? [.. after.Jobs.Where(positionsById.ContainsKey).Select(id => positionsById[id])]
                : [];
            positionsById[JobRequestConverter.GetFullJobId(job)] = i;
        }
    }

    /// <summary>
    /// Returns the end of the part that begins at a position. A job has no sequence number until it is applied, so its
    /// dependents must be in a later part. Most requests have only one part.
    /// </summary>
    public int FindEndOfPart(int start) => _dependencies is not null
        && Array.FindIndex(_dependencies, start, each => each.Any(other => other >= start)) is >= 0 and var end
            ? end
            : jobs.Count;

    /// <summary>Rejects a part's blocked jobs, and returns the positions of its open jobs.</summary>
    public List<int> BeginPart(int start, int end)
    {
        var positions = new List<int>(end - start);
        for (var i = start; i < end; i++)
        {
            if (IsOpen(i) && !RejectIfBlocked(i))
            {
                positions.Add(i);
            }
        }

        return positions;
    }

    /// <summary>
    /// Rejects a job if a limit has rejected one of its dependencies, or a job that it must not overtake: see
    /// <see cref="SubmitOrder"/>. Call it in the order of the request. The engine does the same within a part.
    /// </summary>
    public bool RejectIfBlocked(int position)
    {
        var code = _limitRejections is null ? ResultCode.Done : FindBlockingRejection(position);
        if (code != ResultCode.Done)
        {
            Reject(position, code);
        }

        return code != ResultCode.Done;
    }

    /// <summary>
    /// Returns the ID of a dependency that an earlier part should have created, but did not; null if there is none.
    /// An older job with that ID must not take its place.
    /// </summary>
    public string? FindRejectedDependency(int position) => _dependencies?[position]
        .Where(dependency => _results[dependency].Response is null or { Superseded: true })
        .Select(dependency => JobRequestConverter.GetFullJobId(jobs[dependency]))
        .FirstOrDefault();

    /// <summary>Rejects a job for a limit, as the engine would.</summary>
    public void Reject(int position, ResultCode code) =>
        Reject(position, Errors.FromResultCode(code, jobs[position].Id, jobs[position].Queue)!, code);

    /// <summary>Rejects a job. If the code is that of a limit, the job blocks later jobs.</summary>
    public void Reject(int position, ApiError error, ResultCode code = ResultCode.None)
    {
        _results[position].Error = error;
        if (SubmitOrder.IsLimitRejection(code))
        {
            (_limitRejections ??= new ItemResult[jobs.Count])[position] = new ItemResult(code);
        }
    }

    /// <summary>Returns some jobs in the engine's form. A whole request needs no copy of this large array.</summary>
    public NewJob[] GetSpecs(List<int> positions) =>
        positions.Count == Specs.Length ? Specs : [.. positions.Select(i => Specs[i])];

    /// <summary>
    /// Returns the command for some jobs: a block if possible. Once a log entry has failed to apply, it is a plain
    /// list, so that only the offending job is rejected.
    /// </summary>
    public Command ToCommand(List<int> positions)
    {
        var specs = GetSpecs(positions);
        if (node.Runtime.FailedRequestHashes().Count == 0
            && JobBlockBuilder.TryBuild(specs, node.Runtime.FeatureLevel) is { } block)
        {
            return ToCommand(block, positions[0]);
        }

        // The request's other jobs may be rejected, or be in other parts. Their queue names could outweigh these jobs.
        var submit = new SubmitJobs(ns, Queues, specs) { Restrictions = Restrictions, Call = Call };
        return Queues.Length > specs.Length ? submit.Slice(..) : submit;
    }

    /// <summary>Returns the command for a block whose first job is at a position.</summary>
    public SubmitBlock ToCommand(Engine.JobBlock block, int position) =>
        new(ns, Queues[Specs[position].QueueIndex], block) { Restrictions = Restrictions, Call = Call };

    /// <summary>Sets the results of the jobs that a command contained.</summary>
    public async ValueTask SetResultsAsync(List<int> positions, AppliedCommand applied)
    {
        var items = applied.Result.Items;
        var existingJobs = !Array.Exists(items, RefersToExistingJob) ? null : await node.RecordReader.SelectJobsAsync(
            items.Where(RefersToExistingJob).Select(static item => item.RunSeq),
            static job => job.Seq > 0 ? new KnownJob(job.FormatId(), job.DueMs) : null);
        for (var i = 0; i < positions.Count; i++)
        {
            var item = items[i];
            var existing = RefersToExistingJob(item) ? existingJobs![item.RunSeq] : null;
            SetResult(positions[i], in item, existing, applied.FindLogIndexOfItem(i));
        }
    }

    /// <summary>Returns a submission of other jobs by the same caller.</summary>
    public Submission WithJobs(IList<V1.JobSpec> others) => new(node, ns, caller, epochUnixMs, featureLevel, others);

    public SubmitJobsResponse ToResponse() => new()
    {
        Results =
        {
            Array.ConvertAll(_results, static result => result.Error is { } error
                ? new SubmitResult { Error = error.ToItemError() }
                : new SubmitResult { Submitted = result.Response }),
        },
    };

    private static bool RefersToExistingJob(ItemResult item) =>
        item.Code is ResultCode.Duplicate or ResultCode.ReturnedExisting or ResultCode.UniqueConflict;

    private ResultCode FindBlockingRejection(int position) => (_dependencies?[position] ?? [])
        .Select(dependency => _limitRejections![dependency].Code)
        .FirstOrDefault(
            SubmitOrder.IsLimitRejection,
            SubmitOrder.FindEarlierRejection(new(ns, Queues, Specs), _limitRejections.AsSpan(0, position), position));

    private void SetResult(int position, in ItemResult item, KnownJob? existing, long revision)
    {
        var job = jobs[position];
        var id = existing?.Id ?? JobRequestConverter.GetFullJobId(job);
        var error = item.Code switch
        {
            ResultCode.BatchNotFound or ResultCode.BatchDone or ResultCode.BatchFull =>
                ApiErrors.FromResultCode(item.Code, job.Batch),
            ResultCode.JobIdReused when job.Batch.Length > 0 => ApiErrors.BatchJobIdReused(id),
            ResultCode.NotYourKey or ResultCode.CommandRoleRequired =>
                ApiErrors.FromResultCode(item.Code, job.Unique.Key),
            ResultCode.TargetNotFound when FindRejectedDependency(position) is { } dependency =>
                ResumeErrors.DependencyRejected(dependency),
            _ => Errors.FromResultCode(item.Code, id, RequestDefaults.QueueOrDefault(job.Queue)),
        };
        if (error is not null)
        {
            Reject(position, error, item.Code);
            return;
        }

        _results[position].Response = item.Code == ResultCode.Superseded
            ? new SubmitJobResponse { Id = id, Superseded = true, RetrySafe = true, Revision = revision }
            : new SubmitJobResponse
            {
                Id = id.Length > 0 ? id : JobIds.FromSeq(item.RunSeq).ToString(),
                Duplicate = item.Code == ResultCode.Duplicate,
                Existing = item.Code == ResultCode.ReturnedExisting,
                State = (JobState)item.State,
                RetrySafe = job.Id.Length > 0 && item.Code != ResultCode.ReturnedExisting,
                DueAt = Times.FromUnixMs(epochUnixMs + (existing?.DueMs ?? item.DueMs)),
                Revision = revision,
            };
    }

    private sealed record KnownJob(string Id, long DueMs);
}

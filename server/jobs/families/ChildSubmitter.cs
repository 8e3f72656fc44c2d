using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>
/// Validates and submits the children in one RunChildren request, through the checks of any submission. Use it after a
/// read barrier. Its methods throw the error of the first child that is rejected.
/// </summary>
/// <param name="node">The leader.</param>
/// <param name="caller">The worker, which may submit jobs in the namespace.</param>
/// <param name="parent">The running parent.</param>
/// <param name="request">The request.</param>
/// <param name="firstIndex">The index of the first child to submit. The request's earlier children exist.</param>
/// <param name="expansion">Receives the memory reservation for what the children inherit.</param>
internal sealed class ChildSubmitter(
    Replica node, Caller caller, LeasedParent parent, RunChildrenRequest request, int firstIndex,
    MemoryReservation expansion)
{
    private readonly TargetResolver _resolver = new(node, parent.Namespace, caller);

    private Submission Children
    {
        get => field ?? throw new InvalidOperationException("The children have not been validated.");
        set;
    }

    private int SkippedCount => firstIndex - request.FirstIndex;

    private List<int> Positions => field ??= [.. Enumerable.Range(0, request.Jobs.Count - SkippedCount)];

    /// <summary>Makes every check that needs no log entry, and returns the children's quota bytes.</summary>
    public async Task<long> ValidateAsync(CancellationToken token)
    {
        await ConvertAsync(token);
        await ResolveDependenciesAsync();
        await ThrowIfAnyLeadsBackAsync(token);
        var rejections = await new SubmitPrecheck(node).GetSubmitRejectionsAsync(
            parent.Namespace, Children.Specs, capacityError: null, token);
        ThrowIfAny(i => rejections[i]);
        return Children.Specs.Sum(
            static child => RunChildren.GetQuotaBytes(child.Spec, child.Dependencies?.Targets.Length ?? 0));
    }

    /// <summary>Adds the validated children to their admitted group. A rejected child stops later ones.</summary>
    /// <returns>What to ask of the engine next.</returns>
    public async Task<ChildrenAction> SubmitAsync()
    {
        var applied = await node.ProposeAsync(caller, Children.ToCommand(Positions));
        var items = applied.Result.Items;
        ThrowIf(items.Length == Positions.Count ? null : FromResultCode(applied.Result.Code, parent.Namespace));
        var position = Array.FindIndex(items, static it => it.Code is not (ResultCode.Done or ResultCode.Duplicate));
        switch (position < 0 ? ResultCode.Done : items[position].Code)
        {
            // If the parent has changed since its admission, the engine reports how.
            case ResultCode.Done or ResultCode.InvalidState or ResultCode.LeaseLost or ResultCode.GroupNotFound:
                return ChildrenAction.Resume;
            case ResultCode.QueueQuota or ResultCode.TooManyQueues or ResultCode.TooManyPolicies
                or ResultCode.TooManyWaitReferences or ResultCode.TooManyJobs:
                return ChildrenAction.RetryLater;
            case ResultCode.OutOfBounds:
                throw ChildErrors.WrongQuotaBytes().ToException();
            case ResultCode.WaitCycle:
                throw ForChild(position, ChildErrors.ChildCycle());
            case var code:
                await Children.SetResultsAsync(Positions, applied);
                var error = await _resolver.ExplainAsync(code, GetTargetNames(position));
                throw ForChild(position, error ?? Children[position].Error!);
        }
    }

    private async Task ConvertAsync(CancellationToken token)
    {
        var (record, epoch) = (await node.RecordReader.ReadJobAsync(parent.Seq), await node.GetEpochUnixMsAsync(token));
        var (id, fields) = (record.FormatId(), Submission.ListFields[SkippedCount..request.Jobs.Count]);
        var body = JobBody.Read(record.Spec.Body);
        long[] ancestors = [.. body.Lineage?.Ancestors ?? [], JobLineage.HashId(id)];
        node.ExpansionLimiter.Reserve(
            expansion, parent.Namespace, fields.Length, body.Headers.Length + body.Labels.Length,
            body.Headers.Concat(body.Labels).Sum(static pair => pair.Key.Length + pair.Value.Length));
        var jobs = ChildRequests.Inherit(request.Jobs.Skip(SkippedCount), record.Spec, parent.Queue);
        Children = new Submission(node, parent.Namespace, caller, epoch, node.FeatureLevel, jobs)
        {
            Restrictions = caller.GetRestrictions(parent.Namespace),
        };
        await Children.ValidateAsync(fields, i => new JobLineage(id, request.Name, firstIndex + i, ancestors));
        ThrowIfAny(i => ChildRequests.ValidateChild(fields[i], jobs[i])
            | (ExplainInheritedHeaders(fields[i], i) ?? Children[i].Error ?? ValidateDueTime(Children.Specs[i])));
        var ids = node.Host.Read(engine => Positions.ConvertAll(
            i => engine.Families.CreateChildId(parent.Seq, request.Name, firstIndex + i)));
        var origin = node.Host.Read(static engine => engine.Rules.ErasesKeys) ? record.Spec : (Engine.JobSpec?)null;
        Positions.ForEach(i => Children.Specs[i] = Children.Specs[i] with
        {
            Id = ids[i],
            Spec = ChildRequests.AddOriginKeys(Children.Specs[i].Spec, origin),
            Child = new ChildRef(parent.Lease, request.Name, firstIndex + i)
            {
                HasCommand = JobRequestConverter.HasShellCommand(jobs[i]),
            },
        });
    }

    // The engine would find this only after it has created the earlier children.
    private ApiError? ValidateDueTime(NewJob child) =>
        child.DueMs + (child.DueIsDelay ? node.Runtime.NowMs : 0) > Engine.Limits.MaxDueMs
            ? FromResultCode(ResultCode.DueOutOfRange, "")
            : null;

    private ApiError? ExplainInheritedHeaders(string field, int position) =>
        !Children.IsOpen(position) && FieldRules.CheckMap(GetOwnSpec(position).Headers) is null
        && FieldRules.CheckMap(Children.Jobs[position].Headers) is { } problem
            ? InvalidField($"{field}.headers", $"together with the headers that it inherits from its parent, {problem}")
            : null;

    private async Task ResolveDependenciesAsync()
    {
        await _resolver.LookUpAsync(Positions.Select(GetTargetNames).OfType<TargetNames>());
        foreach (var i in Positions)
        {
            Children.Specs[i] = _resolver.Resolve(Children.Jobs[i], Children.Specs[i], rejectedId: null);
            if (GetDependencies(i).Any(static target => target.Seq == 0))
            {
                throw ForChild(i, (await _resolver.ExplainAsync(ResultCode.TargetNotFound, GetTargetNames(i)))!);
            }
        }
    }

    // Looks for a cycle while no child exists, and while it is still known which child would close it.
    private async Task ThrowIfAnyLeadsBackAsync(CancellationToken token)
    {
        var heads = node.Host.Read(engine => Positions.ConvertAll(i => FindFirstInLine(engine, i)));
        var targets = heads.Where(static head => head.Seq > 0).Concat(Positions.SelectMany(GetDependencies));
        if (await new WaitCycleDetector(node, parent.Seq).FindAsync([.. targets], caller.Seat, token) is { } cause)
        {
            ThrowIfAny(i => heads[i] == cause
                ? ChildErrors.BehindAncestor(Children.Jobs[i], isKeyInherited: GetOwnSpec(i).Key.Length == 0)
                : GetDependencies(i).Contains(cause) ? ChildErrors.DependsOnAncestor()
                : null);
        }
    }

    private WaitTarget FindFirstInLine(JobEngine engine, int position)
    {
        var (key, name) = (Children.Specs[position].Spec.Key, Children.Jobs[position].Queue);
        return !key.IsEmpty && engine.Queues.TryGetNumber(parent.NamespaceId, name, out var queue)
            ? new WaitTarget(engine.Waits.FindFirstInLine(queue, engine.HashKey, key.Span), IsBatch: false)
            : default;
    }

    private V1.JobSpec GetOwnSpec(int position) => request.Jobs[SkippedCount + position];

    private TargetNames? GetTargetNames(int position) => TargetNames.FromJob(Children.Jobs[position]);

    private WaitTarget[] GetDependencies(int position) => Children.Specs[position].Dependencies?.Targets ?? [];

    private void ThrowIfAny(Func<int, ApiError?> findError)
    {
        foreach (var position in Positions)
        {
            if (findError(position) is { } error)
            {
                throw ForChild(position, error);
            }
        }
    }

    private Grpc.Core.RpcException ForChild(int position, ApiError error) =>
        ChildErrors.ForChild(request.Name, firstIndex + position, error).ToException();
}

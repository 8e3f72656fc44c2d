using System.Text;
using Sched.Engine;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;
using Limits = Sched.Engine.Limits;

namespace Sched.Server.Jobs;

/// <summary>
/// Serves one RunChildren request: has the group admitted, submits the request's children, and suspends the parent
/// after the last child. Every step is idempotent, so a repeated request continues where the first stopped.
/// </summary>
/// <param name="node">The leader, after a read barrier.</param>
/// <param name="caller">A worker that may use the lease's session.</param>
/// <param name="lease">The parent's lease.</param>
/// <param name="request">The validated request.</param>
internal sealed class GroupRunner(Replica node, Caller caller, LeaseHandle lease, RunChildrenRequest request)
{
    // Empty if the lease has ended.
    private string _namespace = "";

    // The engine compares it exactly, which rejects a group that another request has created in the meantime.
    private ReadOnlyMemory<byte> _hash = GroupComparer.ToStoredHash(request, node.FeatureLevel);

    public async Task<RunChildrenResponse> RunAsync(CancellationToken token)
    {
        if (node.Host.Read(engine => LeasedParent.Find(engine, lease)) is not { } parent)
        {
            ThrowIf(node.Host.Read(MayRepeatSuspension) ? null : ResumeErrors.LeaseLost(lease.Token));
            return await ProposeAsync(ChildrenAction.Resume);
        }

        _namespace = parent.Namespace;
        ThrowIf(MethodPermissions.Authorize(MethodPermissions.SubmitJobAccess, caller.Principal, parent.Namespace));
        var group = FindGroup();
        if (group is not null && !GroupComparer.HasSameItems(group, request))
        {
            return await WaitForAnotherBuildAsync(group);
        }

        _hash = group?.Hash ?? _hash;
        var response = await ContinueAsync(parent, group, token);
        response.PayloadsChanged = group is not null && !GroupComparer.HasSamePayloads(group, request);
        return response;
    }

    // The worker sees a suspension, so that no client, of any version, fails the job or runs its error handling.
    private async Task<RunChildrenResponse> WaitForAnotherBuildAsync(ChildGroupView group)
    {
        var error = Encoding.UTF8.GetBytes($"CHILDREN_CHANGED: {ResumeErrors.ChildrenChanged(request.Name).Message}");
        Engine.AckItem[] ack = [new(lease.JobSeq, lease.Token, AckType.UnsupportedType, error)];
        var codes = await caller.Seat.WaitWithoutSeatAsync(node.Runtime.Workers.AckLeasesAsync(lease.Session, ack));
        ThrowIf(codes[0] == ResultCode.Done ? null : ResumeErrors.LeaseLost(lease.Token));
        node.ReleasedJobs.RecordAcks(ack);
        return ToResponse(ChildrenState.ChildrenSuspended, group.CreatedCount);
    }

    private async Task<RunChildrenResponse> ContinueAsync(
        LeasedParent parent, ChildGroupView? group, CancellationToken token)
    {
        var created = group?.CreatedCount ?? 0;
        var hasNewChildren = request.Jobs.Count > 0 && request.FirstIndex + request.Jobs.Count > created;
        using var expansion = new MemoryReservation();
        return request switch
        {
            { ValidateOnly: true } => new()
            {
                NextIndex = created,
                QuotaBytes = await new ChildSubmitter(node, caller, parent, request, request.FirstIndex, expansion)
                    .ValidateAsync(token),
            },
            _ when request.Uncaught || NeedsReport(group) => await ProposeAsync(ChildrenAction.ReportUncaught),
            _ when group is { IsFinished: true } => ToResponse(ChildrenState.ChildrenFinished, created),
            _ when hasNewChildren => await SubmitAsync(parent, group, expansion, token),
            _ when created == request.Count => await SuspendAsync(token),
            _ => ToResponse(group is null ? ChildrenState.ChildrenNew : ChildrenState.ChildrenIncomplete, created),
        };
    }

    private static RunChildrenResponse ToResponse(ChildrenState state, int nextIndex) =>
        new() { State = state, NextIndex = nextIndex };

    // Below feature level 3, a requeue reopens only a reported group. Workers that send fingerprints report none.
    private bool NeedsReport(ChildGroupView? group) => group is { HasOpenFailure: true } && !request.Fingerprint.IsEmpty
        && node.Host.Read(engine => engine.Families.FindGroupToReopen(lease.JobSeq)) is null;

    // The session of an ended lease may be closed, and then proves nothing about the caller.
    private bool MayRepeatSuspension(JobEngine engine) => !request.ValidateOnly
        && engine.Runs.FindStartedRun(lease.JobSeq) is { FamilyWait: not FamilyWait.None } run
        && engine.Queues.GetView(run.QueueNumber) is var queue
        && caller.Principal.CanLeaseFromQueue(engine.Namespaces.GetName(queue.NamespaceNumber), queue.Name);

    private ChildGroupView? FindGroup() =>
        node.Host.Read(engine => engine.Families.FindGroup(lease.JobSeq, request.Name));

    private async Task<RunChildrenResponse> SubmitAsync(
        LeasedParent parent, ChildGroupView? group, MemoryReservation expansion, CancellationToken token)
    {
        var created = group?.CreatedCount ?? 0;
        ThrowIf(request.FirstIndex > created
            ? InvalidField("first_index", $"it is {request.FirstIndex}, but the next child has the index {created}.")
            : null);
        var submitter = new ChildSubmitter(node, caller, parent, request, created, expansion);
        var ownBytes = await submitter.ValidateAsync(token);
        var quotaBytes = group?.QuotaBytes ?? GetGroupQuotaBytes(ownBytes);
        if (node.GetNewWorkRejection(parent.Namespace, isForChildren: true) is not null)
        {
            return await ProposeAsync(ChildrenAction.RetryLater);
        }

        var response = await ProposeAsync(ChildrenAction.Start, quotaBytes);
        return response.State != ChildrenState.ChildrenIncomplete ? response
            : await submitter.SubmitAsync() == ChildrenAction.RetryLater ? await ProposeAsync(ChildrenAction.RetryLater)
            : FindGroup() is { } now && now.CreatedCount < now.Count && now.CreatedCount > created
                ? ToResponse(ChildrenState.ChildrenIncomplete, now.CreatedCount)
            : await SuspendAsync(token);
    }

    // Each of the other children needs at least the room for its result.
    private long GetGroupQuotaBytes(long ownBytes) => request.Jobs.Count == request.Count ? ownBytes
        : request.QuotaBytes >= ownBytes + ((long)(request.Count - request.Jobs.Count) * Limits.MaxInlineResultBytes)
            ? request.QuotaBytes
        : throw ChildErrors.WrongQuotaBytes().ToException();

    // Two families can pass their validation at the same time, and then close a cycle together.
    private async Task<RunChildrenResponse> SuspendAsync(CancellationToken token)
    {
        var isCycle = await new WaitCycleDetector(node, lease.JobSeq).DoChildrenLeadBackAsync(caller.Seat, token);
        ThrowIf(isCycle ? ChildErrors.GroupCycle(request.Name) : null);
        return await ProposeAsync(request.Count == 0 ? ChildrenAction.Start : ChildrenAction.Resume);
    }

    private async Task<RunChildrenResponse> ProposeAsync(ChildrenAction action, long quotaBytes = 0)
    {
        var leaseRef = new LeaseRef(0, lease.JobSeq, lease.Token);
        var command = new RunChildren(leaseRef, request.Name, request.Count, _hash, action)
        {
            QuotaBytes = quotaBytes,
            ResumeLimits = node.ResumeLimiter.Limits,
        };
        var result = await caller.Seat.WaitWithoutSeatAsync(
            node.Runtime.Workers.RunChildrenAsync(lease.Session, command));
        return result.Code switch
        {
            ResultCode.Done => ToResponse(ChildrenState.ChildrenFinished, request.Count),
            ResultCode.ChildrenMissing => ToResponse(ChildrenState.ChildrenIncomplete, (int)result.ReturnValue),
            ResultCode.Suspended => ToResponse(ChildrenState.ChildrenSuspended, FindGroup()?.CreatedCount ?? 0),
            ResultCode.LeaseLost => throw ResumeErrors.LeaseLost(lease.Token).ToException(),
            ResultCode.InvalidState => throw ResumeErrors.GroupNotFinished(request.Name).ToException(),
            ResultCode.FamilyTooLarge => throw DescribeTooLarge((FamilyLimit)result.ReturnValue).ToException(),
            _ => throw FromResultCode(result.Code, request.Name)!.ToException(),
        };
    }

    private ApiError DescribeTooLarge(FamilyLimit exceeded)
    {
        var limit = node.Host.Read(
            engine => FamilyLimitText.Describe(exceeded, _namespace, engine, node.ResumeLimiter.Limits));
        return ResumeErrors.FamilyTooLarge(
            request.Name, limit.Name, $"{limit.Description}. The group has {request.Count:N0} children. {limit.Fix}");
    }
}

using Grpc.Core;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>Applies what one request declares for queues. See <see cref="DeclaredQueue"/> for the rules.</summary>
internal sealed class QueueDeclarations(Replica node, Caller caller, string ns, bool isDryRun)
{
    // Marks a command as a declaration. Ordering has no owner, so any ID except an operator's 0 will do.
    private const long PlaceholderApplicationId = 1;

    public static QueueView? FindQueue(Replica node, string ns, string name) => node.Host.Read(engine =>
        QueueIdResolver.Find(engine, ns, name) is { } queue ? engine.Queues.GetView(queue) : (QueueView?)null);

    /// <summary>Turns ordering on, and returns null if the queue then has it. Requires a read barrier.</summary>
    public async Task<ApiError?> ApplyOrderingAsync(string name, Ordering ordering, CancellationToken token)
    {
        var put = new PutQueueRequest { Name = name, Ordering = ordering };
        if (QueueRequests.Validate(put) is { } invalid)
        {
            return invalid;
        }

        // A job or a poll also creates a missing queue.
        if (!caller.Principal.HasRole(Role.Submit, ns) && !caller.Principal.CanLeaseFromQueue(ns, name))
        {
            return AuthErrors.PermissionDenied(caller.Principal, Role.Submit, ns);
        }

        // Processes repeat their declarations, so propose only a command that will change something.
        var (declared, existing) = (QueueRequests.ToKeyOrdering(ordering), FindQueue(node, ns, name));
        if (declared == KeyOrdering.None || existing?.Ordering == declared)
        {
            return null;
        }

        if (existing is { } queue
            && (queue.Ordering != KeyOrdering.None || queue.ScheduledCount + queue.ReadyCount + queue.LeasedCount > 0))
        {
            return OrderingNotAppliedError(name, declared);
        }

        return existing is null || CanCallerChangeQueue(name)
            ? await node.QueueLocks.RunLockedAsync(
                caller, ns, name, () => ProposePutQueueAsync(put, PlaceholderApplicationId), token)
            : AuthErrors.PermissionDenied(caller.Principal, Role.Operate, ns);
    }

    /// <summary>Replaces the limits that a build or a file has declared under the name of its set.</summary>
    public async Task<ApiError?> ApplyLimitsAsync(DeclaredQueue queue, string set, bool isFile)
    {
        var put = new PutQueueRequest { Name = queue.Name, Limits = queue.Limits };
        if (QueueRequests.Validate(put) is { } invalid)
        {
            return invalid;
        }

        var ownsSet = isFile || caller.HasOperateRole(ns)
            || caller.IsOwner(node.Host.Read(engine => engine.Schedules.GetSetOwnerId(ns, set)));
        if (!ownsSet || !CanCallerChangeQueue(queue.Name))
        {
            return AuthErrors.PermissionDenied(caller.Principal, Role.Operate, ns);
        }

        // Nobody claims a file's set, so an application could otherwise replace the limits of an operator's file by
        // using the same name.
        var declarer = isFile ? $"{set}\n{caller.GetUniqueKeyOwner(ns):x}" : set;
        return await ProposePutQueueAsync(put, Principal.ComputeOwnerId(declarer));
    }

    private bool CanCallerChangeQueue(string name) => caller.HasOperateRole(ns)
        || (caller.Principal.HasRole(Role.App, ns) && caller.Principal.CanLeaseFromQueue(ns, name));

    private async Task<ApiError?> ProposePutQueueAsync(PutQueueRequest put, long applicationId)
    {
        // A rejected command is also written to the log, and no quota limits such commands.
        var code = node.Host.Read(engine =>
            !engine.Namespaces.TryGetNumber(ns, out var number) ? ResultCode.NamespaceNotFound
            : isDryRun ? ResultCode.Done
            : engine.Queues.CheckFindOrCreate(number, put.Name));
        if (code == ResultCode.Done && !isDryRun)
        {
            var command = QueueRequests.ToPutQueueCommand(ns, put) with { Application = applicationId };
            code = (await node.ProposeAsync(caller, command)).Result.Code;
        }

        return node.CreateNamespaceErrors(ns).FromResultCode(code, put.Name, put.Name);
    }

    private ApiError OrderingNotAppliedError(string name, KeyOrdering declared) => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        $"Queue '{name}' does not have its declared ordering, because it has unfinished jobs or another ordering. "
        + $"Use a new queue, or run this when it is empty: schedctl queue put {ShellCommand.Quote(name)} --ordering "
        + $"{(declared == KeyOrdering.Block ? "block" : "continue")} --namespace {ShellCommand.Quote(ns)}",
        ("queue", name));
}

using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>The RPCs for the overrides and pauses of fairness keys.</summary>
internal sealed partial class QueueEndpoint
{
    public override Task<ChangeKeyResponse> PutKeyOverride(PutKeyOverrideRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            var change = AuthorizeKeyChange(
                new KeyChange(request.Namespace, request.Queue, request.Key, request.Version),
                PolicyValidator.ValidateKeyLimits("limits", request.Limits), context);
            return SetKeyOverrideAsync(change, PolicyMapper.ToKeyOverride(request.Limits), context);
        });

    public override Task<ChangeKeyResponse> DeleteKeyOverride(
        DeleteKeyOverrideRequest request, ServerCallContext context) => node.Scheduler.RunAsync(() =>
        {
            var change = AuthorizeKeyChange(
                new KeyChange(request.Namespace, request.Queue, request.Key, request.Version), null, context);
            return SetKeyOverrideAsync(change, default, context);
        });

    public override Task<ChangeKeyResponse> PauseKey(PauseKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var change = AuthorizeKeyChange(
                new KeyChange(request.Namespace, request.Queue, request.Key, request.Version),
                PauseRequests.Validate(request.Note, request.Until, request.Duration, request.Source), context);
            var endMs = await PauseRequests.GetEndMsAsync(
                node, request.Until, request.Duration, context.CancellationToken);
            return await SetKeyPauseAsync(change, request.Source, endMs, request.Note, context);
        });

    public override Task<ChangeKeyResponse> ResumeKey(ResumeKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            var change = AuthorizeKeyChange(
                new KeyChange(request.Namespace, request.Queue, request.Key, request.Version),
                PolicyValidator.ValidateEnum("source", request.Source), context);
            return SetKeyPauseAsync(change, request.Source, endMs: 0, note: "", context);
        });

    public override Task<KeySettings> GetKey(GetKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateName("queue", request.Queue)
                | FieldValidator.ValidateName("key", request.Key));
            AuthorizeQueue(ns, request.Queue, context);
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var (_, queue) = QueueIdResolver.Resolve(node, ns, request.Queue);
            return node.Host.Read(engine => ReadKeySettings(engine, queue, request.Queue, request.Key));
        });

    public override Task<ListKeysResponse> ListKeys(ListKeysRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var pageSize = RequestDefaults.PageSizeOrDefault(request.PageSize);
            ThrowIf(FieldValidator.ValidateName("queue", request.Queue)
                | FieldValidator.ValidateKey("page_token", request.PageToken));
            AuthorizeQueue(ns, request.Queue, context);
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var (_, queue) = QueueIdResolver.Resolve(node, ns, request.Queue);
            var keys = node.Host.Read(engine => engine.Keys.List(queue, request.PageToken, pageSize + 1)
                .Select(key => ReadKeySettings(engine, queue, request.Queue, key.Key)).ToArray());
            return new ListKeysResponse
            {
                Keys = { keys.Take(pageSize) },
                NextPageToken = keys.Length > pageSize ? keys[pageSize - 1].Key : "",
                Revision = index,
            };
        });

    // Returns the change with its namespace resolved.
    private static KeyChange AuthorizeKeyChange(KeyChange change, ApiError? otherFields, ServerCallContext context)
    {
        var ns = RequestDefaults.NamespaceOrDefault(change.Namespace);
        ThrowIf(FieldValidator.ValidateName("queue", change.Queue)
            | FieldValidator.ValidateName("key", change.Key)
            | PolicyValidator.ValidateVersion("version", change.Version)
            | otherFields);
        AuthorizeQueue(ns, change.Queue, context);
        return change with { Namespace = ns };
    }

    // The app role covers only the queues that the token may poll.
    private static void AuthorizeQueue(string ns, string queue, ServerCallContext context)
    {
        var caller = Caller.FromContext(context);
        ThrowIf(caller.IsLimitedToOwnJobs && !caller.Principal.CanLeaseFromQueue(ns, queue)
            ? AuthErrors.KeysNotPermitted(caller.Principal.Name, ns, queue)
            : null);
    }

    private static KeySettings ReadKeySettings(JobEngine engine, uint queue, string queueName, string key)
    {
        var view = engine.Keys.Get(queue, key);
        return new KeySettings
        {
            Queue = queueName,
            Key = key,
            Override = view.Override.IsSet ? PolicyMapper.ToMessage(view.Override.Limit, view.Override.Weight) : null,
            EffectiveLimits = PolicyMapper.ToMessage(view.EffectiveLimit, view.EffectiveWeight),
            Pauses = { PauseMapper.ListPauses(engine, queue, key) },
        };
    }

    private Task<ChangeKeyResponse> SetKeyOverrideAsync(KeyChange change, KeyOverride value, ServerCallContext context)
    {
        var set = new SetKeyOverride(change.Namespace, change.Queue, change.Key, value) { Version = change.Version };
        return ProposeKeyChangeAsync(change, set, isNewWork: value.IsSet || change.Version > 0, context);
    }

    private Task<ChangeKeyResponse> SetKeyPauseAsync(
        KeyChange change, V1.PauseSource requestedSource, long endMs, string note, ServerCallContext context)
    {
        var source = PauseRequests.AuthorizeSource(requestedSource, Caller.FromContext(context), change.Namespace);
        var pause = new SetPause(change.Namespace, change.Queue, change.Key, source, endMs)
        {
            Note = note,
            Version = change.Version,
        };
        return ProposeKeyChangeAsync(change, pause, isNewWork: endMs == 0 && change.Version > 0, context);
    }

    private async Task<ChangeKeyResponse> ProposeKeyChangeAsync(
        KeyChange change, Command command, bool isNewWork, ServerCallContext context)
    {
        // While the cluster rejects new work, a key can be paused, and existing settings can be changed and removed. A
        // removal can also need space, for its version.
        var (ns, queueName, key, _) = change;
        if (isNewWork && node.GetNewWorkRejection(ns) is { } rejection)
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var hasSettings = node.Host.Read(engine => QueueIdResolver.Find(engine, ns, queueName) is { } queue
                && engine.Keys.Get(queue, key) is { Override.IsSet: true } or { Pauses.Length: > 0 });
            ThrowIf(hasSettings ? null : rejection);
        }

        var applied = await node.ProposeAsync(Caller.FromContext(context), command);
        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(applied.Result.Code, key, queueName));
        return new ChangeKeyResponse
        {
            Settings = node.Host.Read(engine => QueueIdResolver.Find(engine, ns, queueName) is { } queue
                ? ReadKeySettings(engine, queue, queueName, key)
                : new KeySettings { Queue = queueName, Key = key, EffectiveLimits = new() { Weight = 1 } }),
            Superseded = applied.Result.Code == ResultCode.Superseded,
            Revision = applied.LogIndex,
        };
    }

    /// <summary>The fields that all requests to change a key share.</summary>
    private readonly record struct KeyChange(string Namespace, string Queue, string Key, long Version);
}

using System.Collections.Frozen;
using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.MethodOptions.Types;

namespace Sched.V1;

/// <summary>The options that the proto files declare for a public RPC.</summary>
public sealed class RpcOptions
{
    private static readonly FrozenDictionary<string, RpcOptions> ByPath =
        PublicCalls.All.ToFrozenDictionary(PathOf, static method => new RpcOptions(method));

    private RpcOptions(MethodDescriptor method)
    {
        (Method, Path) = (method, PathOf(method));
        var options = method.GetOptions() ?? new MethodOptions();
        Access = options.GetExtension(AccessExtensions.Access)
            ?? throw new InvalidOperationException($"{method.FullName} does not declare its required role.");
        AdmissionClass = options.GetExtension(AccessExtensions.AdmissionClass) is > 0 and var declared
            ? declared
            : throw new InvalidOperationException($"{method.FullName} does not declare its admission class.");
        Forwarding = options.GetExtension(AccessExtensions.Forwarding) ?? new Forwarding();
        IsReadOnly = options.IdempotencyLevel == IdempotencyLevel.NoSideEffects;
        IsIdempotent = options.IdempotencyLevel != IdempotencyLevel.IdempotencyUnknown;
    }

    /// <summary>The RPC.</summary>
    public MethodDescriptor Method { get; }

    /// <summary>The RPC's path: <c>/package.Service/Method</c>.</summary>
    public string Path { get; }

    /// <summary>The role that the RPC requires.</summary>
    public Access Access { get; }

    /// <summary>The seats that the RPC takes.</summary>
    public AdmissionClass AdmissionClass { get; }

    /// <summary>Which node serves the RPC.</summary>
    public Forwarding Forwarding { get; }

    /// <summary>Whether the RPC has no side effects.</summary>
    public bool IsReadOnly { get; }

    /// <summary>Whether every request may be retried after a lost response. True for every read-only RPC.</summary>
    public bool IsIdempotent { get; }

    /// <summary>Returns the options of the RPC with exactly this path; null if there is no such public RPC.</summary>
    public static RpcOptions? Find(string path) => ByPath.GetValueOrDefault(path);

    /// <summary>Returns an RPC's path: <c>/package.Service/Method</c>.</summary>
    public static string PathOf(MethodDescriptor method) => $"/{method.Service.FullName}/{method.Name}";

    /// <summary>
    /// Whether a request to this RPC may be retried after a lost response. A cancellation by unique key needs a
    /// version, or else its retry would also cancel a job that was submitted in the meantime.
    /// </summary>
    public bool IsSafeToRepeat(object request) => request switch
    {
        CancelByUniqueKeyRequest one => one.Version != 0,
        CancelByUniqueKeysRequest many => many.Cancellations.All(static each => each.Version != 0),
        _ => IsIdempotent,
    };

    /// <summary>Whether a request can be one of the calls of a multicall: it is no stream and no long poll.</summary>
    public bool MayShareRequest(object request) => Method is { IsClientStreaming: false, IsServerStreaming: false }
        && request is not (PollJobsRequest or GetJobRequest { Wait: not null } or GetBatchRequest { Wait: not null });
}

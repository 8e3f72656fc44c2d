using System.Buffers;
using System.Text;
using Sched.Engine;
using Sched.V1;
using Sched.Wire.Format;
using Limits = Sched.Engine.Limits;
using WireSpec = Sched.V1.JobSpec;

namespace Sched.Server.Jobs;

/// <summary>Validates the requests for a group of children, and fills in what a child inherits.</summary>
internal static class ChildRequests
{
    private static readonly NumberRange GroupRange = FieldRanges.RunChildrenRequest.Count;

    /// <summary>Validates everything except the children themselves.</summary>
    public static ApiError? Validate(RunChildrenRequest request) =>
        ValidateGroupName(request.Name)
        | FieldValidator.ValidateRange("count", request.Count, GroupRange)
        | FieldValidator.ValidateRange("first_index", request.FirstIndex, GroupRange)
        | (request.Hash.Length > RunChildren.MaxHashBytes
            ? ApiErrors.InvalidField("hash", $"{request.Hash.Length} bytes; the limit is {RunChildren.MaxHashBytes}.")
            : null)
        | (GroupComparer.IsWellFormed(request)
            ? null
            : ApiErrors.InvalidField(
                "fingerprint",
                $"it has {request.Fingerprint.Length} bytes. Send a version byte and up to 32 columns of 12 bytes, "
                    + $"with a 'hash' of {RunChildren.MaxHashBytes} bytes."))
        | (request.QuotaBytes is < 0 or > Limits.MaxPayloadBytesPerNamespace ? ChildErrors.WrongQuotaBytes() : null)
        | (request.Uncaught && (request.ValidateOnly || request.Jobs.Count > 0)
            ? ApiErrors.InvalidField("uncaught", "send it without jobs and validate_only.")
            : null)
        | ValidateJobCount(request);

    public static ApiError? Validate(ListChildOutcomesRequest request) =>
        ValidateGroupName(request.Name) | FieldValidator.ValidateRange("first_index", request.FirstIndex, GroupRange);

    /// <summary>Validates the rules that apply only to a child.</summary>
    /// <param name="field">The child's path in the request.</param>
    /// <param name="child">The child.</param>
    public static ApiError? ValidateChild(string field, WireSpec child) =>
        (child.Id.Length == 0
            ? null
            : ApiErrors.InvalidField($"{field}.id", "it must be empty: the cluster assigns a child's ID."))
        | (child.Batch.Length == 0
            ? null
            : ApiErrors.InvalidField($"{field}.batch", "a child cannot join a batch. Omit it."))
        | (child.Unique is { Version: not 0 }
            ? ApiErrors.InvalidField($"{field}.unique.version", "a child cannot have a version. Omit it.")
            : null)
        | (child.Unique?.OnConflict == V1.UniqueConflict.ReturnExisting
            ? ApiErrors.InvalidField(
                $"{field}.unique.on_conflict",
                "a child cannot use RETURN_EXISTING, because another job cannot take its place in the group. Use "
                    + "REJECT, REPLACE or LATEST.")
            : null);

    /// <summary>Returns copies of the children with the parent's value in each field that they do not set.</summary>
    /// <param name="children">The children, as the worker has sent them.</param>
    /// <param name="parent">The parent's spec.</param>
    /// <param name="queue">The parent's current queue.</param>
    public static List<WireSpec> Inherit(IEnumerable<WireSpec> children, in Engine.JobSpec parent, string queue)
    {
        var (key, inherited) = (Encoding.UTF8.GetString(parent.Key.Span), new List<WireSpec>());

        // The cluster's own headers describe the parent's predecessor or batch.
        var body = JobBody.Read(parent.Body);
        var headers = Array.FindAll(
            body.Headers, static header => !header.Key.StartsWith("sched-", StringComparison.OrdinalIgnoreCase));
        foreach (var own in children)
        {
            var child = new WireSpec(own)
            {
                Queue = own.Queue.Length > 0 ? own.Queue : queue,
                Key = own.Key.Length > 0 ? own.Key : key,
                Priority = own.HasPriority ? own.Priority : parent.Priority,
            };
            Array.ForEach(headers, header => child.Headers.TryAdd(header.Key, header.Value));
            foreach (var (name, value) in body.ListInheritedLabels(own.Labels))
            {
                child.Labels.Add(name, value);
            }

            inherited.Add(child);
        }

        return inherited;
    }

    /// <summary>Returns a child with its <see cref="OriginKeys"/>.</summary>
    /// <param name="child">The child's spec.</param>
    /// <param name="parent">The parent's spec; null below feature level 3.</param>
    public static Engine.JobSpec AddOriginKeys(Engine.JobSpec child, Engine.JobSpec? parent)
    {
        if (parent is not { } origin || OriginKeys.Inherit(in origin, child.Key.Span) is not [_, ..] keys)
        {
            return child;
        }

        var body = new ArrayBufferWriter<byte>();
        (JobBody.Read(child.Body) with { OriginKeys = keys }).Write(body);
        return child with { Body = body.WrittenMemory };
    }

    private static ApiError? ValidateGroupName(string name) => FieldValidator.ValidateId("name", name);

    private static ApiError? ValidateJobCount(RunChildrenRequest request) =>
        request.Jobs.Count > Limits.MaxJobsPerSubmit
            ? ApiErrors.RequestTooLarge("jobs", request.Jobs.Count, Limits.MaxJobsPerSubmit, "items")
        : (long)request.FirstIndex + request.Jobs.Count > request.Count
            ? ApiErrors.InvalidField(
                "jobs",
                $"{request.Jobs.Count} children from index {request.FirstIndex} exceed the group's count of "
                    + $"{request.Count}.")
        : null;
}

using Google.Protobuf;
using Sched.Sdk;

namespace Sched.Tests.Sdk;

/// <summary>The cluster's side of one group of children.</summary>
internal sealed class FakeChildGroup
{
    public const int QuotaBytesPerChild = 10;

    private const int MaxOutcomesPerPage = 256;

    public List<V1.JobSpec> Children { get; } = [];

    /// <summary>The outcomes of a finished group; null if it has not finished.</summary>
    public V1.AwaitedTarget[]? Outcomes { get; init; }

    public static V1.AwaitedTarget Success(string result) => new()
    {
        Job = "child",
        Status = (V1.TargetStatus)TargetStatus.Succeeded,
        Result = ByteString.CopyFromUtf8(result),
    };

    public static V1.AwaitedTarget Failure(string id, TargetStatus status, string error) =>
        new() { Job = id, Status = (V1.TargetStatus)status, Error = error };

    public object? Respond(object request) => request switch
    {
        V1.RunChildrenRequest { ValidateOnly: true } page =>
            new V1.RunChildrenResponse { QuotaBytes = page.Jobs.Count * QuotaBytesPerChild },
        V1.RunChildrenRequest page => Add(page),
        V1.ListChildOutcomesRequest list => new V1.ListChildOutcomesResponse
        {
            Outcomes = { Outcomes!.Skip(list.FirstIndex).Take(MaxOutcomesPerPage) },
        },
        _ => null,
    };

    private V1.RunChildrenResponse Add(V1.RunChildrenRequest page)
    {
        Children.AddRange(page.Jobs.Skip(Children.Count - page.FirstIndex));
        var state = Outcomes is not null ? V1.ChildrenState.ChildrenFinished
            : Children.Count == 0 ? V1.ChildrenState.ChildrenNew
            : Children.Count < page.Count ? V1.ChildrenState.ChildrenIncomplete
            : V1.ChildrenState.ChildrenSuspended;
        return new V1.RunChildrenResponse { State = state, NextIndex = Children.Count };
    }
}

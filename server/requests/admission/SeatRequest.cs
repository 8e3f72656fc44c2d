using System.Collections;
using System.Collections.Frozen;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sched.V1;

namespace Sched.Server.Requests;

/// <summary>What a request asks of <see cref="AdmissionController"/>.</summary>
/// <param name="Class">The class whose seats it takes.</param>
/// <param name="Items">The jobs, acks or names in it. Each takes a seat.</param>
internal readonly record struct SeatRequest(AdmissionClass Class, int Items = 1)
{
    private static readonly FrozenDictionary<MessageDescriptor, IFieldAccessor[]> ListsByRequestType = PublicCalls.All
        .Select(static method => method.InputType).Distinct()
        .ToFrozenDictionary(
            static type => type,
            static type => type.Fields.InDeclarationOrder().Where(static each => each.IsRepeated)
                .Select(static each => each.Accessor).ToArray());

    /// <summary>False if another limit bounds the requests that wait.</summary>
    public bool MayReject { get; init; } = true;

    /// <summary>Counts the elements of a request's lists, or all the jobs that it submits or refers to.</summary>
    public static int CountItems(IMessage request) => request switch
    {
        SubmitJobRequest one => CountJobs(one.Job),
        SetJobByUniqueKeyRequest set => CountJobs(set.Job),
        SubmitJobsRequest many => (int)Math.Min(
            int.MaxValue,
            many.Jobs.Sum(CountJobs) + ((long)(many.Block?.Lengths.Count ?? 0) * CountJobs(many.Block?.Common))),
        RunChildrenRequest children => 1 + children.Jobs.Sum(CountJobs),
        OpenBatchRequest open => 1 + CountJobs(open.OnSuccess) + CountJobs(open.OnFinish),
        SaveStateRequest save => 1 + (save.Wait is { } wait ? wait.Jobs.Count + wait.Batches.Count : 0),
        SaveStepRequest save => 1 + (save.Wait is { } wait ? wait.Jobs.Count + wait.Batches.Count : 0),
        WorkerMessage message => 1 + (message.Ack?.Count ?? 0) + (message.Ack?.Items.Count ?? 0)
            + (message.Release?.Items.Count ?? 0) + (message.Started?.Tokens.Count ?? 0),
        _ => ListsByRequestType[request.Descriptor].Sum(list => ((ICollection)list.GetValue(request)).Count),
    };

    private static int CountJobs(JobSpec? job) => job is null
        ? 0
        : 1 + CountJobs(job.OnSuccess) + CountJobs(job.OnDead)
            + (job.After is { } after ? after.Jobs.Count + after.Batches.Count : 0);
}

using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace Sched.Sdk.Internal;

/// <summary>
/// Submits one group of children in pages, or reads its outcomes if it has finished. The cluster skips children that
/// exist, so every request can be repeated.
/// </summary>
internal sealed partial class ChildGroupCall
{
    private static readonly int MaxChildren = FieldRanges.RunChildrenRequest.Count.Max;
    private static readonly int MaxPageJobs = FieldRanges.RunChildrenRequest.JobsLength.Max;

    private readonly JobRequest[] _children;
    private ByteString _hash = ByteString.Empty;
    private ByteString _fingerprint = ByteString.Empty;
    private int _pageBytes = RequestChunker.MaxBytes;

    public ChildGroupCall(JobContext job, string name, IEnumerable<JobRequest> children)
    {
        (Job, Name, _children) = (job, name, [.. children.Take(MaxChildren + 1)]);
        if (Count > MaxChildren)
        {
            throw job.Fail(
                $"Group '{name}' has more than {MaxChildren} children. Give each child more work, or use a batch.");
        }
    }

    public JobContext Job { get; }

    public string Name { get; }

    public int Count => _children.Length;

    /// <summary>The children's outcomes, once <see cref="RunAsync"/> has returned.</summary>
    public List<ChildOutcome> Outcomes { get; } = [];

    /// <summary>Returns when the group has finished. Otherwise it ends the handler by throwing.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await Job.ReleaseIfRequestedAsync(resumePoint: null);
        await Job.PrepareSuspensionAsync();
        try
        {
            await SubmitAsync(cancellationToken);
        }
        catch (SchedException error) when (IsPermanent(error))
        {
            var subject = error.Metadata.TryGetValue("index", out var index) ? $"Child {index} of group" : "Group";
            throw Job.EndWith(
                error, JobResult.Fail($"{error.Reason}: {subject} '{Name}' was rejected. {error.Message}"));
        }

        while (Outcomes.Count < Count)
        {
            await ReadOutcomesAsync(cancellationToken);
        }

        // The children of any other group have suspended the job already.
        await Job.ReleaseIfRequestedAsync(Count == 0 ? Name : null);
    }

    private async Task SubmitAsync(CancellationToken cancellationToken)
    {
        long? quotaBytes = null;
        var salt = await Job.WithCodecAsync(() => Job.Encoder.GetSaltOfChildrenAsync(Job.Id, Job.Key, default));
        _hash = GroupIdentity.ComputeHash(_children, salt);
        _fingerprint = GroupIdentity.ComputeFingerprint(_children, salt);
        var response = await Job.SendChildrenAsync(NewRequest(), cancellationToken);
        if (response.PayloadsChanged)
        {
            Log.PayloadsChanged(Job.Logger, Job.Id, Name);
        }

        if (Job.Encoder.HasCodec && response.State != V1.ChildrenState.ChildrenFinished)
        {
            await EncodeChildrenAsync();
        }

        while (response.State != V1.ChildrenState.ChildrenFinished)
        {
            await Job.ThrowIfEndedOrStoppedAsync();
            var page = NewPage(response.NextIndex);
            if (response.State == V1.ChildrenState.ChildrenNew && page.Jobs.Count < Count && quotaBytes is null)
            {
                quotaBytes = await ValidateAsync(cancellationToken);
                continue;
            }

            page.QuotaBytes = quotaBytes ?? 0;
            response = await TrySendAsync(page, cancellationToken) ?? response;
        }
    }

    private async Task EncodeChildrenAsync()
    {
        for (var i = 0; i < Count; i++)
        {
            var child = _children[i].ToMessage(_children[i].Id);
            var encoded = await Job.WithCodecAsync(() => Job.Encoder.EncodeAsync(child, Job.Key, scope: "", default));
            _children[i] = JobRequest.Of(encoded!);
        }
    }

    // Returns how much the whole group adds to the namespace's byte quota.
    private async Task<long> ValidateAsync(CancellationToken cancellationToken)
    {
        var (index, quotaBytes) = (0, 0L);
        while (index < Count)
        {
            await Job.ThrowIfEndedOrStoppedAsync();
            var page = NewPage(index);
            page.ValidateOnly = true;
            if (await TrySendAsync(page, cancellationToken) is { } response)
            {
                (index, quotaBytes) = (index + page.Jobs.Count, quotaBytes + response.QuotaBytes);
            }
        }

        return quotaBytes;
    }

    // Returns null if the page was too large. The next page is then half its size.
    private async Task<V1.RunChildrenResponse?> TrySendAsync(
        V1.RunChildrenRequest page, CancellationToken cancellationToken)
    {
        try
        {
            return await Job.SendChildrenAsync(page, cancellationToken);
        }
        catch (SchedException error) when (page.Jobs.Count > 1 && Errors.IsTooLarge(error))
        {
            _pageBytes = page.Jobs.Sum(SizeOf) / 2;
            return null;
        }
    }

    private async Task ReadOutcomesAsync(CancellationToken cancellationToken)
    {
        var request = new V1.ListChildOutcomesRequest
        {
            Lease = Job.LeaseHandle,
            Name = Name,
            FirstIndex = Outcomes.Count,
        };
        var response = await Job.CallAsync(
            (workers, options) => workers.ListChildOutcomesAsync(request, options), cancellationToken);
        if (response.Outcomes.Count == 0)
        {
            throw new SchedException(
                ErrorCode.Internal, "", $"Group '{Name}' has {Count} children, but only {Outcomes.Count} outcomes.");
        }

        foreach (var target in Messages.ToAwaited((await Job.DecodeAsync(response, cancellationToken)).Outcomes))
        {
            Outcomes.Add(new ChildOutcome(this, Outcomes.Count, target));
        }
    }

    private V1.RunChildrenRequest NewRequest() =>
        new() { Lease = Job.LeaseHandle, Name = Name, Count = Count, Hash = _hash, Fingerprint = _fingerprint };

    private V1.RunChildrenRequest NewPage(int firstIndex)
    {
        var (page, bytes) = (NewRequest(), 0);
        page.FirstIndex = firstIndex;
        foreach (var child in _children.Skip(firstIndex).Take(MaxPageJobs))
        {
            var spec = child.ToMessage(child.Id);
            Telemetry.Link(spec);
            bytes += SizeOf(spec);
            if (bytes > _pageBytes && page.Jobs.Count > 0)
            {
                break;
            }

            page.Jobs.Add(spec);
        }

        return page;
    }

    private static int SizeOf(V1.JobSpec child) => child.CalculateSize() + RequestChunker.FrameBytes;

    private static bool IsPermanent(SchedException error) => error.Reason
        is ErrorReasons.FamilyTooLarge
        or ErrorReasons.DependencyCycle
        or ErrorReasons.InvalidField
        or ErrorReasons.InvalidState
        or ErrorReasons.PayloadTooLarge
        or ErrorReasons.DueOutOfRange;

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning,
            "Job '{Id}' passes other payloads to its group '{Group}' than an earlier attempt did. It gets the results "
            + "of the existing children, by position.")]
        public static partial void PayloadsChanged(ILogger logger, string id, string group);
    }
}

using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;

namespace Sched.ClusterBench.Changes;

/// <summary>
/// Waiting jobs, and the calls that change them. Each operation has its own jobs, which are interleaved with those of
/// the others, and changes each job once, in an order that is unrelated to the store's.
/// </summary>
/// <param name="coalesces">False to send one command per call, as the Python and Node.js clients do.</param>
internal sealed class ChangeLoad(SchedClient client, int jobs, bool coalesces)
{
    public const string Cancel = "cancel";
    public const string Reschedule = "reschedule";
    public const string SetByKey = "set-by-key";
    public const string CancelByKey = "cancel-by-key";

    public static readonly string[] Operations = [Cancel, Reschedule, SetByKey, CancelByKey];

    // A prime above every job count, so its multiples visit each job once.
    private const long Stride = 2_654_435_761;

    private readonly DateTimeOffset _dueFrom = TimeProvider.System.GetUtcNow().AddDays(1);
    private readonly byte[] _payload = new byte[500];
    private readonly V1.JobService.JobServiceClient _rpcs = new(client.Invoker);

    public int JobsPerOperation => jobs / Operations.Length;

    /// <summary>Submits the jobs, followed by jobs that no operation changes.</summary>
    public Task SubmitAsync(int paddingJobs, CancellationToken cancellation) => BulkLoad.SubmitAsync(
        client, jobs + paddingJobs,
        number => Operations[number % Operations.Length] is SetByKey or CancelByKey
            ? NewJob() with { Unique = new UniqueKey { Key = NameOf(number) } }
            : NewJob() with { Id = NameOf(number) },
        TimeSpan.Zero, cancellation);

    /// <summary>Makes one call, and throws unless it has changed its job.</summary>
    /// <param name="call">From 0 to <see cref="JobsPerOperation"/> - 1.</param>
    public async Task CallAsync(string operation, int call, CancellationToken cancellation)
    {
        var position = call * Stride % JobsPerOperation;
        var name = NameOf((position * Operations.Length) + Array.IndexOf(Operations, operation));
        var isChanged = coalesces
            ? await CallSdkAsync(operation, name, cancellation)
            : await CallAloneAsync(operation, name, cancellation);
        if (!isChanged)
        {
            throw new InvalidOperationException($"The call {operation} did not change '{name}'.");
        }
    }

    private static string NameOf(long number) => $"job-{number}";

    private async Task<bool> CallSdkAsync(string operation, string name, CancellationToken stop) => operation switch
    {
        Cancel => await client.CancelAsync(name, force: false, stop) is { State: JobState.Cancelled },
        Reschedule => await client.RescheduleAsync(name, NewDue(), false, stop) is { State: JobState.Scheduled },
        SetByKey => await client.SetByUniqueKeyAsync(name, NewJob(), stop) is { State: JobState.Scheduled },
        _ => await client.CancelByUniqueKeyAsync(name, stop) is { Jobs.Count: 1 },
    };

    private async Task<bool> CallAloneAsync(string operation, string name, CancellationToken stop) => operation switch
    {
        Cancel => await client.CancelManyAsync([name], force: false, stop) is [{ State: JobState.Cancelled }],
        Reschedule =>
            await client.RescheduleManyAsync([name], NewDue(), false, stop) is [{ State: JobState.Scheduled }],
        SetByKey => await _rpcs.SetJobByUniqueKeyAsync(
            new() { UniqueKey = name, Job = NewSpec() }, cancellationToken: stop) is { State: V1.JobState.Scheduled },
        _ => await _rpcs.CancelByUniqueKeyAsync(
            new() { UniqueKey = name }, cancellationToken: stop) is { Jobs.Count: 1 },
    };

    private JobRequest NewJob() => new() { Type = "noop", Queue = "waiting", Due = NewDue(), Payload = _payload };

    private V1.JobSpec NewSpec() => new()
    {
        Id = $"{Guid.CreateVersion7()}",
        Type = "noop",
        Queue = "waiting",
        Due = NewDue().ToTimestamp(),
        Payload = UnsafeByteOperations.UnsafeWrap(_payload),
    };

    private DateTimeOffset NewDue() => _dueFrom.AddDays(30 * Random.Shared.NextDouble());
}

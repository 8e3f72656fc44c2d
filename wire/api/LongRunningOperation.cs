using Grpc.Core;

namespace Sched.V1;

/// <summary>
/// Operations that outlast a request, such as deleting a full queue. Each request returns immediately with the
/// progress, and the operation continues as long as the request is repeated.
/// </summary>
public static class LongRunningOperation
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Adds a node and waits until it has caught up.</summary>
    public static Task FinishAsync(
        Func<AsyncUnaryCall<MemberChange>> call,
        Action<MemberChange>? progress = null,
        TimeProvider? time = null,
        CancellationToken cancellationToken = default) =>
        FinishAsync(call, static change => change.IsDone, progress, time, cancellationToken);

    /// <summary>Deletes a queue or a namespace with all its contents, and returns the last response.</summary>
    public static Task<Deletion> FinishAsync(
        Func<AsyncUnaryCall<Deletion>> call,
        Action<Deletion>? progress = null,
        TimeProvider? time = null,
        CancellationToken cancellationToken = default) =>
        FinishAsync(call, static deletion => deletion.IsDone, progress, time, cancellationToken);

    private static async Task<T> FinishAsync<T>(
        Func<AsyncUnaryCall<T>> call,
        Func<T, bool> isDone,
        Action<T>? progress,
        TimeProvider? time,
        CancellationToken cancellationToken)
    {
        T change;
        while (!isDone(change = await call()))
        {
            progress?.Invoke(change);
            await Task.Delay(Pause, time ?? TimeProvider.System, cancellationToken);
        }

        return change;
    }
}

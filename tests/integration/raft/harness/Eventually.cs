using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>Waits for results that depend on real sockets, disks and timers.</summary>
internal static class Eventually
{
    // The maximum wait. It is generous because tests that restart nodes several times take 30 seconds on a fully loaded
    // machine.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);

    private static int _timeoutCount;

    /// <summary>
    /// Asserts that a condition stays false for the given time. Choose a time much longer than the unwanted event would
    /// take to happen.
    /// </summary>
    public static Task NeverHolds(Func<bool> condition, TimeSpan watched) =>
        NeverHoldsAsync(() => Task.FromResult(condition()), watched);

    /// <inheritdoc cref="NeverHolds"/>
    public static async Task NeverHoldsAsync(Func<Task<bool>> condition, TimeSpan watched)
    {
        var start = TimeProvider.System.GetTimestamp();
        using var pulse = new PeriodicTimer(Look);
        while (TimeProvider.System.GetElapsedTime(start) < watched)
        {
            Assert.False(await condition());
            await pulse.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }
    }

    public static Task Holds(Func<bool> condition, string what) => HoldsAsync(() => Task.FromResult(condition()), what);

    public static async Task HoldsAsync(Func<Task<bool>> condition, string what, TimeSpan? timeout = null)
    {
        var start = TimeProvider.System.GetTimestamp();
        using var pulse = new PeriodicTimer(Look);
        while (!await condition())
        {
            if (TimeProvider.System.GetElapsedTime(start) > (timeout ?? Limit))
            {
                // A dump pauses the nodes of the other running tests too, so only the first timeout takes one.
                var stacks = Interlocked.Increment(ref _timeoutCount) == 1
                    ? await RunningProgram.DumpStacksAsync(Environment.ProcessId)
                    : "";
                throw new TimeoutException($"It never came true: {what}.\n{stacks}");
            }

            await pulse.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Lets real processes run for a while.</summary>
    public static async Task PassesAsync(TimeSpan time)
    {
        using var pulse = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Max(1, time.TotalMilliseconds)));
        await pulse.WaitForNextTickAsync(TestContext.Current.CancellationToken);
    }
}

namespace Sched.Server.Requests;

/// <summary>
/// The read barrier of a multicall. Its calls have arrived together, so a barrier that started after that serves them
/// all. Use it on the scheduler.
/// </summary>
internal sealed class MulticallBarrier
{
    /// <summary>Null until a call needs it.</summary>
    public Task<long>? Started { get; set; }
}

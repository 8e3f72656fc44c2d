using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Server.Platform;

namespace Sched.Server.Membership;

/// <summary>
/// Lowers the limits on wait references and saved states in proportion to a small leader's memory. A short request can
/// add megabytes of them, so those that are not yet applied count too. Use it on the scheduler.
/// </summary>
internal sealed class ResumeLimiter(EngineHost host, MemoryBudget budget)
{
    private readonly Limit _references =
        new(budget.ScaleToMemoryLimit(Limits.MaxWaitReferences), ResumeErrors.TooManyWaitReferences);

    private readonly Limit _savedStates =
        new(budget.ScaleToMemoryLimit(Limits.MaxSavedStates), ResumeErrors.TooManySavedStates);

    /// <summary>Reserves what a request adds. Dispose of the result when the request has been applied.</summary>
    public Reservation Reserve(string ns, long references, long savedStates = 0)
    {
        var (usedReferences, usedStates) =
            host.Read(engine => (engine.Waits.CountReferences(ns), engine.Waits.CountSavedStates(ns)));
        if ((_references.Check(ns, usedReferences, references) ?? _savedStates.Check(ns, usedStates, savedStates))
            is { } rejection)
        {
            return new Reservation(rejection, static () => { });
        }

        AddPending(1);
        return new Reservation(Rejection: null, () => AddPending(-1));

        void AddPending(int sign)
        {
            _references.AddPending(ns, sign * references);
            _savedStates.AddPending(ns, sign * savedStates);
        }
    }

    /// <param name="Rejection">The error if the request would exceed a limit; nothing is reserved then.</param>
    /// <param name="Release">Ends the reservation.</param>
    internal sealed record Reservation(ApiError? Rejection, Action Release) : IDisposable
    {
        public void Dispose() => Release();
    }

    private sealed class Limit(long maxInCluster, Func<long, ApiError> createError)
    {
        private readonly Dictionary<string, long> _pendingByNamespace = [];
        private long _pending;

        public ApiError? Check(string ns, (long InCluster, long InNamespace) used, long added) =>
            SharedCapacity.Allows(
                maxInCluster, used.InCluster + _pending, used.InNamespace + _pendingByNamespace.GetValueOrDefault(ns),
                added)
                ? null
                : createError(maxInCluster);

        public void AddPending(string ns, long count)
        {
            _pending += count;
            if ((_pendingByNamespace[ns] = _pendingByNamespace.GetValueOrDefault(ns) + count) == 0)
            {
                _pendingByNamespace.Remove(ns);
            }
        }
    }
}

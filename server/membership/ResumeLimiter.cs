using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Server.Platform;

namespace Sched.Server.Membership;

/// <summary>
/// Lowers the limits on wait references and saved states in proportion to a small leader's memory. The engine applies
/// them to running jobs, and this class to new dependents. A short request can add megabytes of references, so those
/// that are not yet applied count too. Use it on the scheduler.
/// </summary>
internal sealed class ResumeLimiter(EngineHost host, MemoryBudget budget)
{
    private readonly UsageCounts _pending = new();

    /// <summary>The limits for the commands of running jobs.</summary>
    public ResumeLimits Limits { get; } = new(
        budget.ScaleToMemoryLimit(Engine.Limits.MaxSavedStates),
        budget.ScaleToMemoryLimit(Engine.Limits.MaxWaitReferences));

    /// <summary>Reserves the references of dependents. Dispose of the result when they have been applied.</summary>
    public Reservation Reserve(string ns, long references)
    {
        var (inCluster, inNamespace) = host.Read(engine => engine.Waits.CountReferences(ns));
        inNamespace += _pending[ns];
        if (!SharedCapacity.Allows(Limits.WaitReferences, inCluster + _pending.Total, inNamespace, references))
        {
            return new Reservation(ResumeErrors.TooManyWaitReferences(Limits.WaitReferences), static () => { });
        }

        _pending.Add(ns, references);
        return new Reservation(Rejection: null, () => _pending.Add(ns, -references));
    }

    /// <param name="Rejection">The error if the request would exceed the limit; nothing is reserved then.</param>
    /// <param name="Release">Ends the reservation.</param>
    internal sealed record Reservation(ApiError? Rejection, Action Release) : IDisposable
    {
        public void Dispose() => Release();
    }
}

using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <summary>One incarnation of a worker process.</summary>
internal interface IWorkerActor
{
    Process Process { get; }

    /// <param name="stopped">Called after the worker has stopped gracefully.</param>
    void Start(Action stopped);

    /// <summary>Requests a graceful stop.</summary>
    void Stop();
}

using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>A program with a worker, which a fault can suspend, isolate, or kill and start again.</summary>
internal interface IWorkerProgram
{
    string Name { get; }

    RunningProgram? Process { get; }

    void Start();

    Task KillAsync();
}

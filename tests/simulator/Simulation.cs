using Sched.Tests.Checker.History;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator;

/// <summary>Runs simulation cases deterministically, isolated from the caller's synchronization context.</summary>
internal static class Simulation
{
    /// <summary>Runs a case on this thread.</summary>
    /// <param name="watch">Called with a description of each event.</param>
    /// <param name="record">Called with each history event passed to the checker.</param>
    public static Report Run(Case plan, Action<string>? watch = null, Action<Event>? record = null) =>
        Run(() => new World(plan, watch, record));

    public static Report Run(Func<World> create)
    {
        // Clear the synchronization context, because it would run continuations on other threads and make the run
        // nondeterministic.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            using var world = create();
            return world.Run();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>Runs a case again and writes its history to a file.</summary>
    public static void Record(Case plan, string path)
    {
        using var file = new StreamWriter(path);
        Run(plan, record: seen => file.WriteLine(HistoryFile.Write(seen)));
    }

    /// <summary>Returns a smaller case that violates the same property; null if this case passes.</summary>
    public static Case? Shrink(Case plan, int maxRuns = 1_000)
    {
        var report = Run(plan);
        if (report.Property is not { } property)
        {
            return null;
        }

        var smallest = new Shrinker(static each => Run(each), maxRuns).Shrink(plan, property);
        return smallest with { Note = $"{plan.Note}: {Run(smallest).Fault!.Message}" };
    }
}

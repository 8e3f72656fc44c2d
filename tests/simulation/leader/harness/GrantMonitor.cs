using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// Counts how many runs of other namespaces are granted while each job of one namespace is ready and waiting. Only the
/// queue of that namespace's first granted job is monitored.
/// </summary>
internal sealed class GrantMonitor
{
    private uint? _queue;
    private int? _others;

    /// <summary>The session number of the monitored namespace's only worker.</summary>
    public uint Session { get; set; }

    /// <summary>
    /// For each monitored job except the first, the number of other runs that were granted while it was waiting.
    /// </summary>
    public List<int> Waits { get; } = [];

    public void Note(AppliedEntry applied)
    {
        // Handle newly ready jobs first, because within an entry the submits and time advances come before the grants.
        if (_queue is { } queue && applied.Effects.NewlyLeasableQueues.Contains(queue))
        {
            _others = 0;
        }

        foreach (var block in applied.Effects.GrantedLeases)
        {
            Note(block);
        }
    }

    private void Note(LeaseBlock block)
    {
        if (block.Session != Session)
        {
            _others += block.Runs.Length;
            return;
        }

        _queue = block.Queue;
        if (_others is { } others)
        {
            Waits.Add(others);
            _others = null;
        }
    }
}

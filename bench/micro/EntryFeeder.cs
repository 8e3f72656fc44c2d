using System.Buffers;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Wire.Format;

namespace Sched.Bench;

/// <summary>Applies commands to a host, each serialized as a separate log entry.</summary>
internal sealed class EntryFeeder
{
    /// <summary>
    /// A command that raises the default namespace's queue and schedule limits to the cluster-wide maximums.
    /// </summary>
    public static readonly PutNamespace NoLimits = new(JobEngine.DefaultNamespace, CreateQueues: null)
    {
        Limits = new NamespaceLimits(Limits.MaxQueues, Limits.MaxSchedules),
    };

    private readonly EntryWriter _writer = new();
    private long _index;

    public EntryFeeder(EngineHost host, long index = 0)
    {
        (Host, _index) = (host, index);
        host.EntryApplied += applied => Last = applied;
        if (index == 0)
        {
            Do(new Genesis(0, default, Guid.Empty, FeatureLevels.MaxSupported));
            Do(NoLimits);
        }
    }

    public EngineHost Host { get; }

    /// <summary>The outcome of the last command.</summary>
    public AppliedEntry Last { get; private set; } = null!;

    public Result Do(Command command, long clockMs = 0)
    {
        _writer.Begin(1, clockMs, 1);
        _writer.TryAdd(1, "bench", command);
        Host.Apply(++_index, 1, new ReadOnlySequence<byte>(_writer.Finish()), null);
        return Last.Results[0];
    }
}

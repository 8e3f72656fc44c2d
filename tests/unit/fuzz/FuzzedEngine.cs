using System.Buffers;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Tests.Model;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Fuzz;

/// <summary>
/// A new cluster with a queue and a few jobs. Accepted input is tested end to end: written to a log entry, read back
/// and applied. A command that crashes the engine would crash every node.
/// </summary>
internal sealed class FuzzedEngine : IDisposable
{
    public const int Jobs = 3;

    // Shared by all tests on a thread, because its buffer is large.
    [ThreadStatic]
    private static EntryWriter? _writer;

    private readonly List<Result> _results = [];
    private long _index;

    public FuzzedEngine()
    {
        Host = new EngineHost(new InMemoryJobStore());
        Host.EntryApplied += applied => _results.AddRange(applied.Results);
        Apply(new Genesis(0, new HashKey(1, 2), new Guid(1, 2, 3, new byte[8]), FeatureLevels.MaxSupported));
        var job = new NewJob { Spec = new JobSpec { Priority = 3, Body = "hello"u8.ToArray() } };
        Apply(new SubmitJobs(JobEngine.DefaultNamespace, ["mail"], [.. Enumerable.Repeat(job, Jobs)]));
    }

    public EngineHost Host { get; }

    public Result Apply(Command command)
    {
        _results.Clear();
        _writer ??= new EntryWriter();
        _writer.Begin(1, 1_000, 1);
        Assert.True(_writer.TryAdd(1, "fuzz", command));
        Host.Apply(++_index, 1, new ReadOnlySequence<byte>(_writer.Finish()), null);
        return _results[0];
    }

    public void Dispose() => Host.Dispose();
}

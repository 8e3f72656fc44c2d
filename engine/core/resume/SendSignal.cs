namespace Sched.Engine;

/// <summary>
/// Gives a signal to a job that can run again, and wakes the job if it is waiting for it. The result has no items.
/// </summary>
/// <param name="Namespace">The job's namespace, which the leader has checked.</param>
/// <param name="Seq">The job's sequence number.</param>
/// <param name="Name">1 to <see cref="Limits.MaxNameChars"/> characters.</param>
/// <param name="Value">Opaque to the engine; 1 to <see cref="Limits.MaxValueBytes"/> bytes.</param>
public sealed record SendSignal(string Namespace, long Seq, string Name, ReadOnlyMemory<byte> Value) : Command
{
    public override int MinFeatureLevel => FeatureLevels.Version1Rc3;

    internal override Result Apply(JobEngine engine) => Result.FromCode(engine.SignalHandler.Send(this));
}

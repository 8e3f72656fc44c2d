namespace Sched.Hosting;

/// <summary>
/// Runs an <see cref="IJob"/> a fixed time after its previous run has finished, on a schedule named after the job. The
/// first run is due immediately. The arguments are validated at compile time. It cannot be combined with
/// <see cref="CronAttribute"/>.
/// </summary>
/// <param name="delay">The time from the end of a run to the next run, such as <c>90s</c> or <c>1h30m</c>.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class FixedDelayAttribute(string delay) : Attribute
{
    /// <summary>The time from the end of a run to the next run.</summary>
    public string Delay => delay;

    /// <inheritdoc cref="CronAttribute.LateAfter"/>
    public string? LateAfter { get; init; }
}

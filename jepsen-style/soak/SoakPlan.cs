using System.Text.Json;

namespace Sched.JepsenStyle.Soak;

/// <summary>The size of a soak. Its intervals are proportional to its duration.</summary>
/// <param name="Rate">Jobs per second, without the runs of schedules.</param>
internal sealed record SoakPlan(int Minutes, int Rate, int RetentionHours)
{
    public const int FullMinutes = 120;

    private const string FileName = "plan.json";

    public TimeSpan Duration => TimeSpan.FromMinutes(Minutes);

    public TimeSpan Retention => TimeSpan.FromHours(RetentionHours);

    public long RetainedJobs => Rate * (long)Math.Min(Duration.TotalSeconds, Retention.TotalSeconds);

    /// <summary>The end of the run, in which peaks must not grow.</summary>
    public TimeSpan Window => Scale(TimeSpan.FromMinutes(45));

    /// <summary>Whether jobs expire throughout the window. Until they do, the nodes have a reason to grow.</summary>
    public bool ReachesSteadyState => Duration - Window >= Retention;

    /// <summary>The minimum lets a node restart before the next kill.</summary>
    public TimeSpan KillInterval => new[] { Scale(TimeSpan.FromMinutes(10)), TimeSpan.FromSeconds(30) }.Max();

    public TimeSpan SampleInterval => new[] { Scale(TimeSpan.FromSeconds(10)), TimeSpan.FromSeconds(1) }.Max();

    public static SoakPlan Read(string directory) => File.Exists(Path.Combine(directory, FileName))
        ? JsonSerializer.Deserialize<SoakPlan>(File.ReadAllText(Path.Combine(directory, FileName)))!
        : throw new UsageException($"'{directory}' has no {FileName}. Run 'make soak' first.");

    public void Write(string directory) =>
        File.WriteAllText(Path.Combine(directory, FileName), JsonSerializer.Serialize(this));

    private TimeSpan Scale(TimeSpan full) => full * Minutes / FullMinutes;
}

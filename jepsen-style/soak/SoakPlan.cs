using System.Text.Json;

namespace Sched.JepsenStyle.Soak;

/// <summary>The size of a soak. Its intervals are proportional to its duration.</summary>
/// <param name="Rate">Jobs per second, without the runs of schedules.</param>
internal sealed record SoakPlan(int Minutes, int Rate, int RetentionHours)
{
    public const int FullMinutes = 120;

    // After the first jobs have expired, compaction must catch up, and it frees the space only two checkpoints later.
    private const int SettleMinutes = 30;

    private const string FileName = "plan.json";

    public TimeSpan Duration => TimeSpan.FromMinutes(Minutes);

    public TimeSpan Retention => TimeSpan.FromHours(RetentionHours);

    public long RetainedJobs => Rate * (long)Math.Min(Duration.TotalSeconds, Retention.TotalSeconds);

    /// <summary>The end of the run, in which usage must not grow.</summary>
    public TimeSpan Window => Scale(TimeSpan.FromMinutes(30));

    /// <summary>How long the nodes have a reason to grow.</summary>
    public TimeSpan GrowthTime => Retention + TimeSpan.FromMinutes(SettleMinutes);

    public bool ReachesSteadyState => Duration - Window >= GrowthTime;

    /// <summary>Each half of the window has two kills. The minimum lets a node restart before the next kill.</summary>
    public TimeSpan KillInterval => new[] { Window / 4, TimeSpan.FromSeconds(30) }.Max();

    /// <summary>The continuous backup's retention. It takes a base this often: once per half window.</summary>
    public int BackupKeepMinutes => Math.Max(1, (int)Window.TotalMinutes / 2);

    public TimeSpan SampleInterval => new[] { Scale(TimeSpan.FromSeconds(10)), TimeSpan.FromSeconds(1) }.Max();

    public static SoakPlan Read(string directory) => File.Exists(Path.Combine(directory, FileName))
        ? JsonSerializer.Deserialize<SoakPlan>(File.ReadAllText(Path.Combine(directory, FileName)))!
        : throw new UsageException($"'{directory}' has no {FileName}. Run 'make soak' first.");

    public void Write(string directory) =>
        File.WriteAllText(Path.Combine(directory, FileName), JsonSerializer.Serialize(this));

    private TimeSpan Scale(TimeSpan full) => full * Minutes / FullMinutes;
}

namespace Sched.Engine.Applier;

/// <summary>
/// Test hooks for a running <c>schedd</c>. The .NET runtime loads tests/programs/hooks as a startup hook, which sets
/// these properties. Production code never sets them.
/// </summary>
internal static class TestHooks
{
    /// <summary>Called before the engine stores a job. May throw.</summary>
    public static Action<JobRecord>? BeforePutJob { get; set; }

    /// <summary>Called before the engine stores a job's outcome. May throw.</summary>
    public static Action<OutcomeRecord>? BeforePutOutcome { get; set; }

    /// <summary>Overrides the build identifier that this node reports.</summary>
    public static string? BuildIdOverride { get; set; }
}

namespace Sched.Server.Storage;

/// <summary>Lowers sizes that a test cannot reach. Only the startup hook in tests/programs/hooks sets them.</summary>
internal static class StorageTestHooks
{
    /// <summary>The size from which checkpoints share a segment.</summary>
    public static int? MinSharedSegmentBytes { get; set; }

    /// <summary>How many bytes a store writes before it is rewritten.</summary>
    public static long? BytesBeforeRewrite { get; set; }
}

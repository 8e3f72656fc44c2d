namespace Sched.Raft;

/// <summary>A checkpoint whose state has been captured but not yet written to disk.</summary>
/// <param name="CaptureDuration">How long the capture blocked entries from being applied.</param>
internal sealed record PendingCheckpoint(
    CheckpointId Id, long MembersVersion, byte[] EncodedMembers, byte[] StateDigest, TimeSpan CaptureDuration = default)
{
    /// <summary>See <see cref="CheckpointManifest.SkippedEntries"/>.</summary>
    public IReadOnlyList<SkipEntryRecord> SkippedEntries { get; init; } = [];
}

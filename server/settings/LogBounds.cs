namespace Sched.Server.Settings;

/// <summary>The limits on member lag and on the length of the Raft log.</summary>
/// <param name="LagAlertEntries">An alert fires when a member is this many log entries behind.</param>
/// <param name="EntriesMax">
/// Submissions are rejected once the log has this many entries since the latest checkpoint. This bounds the replay time
/// on restart.
/// </param>
internal sealed record LogBounds(long LagAlertEntries = 300_000, long EntriesMax = 800_000);

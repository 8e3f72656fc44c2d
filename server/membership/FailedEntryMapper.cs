using Sched.Raft;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>Maps information about a failed log entry to and from node status reports.</summary>
internal static class FailedEntryMapper
{
    // The error is truncated, because the first lines of a stack trace are enough.
    private const int MaxErrorLength = 500;

    public static FailedEntryReport ToReport(FailedEntry entry) => new()
    {
        Index = entry.Index,
        Term = entry.Term,
        Checksum = entry.Checksum,
        Command = entry.CommandKind,
        Caller = entry.Caller,
        Error = ErrorFingerprinter.Truncate(entry.ErrorText, MaxErrorLength),
        Build = entry.LastFailedBuild,
        AtMs = entry.ClusterTimeMs,
        IsUnacknowledged = entry.IsUnacknowledged,
        IsOwnCommand = entry.IsInternalCommand,
        Failures = entry.FailureCount,
    };

    /// <summary>Extracts a node's progress from its report.</summary>
    public static MemberStatus ToMemberStatus(NodeReport report) => new(
        report.Name, report.Build, report.AppliedIndex, report.IsLeader,
        report.FailedEntry is { } failed ? FromReport(failed) : null);

    private static FailedEntry FromReport(FailedEntryReport report) => new()
    {
        Index = report.Index,
        Term = report.Term,
        Checksum = report.Checksum,
        CommandKind = report.Command,
        Caller = report.Caller,
        ErrorText = report.Error,
        LastFailedBuild = report.Build,
        ClusterTimeMs = report.AtMs,
        IsUnacknowledged = report.IsUnacknowledged,
        IsInternalCommand = report.IsOwnCommand,
        FailureCount = report.Failures,
    };
}

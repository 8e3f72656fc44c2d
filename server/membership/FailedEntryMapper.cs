using Sched.Raft;
using Sched.V1;

namespace Sched.Server.Membership;

/// <summary>Maps information about a failed log entry to and from node status reports.</summary>
internal static class FailedEntryMapper
{
    // The error is truncated, because the first lines of a stack trace are enough.
    private const int ErrorMax = 500;

    public static FailedEntryReport ToReport(FailedEntry entry) => new()
    {
        Index = entry.Index,
        Term = entry.Term,
        Checksum = entry.Checksum,
        Command = entry.Command,
        Caller = entry.Caller,
        Error = ErrorFingerprinter.Cut(entry.Error, ErrorMax),
        Build = entry.Build,
        AtMs = entry.AtMs,
        IsUnacknowledged = entry.IsUnacknowledged,
        IsOwnCommand = entry.IsOwnCommand,
        Failures = entry.Failures,
    };

    /// <summary>Extracts a node's progress from its report.</summary>
    public static MemberStatus ToStatus(NodeReport report) => new(
        report.Name, report.Build, report.AppliedIndex, report.IsLeader,
        report.FailedEntry is { } failed ? FromReport(failed) : null);

    private static FailedEntry FromReport(FailedEntryReport report) => new()
    {
        Index = report.Index,
        Term = report.Term,
        Checksum = report.Checksum,
        Command = report.Command,
        Caller = report.Caller,
        Error = report.Error,
        Build = report.Build,
        AtMs = report.AtMs,
        IsUnacknowledged = report.IsUnacknowledged,
        IsOwnCommand = report.IsOwnCommand,
        Failures = report.Failures,
    };
}

using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Auth;

/// <summary>
/// The first admin token, from <c>--bootstrap-token-file</c>. It is created in the cluster's first log entry and never
/// again, so it stays revoked once it has been revoked.
/// </summary>
internal static class BootstrapToken
{
    public const string Name = "bootstrap";

    /// <param name="hash">The SHA-256 of the token's secret.</param>
    /// <param name="now">The time of creation.</param>
    public static CreateToken Create(byte[] hash, DateTimeOffset now) => new(Name, hash, new V1.Token
    {
        Grants = { new RoleBinding { Role = Role.Admin } },
        CreatedAt = now.ToTimestamp(),
        CreatedBy = EntryHeader.LeaderCallerName,
    }.ToByteArray());
}

namespace Sched.V1;

/// <summary>Defines which roles imply other roles.</summary>
public static class RoleHierarchy
{
    private static readonly Dictionary<Role, Role[]> Contained = new()
    {
        [Role.App] = [Role.Submit, Role.Work],
        [Role.Operate] = [Role.Read, Role.Submit, Role.Work, Role.App],

        // Backup implies Read, because a backup contains all data.
        [Role.Backup] = [Role.Read],
        [Role.Admin] = Enum.GetValues<Role>(),
    };

    /// <summary>Whether one role includes another.</summary>
    /// <param name="held">The role that the token has.</param>
    /// <param name="wanted">The required role.</param>
    public static bool Contains(Role held, Role wanted) =>
        held == wanted || (Contained.TryGetValue(held, out var contained) && contained.Contains(wanted));

    /// <summary>Whether a token has a role.</summary>
    /// <param name="token">The token.</param>
    /// <param name="right">The required role.</param>
    /// <param name="ns">The namespace to check; null for any namespace.</param>
    public static bool May(this Token token, Role right, string? ns = null) => token.Grants.Any(grant =>
        (ns is null || grant.Namespace.Length == 0 || grant.Namespace == ns) && Contains(grant.Role, right));

    /// <summary>Whether a role is cluster-wide rather than per namespace.</summary>
    public static bool IsOfCluster(this Role right) => right is Role.Admin or Role.Backup;

    /// <summary>Whether a role can be limited to specific queues.</summary>
    public static bool HasQueues(this Role right) => right is Role.Work or Role.App;
}

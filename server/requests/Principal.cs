using System.Security.Cryptography;
using System.Text;
using Sched.V1;

namespace Sched.Server.Requests;

/// <summary>The holder of an API token, and its permissions.</summary>
internal sealed class Principal(Token token)
{
    // A login link has no permissions itself; its roles apply only to the login that it creates.
    private readonly Google.Protobuf.Collections.RepeatedField<RoleBinding> _grants =
        token.IsLink ? [] : token.Grants;

    /// <summary>A caller on the node's admin socket, or any caller when authentication is disabled.</summary>
    public static Principal Administrator { get; } = new(
        new Token { Grants = { new RoleBinding { Role = Role.Admin } } });

    /// <summary>A caller without any role.</summary>
    public static Principal Nobody { get; } = new(new Token());

    public Token Token => token;

    /// <summary>The token's name; empty if the caller needs no token.</summary>
    public string Name => token.Name;

    /// <summary>
    /// The owner ID stored with jobs that this principal submits; 0 if it has no name. It is derived from the token
    /// name, so it survives token rotation, or from a single sign-on user's subject. No name has a parenthesis.
    /// </summary>
    public long OwnerId { get; } = ComputeOwnerId(token.Subject.Length > 0 ? $"({token.Subject})" : token.Name);

    /// <summary>The namespaces in which the caller has roles. An empty string means all.</summary>
    public IEnumerable<string> Namespaces => _grants.Select(static grant => grant.Namespace).Distinct();

    /// <summary>The namespace that is charged for requests that name none; empty for all namespaces.</summary>
    public string FirstNamespace => _grants.Count == 0 ? "" : _grants[0].Namespace;

    public bool IsAdministrator { get; } = !token.IsLink && token.Grants.Any(static grant => grant.Role == Role.Admin);

    /// <summary>The namespace used when a request does not specify one.</summary>
    public string DefaultNamespace => Namespaces.ToArray() is [{ Length: > 0 } only] ? only : "default";

    /// <summary>The <see cref="Token.DerivedFrom"/> of the tokens and settings that this caller creates.</summary>
    public IEnumerable<string> TokenLineageNames =>
        token.IsLogin || token.DerivedFrom.Count > 0 ? token.DerivedFrom.Union([token.Name]) : [];

    /// <summary>Hashes a name to an owner ID; 0 for the empty name.</summary>
    public static long ComputeOwnerId(string name) =>
        name.Length == 0 ? 0 : BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    public bool HasRole(Role role, string ns) =>
        _grants.Any(grant => GrantCoversNamespace(grant, ns) && RoleHierarchy.Contains(grant.Role, role));

    public bool HasRoleAnywhere(Role role) => _grants.Any(grant => RoleHierarchy.Contains(grant.Role, role));

    public bool CanLeaseFromQueue(string ns, string queue) => _grants.Any(grant =>
        GrantCoversNamespace(grant, ns) && RoleHierarchy.Contains(grant.Role, Role.Work)
        && (grant.Queues.Count == 0 || grant.Queues.Contains(queue)));

    /// <summary>Whether the namespace is visible to this caller.</summary>
    public bool CanSeeNamespace(string ns) => _grants.Any(grant => GrantCoversNamespace(grant, ns));

    private static bool GrantCoversNamespace(RoleBinding grant, string ns) =>
        grant.Namespace.Length == 0 || grant.Namespace == ns;
}

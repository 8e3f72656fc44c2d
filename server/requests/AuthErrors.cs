using Grpc.Core;
using Sched.V1;

namespace Sched.Server.Requests;

/// <summary>Authentication and authorization errors.</summary>
internal static class AuthErrors
{
    public static ApiError TokenRequired() => new(
        StatusCode.Unauthenticated, ErrorReason.TokenRequired,
        "This cluster requires an API token. If you have one, log in: schedctl login ADDRESS. To create the first "
        + "token, run this on a node, with its data directory: schedctl --socket DATA/admin.sock token create NAME "
        + "--role admin.");

    public static ApiError NonLocalRequest(string why) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        "This cluster has authentication disabled, so it serves only local clients. The request was rejected because "
        + $"{why}.");

    public static ApiError MalformedToken(string why) => new(
        StatusCode.Unauthenticated, ErrorReason.TokenInvalid, $"Malformed API token: {why}");

    public static ApiError UnknownToken() => new(
        StatusCode.Unauthenticated, ErrorReason.TokenInvalid,
        "Unknown API token. It has expired, was revoked, or belongs to another cluster.");

    public static ApiError TokenExpired(Principal principal) => new(
        StatusCode.Unauthenticated, ErrorReason.TokenInvalid,
        $"API token '{principal.Name}' expired at "
        + $"{principal.Token.ExpiresAt.ToDateTimeOffset():yyyy-MM-dd HH:mm}Z. An "
        + "administrator can create a new one: schedctl token create.");

    /// <param name="principal">The rejected caller.</param>
    /// <param name="required">The role that the request requires.</param>
    /// <param name="ns">The request's namespace; empty for the whole cluster.</param>
    public static ApiError PermissionDenied(Principal principal, Role required, string ns)
    {
        var (role, where) = (GetRoleName(required), ns.Length == 0 ? "" : $" in namespace '{ns}'");
        return new(
            StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
            $"The token '{principal.Name}' does not have the role '{role}'{where}. "
                + $"{FormatMissingRoleHint(principal, required, ns)}",
            [("role", role), .. ns.Length == 0 ? ((string, string)[])[] : [("namespace", ns)]]);
    }

    /// <summary>
    /// The message is the same whether or not the namespace exists, so that its existence is not leaked.
    /// </summary>
    public static ApiError UnknownNamespace(Principal principal, string ns) => new(
        StatusCode.NotFound, ErrorReason.NamespaceNotFound,
        $"The token '{principal.Name}' is for {string.Join(", ", principal.Namespaces)}, not for '{ns}'. "
        + "Select the namespace with -n or in the application's configuration.",
        ("namespace", ns));

    public static ApiError QueueNotPermitted(string name, string ns, string queue) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        $"The token '{name}' cannot lease jobs from queue '{queue}' in namespace '{ns}'. An administrator can "
        + $"create one that can: schedctl token create {ShellCommand.Quote(name)} --role work --namespace "
        + $"{ShellCommand.Quote(ns)} --queue {ShellCommand.Quote(queue)}.",
        ("role", "work"), ("namespace", ns), ("queue", queue));

    /// <summary>Like <see cref="QueueNotPermitted"/>, but never reveals another namespace's names.</summary>
    public static ApiError SessionNotPermitted(Principal principal, string ns, string queue) =>
        principal.CanSeeNamespace(ns)
            ? QueueNotPermitted(principal.Name, ns, queue)
            : new ApiError(
                StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
                $"The token '{principal.Name}' cannot use a session of another namespace. Open a new session.",
                ("role", "work"));

    public static ApiError KeysNotPermitted(string name, string ns, string queue) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        $"The token '{name}' cannot manage the keys of queue '{queue}' in namespace '{ns}', because it cannot lease "
        + "that queue's jobs. An administrator can create one that can: schedctl token create "
        + $"{ShellCommand.Quote(name)} --role app --namespace {ShellCommand.Quote(ns)} "
        + $"--queue {ShellCommand.Quote(queue)}.",
        ("role", "app"), ("namespace", ns), ("queue", queue));

    public static ApiError ScheduleSetNotOwned(string set) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        $"The schedules of '{set}' belong to an operator, or to an application with a different token. Give this "
        + "application its own name with Sched:Name.");

    public static ApiError UniqueKeyNotOwned(string key) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        $"Unique key '{key}' is held by another caller's job. Use another one, or a token with the operate role.",
        ("unique_key", key));

    public static ApiError FollowUpNeedsCommandRole(string what) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        $"The change to '{what}' could start a command job that follows a batch, so it requires the role 'command'. "
        + "To stop the batch without starting its follow-ups, run: schedctl batch cancel NAME",
        ("role", "command"));

    public static ApiError QueueLimitOverridden(string queue) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        $"An operator's limit on queue '{queue}' overrides a declared limit. The other declared limits were applied. "
        + $"To see the limits, run: schedctl queue get {queue}",
        ("queue", queue));

    public static ApiError QueueLimitsNotOwned(string queue) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        $"Another application has declared the limits of queue '{queue}', so none were changed. To remove them and "
        + $"the queue's other settings, run: schedctl queue put {queue} --reset",
        ("queue", queue));

    public static ApiError NotPingUrl() => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        "This is not a ping URL. Create one with: schedctl schedule put NAME --ping");

    public static ApiError PingsNotAccepted(string schedule) => new(
        StatusCode.FailedPrecondition, ErrorReason.InvalidState,
        $"Schedule '{schedule}' no longer accepts pings: its job does not run externally.", ("schedule", schedule));

    public static ApiError TokenNotFound(string name) => new(
        StatusCode.NotFound, ErrorReason.TokenNotFound,
        $"There is no token '{name}', or none with this number. List tokens with: schedctl token list", ("name", name));

    public static ApiError LoginCannotCreateLogin() => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        "A dashboard login cannot create other logins. Use an API token: schedctl login.");

    public static ApiError NamedLoginRequiresSso() => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        "Only single sign-on can log in another user. Omit the name, or create an API token for the user.");

    public static ApiError OidcProviderChanged() => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        "The single sign-on settings have changed during the login. Try again.");

    public static ApiError SecretAlreadyInUse() => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        "Another token or login has this secret or certificate. Use a new one, or revoke that token first.");

    public static ApiError LoginTooOld() => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        "Tokens and login settings can be changed only within five minutes of logging in, so that a stolen session "
        + "cannot extend its access. Log out, log in again, and retry.");

    public static ApiError UserNameUsedByToken(string name) => new(
        StatusCode.PermissionDenied, ErrorReason.PermissionDenied,
        $"User '{name}' cannot log in, because an API token has the same name. Give the token a different name.",
        ("name", name));

    public static ApiError TooManyTokens(string name) => new(
        StatusCode.ResourceExhausted, ErrorReason.LimitReached,
        $"'{name}' already has two tokens, or the cluster has 10,000. Revoke an unused token: schedctl "
        + $"token revoke {name} --id ID.",
        ("limit", "tokens"));

    // Suggests a command that creates a token with the missing role. The suggested token keeps the caller's current
    // roles, so that it can replace the old token.
    private static string FormatMissingRoleHint(Principal principal, Role required, string ns)
    {
        if (required is Role.Admin or Role.Backup)
        {
            return "Ask an administrator.";
        }

        var roles = principal.Token.Grants.Where(grant => grant.Namespace == ns).Select(static grant => grant.Role)
            .Append(required).Distinct().Select(static role => $" --role {GetRoleName(role)}");
        var option = ns.Length == 0 ? "" : $" --namespace {ShellCommand.Quote(ns)}";
        return "An administrator can create one that does: "
            + $"schedctl token create {ShellCommand.Quote(principal.Name)}{string.Concat(roles)}{option}.";
    }

    /// <summary>The user-facing name of a role: <c>operate</c>.</summary>
    public static string GetRoleName(Role role) => role.ToString().ToLowerInvariant();
}

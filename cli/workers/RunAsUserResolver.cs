using Sched.Platform;

namespace Sched.Cli.Workers;

/// <summary>
/// Decides which user a job's command runs as. A non-root worker only runs commands as itself; a root worker needs a
/// list of allowed users.
/// </summary>
internal static class RunAsUserResolver
{
    // A shell script that runs "$@" as user $0 with that user's groups and PAM login limits, as cron does. runuser is
    // used only to read the limits, because it kills its child 2 s after a stop signal. The user may write to the job's
    // result file but not replace it, because a symlink could trick root into reading another file.
    private const string Script = """
        limits=$(runuser -u "$0" -- prlimit --raw --noheadings --output RESOURCE,SOFT,HARD |
          tr A-Z a-z | sed 's/^/--/; s/ /=/; s/ /:/')
        install -m 600 -o "$0" /dev/null "$SCHED_RESULT_FILE" && chmod 711 "${SCHED_RESULT_FILE%/*}"
        chown -f "$0" "$SCHED_STATE_FILE" "$SCHED_STATE_SOCKET"
        exec prlimit $limits setpriv --reuid "$0" --regid "$(id -g "$0")" --init-groups "$@"
        """;

    private static readonly string[] Programs = ["setpriv", "prlimit", "runuser"];

    /// <summary>Checks the value of <c>--users</c>. The result is null for a worker that is not root.</summary>
    public static string[]? Read(string? users, bool isRoot)
    {
        if (!isRoot)
        {
            return users is null ? null : throw new UsageException(
                "--users requires a worker that runs as root. Remove the option to run jobs as the worker's own user.");
        }

        string[] names = users?.Split(',') ?? throw new UsageException(
            "This worker is root, so jobs could run any command as root. List the allowed users, such as --users "
            + "deploy,www. Or start the worker as another user: sudo -u deploy, docker run --user, or runAsUser in "
            + "Kubernetes.");
        if (names.Select(HostSystem.Current.WhyCannotRunAs).OfType<string>().FirstOrDefault() is { } whyNot)
        {
            throw new UsageException($"--users: {whyNot}");
        }

        var path = Environment.GetEnvironmentVariable("PATH");
        var missing = Array.Find(Programs, program => HostSystem.Current.WhyCannotStart(program, path) is not null);
        return missing is null || Array.TrueForAll(names, IsOwn)
            ? names
            : throw new UsageException(
                $"--users: '{missing}' is not on the PATH. It is required to run commands as other users. Install "
                + "util-linux.");
    }

    /// <summary>Why the worker must not run a job's command; null if it may.</summary>
    /// <param name="user">The user specified by the job; empty if none.</param>
    /// <param name="users">
    /// The users that a root worker may run commands as, from <see cref="Read"/>; null for a non-root worker.
    /// </param>
    public static string? WhyNot(string user, IReadOnlyList<string>? users) => users switch
    {
        null when IsOwn(user) => null,
        null => $"The job runs as user '{user}', but this worker runs as a different user. Start a worker as '{user}'.",
        _ when user.Length == 0 => "The job does not specify a user, and this worker is root. Set 'user' "
            + "in the job, or start a worker that is not root.",
        _ when !users.Contains(user) => $"The job runs as user '{user}', and this worker has only --users "
            + $"{string.Join(',', users)}. Add the user there, or start a worker as '{user}'.",
        _ => null,
    };

    /// <summary>True if the worker runs as this user, or the job specifies no user.</summary>
    public static bool IsOwn(string user) => user.Length == 0 || user == Environment.UserName;

    /// <summary>Wraps a command so that a root worker runs it as another user.</summary>
    public static string[] Switch(string user, IEnumerable<string> command) =>
        ["/bin/sh", "-c", Script, user, .. command];
}

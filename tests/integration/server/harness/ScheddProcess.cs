using Sched.Tests.Nodes;

namespace Sched.Tests.Integration.Server;

/// <summary>Starts the real schedd binary with test settings.</summary>
internal static class ScheddProcess
{
    /// <param name="environment">Additional environment variables.</param>
    /// <param name="arguments">The program's arguments.</param>
    /// <param name="cgroup">The directory of a cgroup to start the process in; null to inherit it.</param>
    public static RunningProgram Start(
        IReadOnlyDictionary<string, string> environment, IEnumerable<string> arguments, string? cgroup = null) => new(
            cgroup is null ? Checkout.Schedd : "/bin/sh",
            cgroup is null
                ? arguments
                : ["-c", "echo $$ > \"$0/cgroup.procs\" && exec \"$@\"", cgroup, Checkout.Schedd, .. arguments],
            environment:
            [
                // Tests run without authentication, unless they set this variable to an empty value.
                ("SCHED_NO_AUTH", "true"),
                .. environment.Select(static variable => (variable.Key, (string?)variable.Value)),
            ]);

    public static async Task<(int Code, string Text)> RunAsync(params IEnumerable<string> arguments)
    {
        using var process = Start(new Dictionary<string, string>(), arguments);
        var end = await process.EndAsync();
        return (end.ExitCode, end.Text);
    }
}

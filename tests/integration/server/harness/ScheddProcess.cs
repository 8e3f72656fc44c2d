using Sched.Tests.Nodes;

namespace Sched.Tests.Integration.Server;

/// <summary>Runs schedd outside a cluster: its commands, and nodes whose exact arguments matter.</summary>
internal static class ScheddProcess
{
    /// <summary>Tests run without authentication, unless they set this variable to an empty value.</summary>
    public const string NoAuth = "SCHED_NO_AUTH";

    /// <param name="environment">Additional environment variables.</param>
    /// <param name="arguments">The program's arguments.</param>
    public static RunningProgram Start(
        IReadOnlyDictionary<string, string> environment, IEnumerable<string> arguments) => new(
            Checkout.Schedd,
            arguments,
            environment:
            [(NoAuth, "true"), .. environment.Select(static variable => (variable.Key, (string?)variable.Value))]);

    public static async Task<(int Code, string Text)> RunAsync(params IEnumerable<string> arguments)
    {
        using var process = Start(new Dictionary<string, string>(), arguments);
        var end = await process.EndAsync();
        return (end.ExitCode, end.Text);
    }
}

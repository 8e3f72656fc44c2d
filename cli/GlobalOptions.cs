using System.CommandLine;
using Sched.Wire.Api;

namespace Sched.Cli;

/// <summary>The options that every command has.</summary>
internal sealed class GlobalOptions
{
    public const string DefaultEndpoint = "http://127.0.0.1:7070";

    public GlobalOptions()
    {
        Output.Aliases.Add("-o");
        Output.Recursive = true;
    }

    public Option<string[]> Endpoint { get; } = new("--endpoint", "-e")
    {
        Description = "URLs of the nodes, separated by commas. Can be repeated. "
            + $"Default: SCHED_ENDPOINTS, then the stored login, then the local node (as root, or "
            + $"in the node's container), then {DefaultEndpoint}.",
        HelpName = "http://HOST:PORT",
        Recursive = true,
        Arity = ArgumentArity.OneOrMore,
    };

    public Option<string?> Socket { get; } = new("--socket")
    {
        Description = "Connect through the admin socket in a node's data directory. No API token is required.",
        HelpName = "PATH",
        Recursive = true,
    };

    public Option<string> Namespace { get; } = new("--namespace", "-n")
    {
        Description =
            "Namespace of the jobs, schedules and queues. Default: SCHED_NAMESPACE, then the stored login's "
            + "namespace, then the API token's only namespace, then 'default'.",
        HelpName = "NAME",
        Recursive = true,
        DefaultValueFactory = static _ => "default",
    };

    public Option<OutputFormat> Output { get; } = CheckedOption.Choice(
        "--output",
        "table|json",
        "Output as tables, or as JSON with one object per line. Default: table.",
        ("table", OutputFormat.Table),
        ("json", OutputFormat.Json));

    /// <summary>The options that select the cluster and namespace.</summary>
    public Option[] Cluster => [Endpoint, Namespace];

    /// <summary>Splits arguments that may each be a list, like SCHED_ENDPOINTS.</summary>
    public static string[] SplitEndpoints(string[] lists) =>
        lists.SelectMany(ClientVariables.SplitEndpoints).ToArray() is { Length: > 0 } endpoints
            ? endpoints
            : throw new UsageException($"'{lists[0]}' has no URL. Use one such as {DefaultEndpoint}.");

    public void AddTo(Command root) => root.AddOptions(Endpoint, Socket, Namespace, Output);

    /// <summary>
    /// Returns the endpoints given on the command line or in SCHED_ENDPOINTS, or null if there are none.
    /// </summary>
    public string[]? EndpointsOf(ParseResult parsed, CliEnvironment environment)
    {
        if (parsed.GetValue(Socket) is { } socket)
        {
            return [NodeSocket.Of(socket)];
        }

        if (parsed.GetValue(Endpoint) is { Length: > 0 } named)
        {
            return SplitEndpoints(named);
        }

        return new ClientVariables(environment.Variable).Endpoints?.ToArray();
    }

    /// <summary>
    /// Returns the namespace given on the command line or in SCHED_NAMESPACE, or null if there is none.
    /// </summary>
    public string? NamespaceOf(ParseResult parsed, CliEnvironment environment) =>
        parsed.GetResult(Namespace) is { Implicit: false }
            ? parsed.GetValue(Namespace)
            : new ClientVariables(environment.Variable).Namespace;
}

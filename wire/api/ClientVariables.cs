namespace Sched.Wire.Api;

/// <summary>
/// The environment variables that configure the .NET clients and <c>schedctl</c>. An empty variable is null.
/// docs/reference/clients.md states their precedence, and <see cref="NodeTrust"/> reads the CA file.
/// </summary>
/// <param name="variable">Reads an environment variable.</param>
public sealed class ClientVariables(Func<string, string?> variable)
{
    /// <summary>The variables of this process.</summary>
    public static ClientVariables OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    public IReadOnlyList<string>? Endpoints =>
        SplitEndpoints(Read("SCHED_ENDPOINTS") ?? "") is { Length: > 0 } endpoints ? endpoints : null;

    public string? Namespace => Read("SCHED_NAMESPACE");

    public string? Token => Read("SCHED_TOKEN");

    public string? TokenFile => Read("SCHED_TOKEN_FILE");

    /// <summary>Splits a comma-separated list of endpoints.</summary>
    public static string[] SplitEndpoints(string list) =>
        list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private string? Read(string name) => variable(name) is { Length: > 0 } value ? value : null;
}

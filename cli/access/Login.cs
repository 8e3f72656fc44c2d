using System.Text.Json;
using System.Text.Json.Serialization;
using Sched.Wire.Api;

namespace Sched.Cli.Access;

/// <summary>
/// The endpoints, API token and namespace stored by <c>schedctl login</c>. There is at most one login per cluster.
/// </summary>
internal sealed record Login(string[] Endpoints, string? Token, string Namespace)
{
    /// <summary>
    /// Returns the login for these endpoints, or the latest login if they are null. Returns null if there is none.
    /// </summary>
    /// <exception cref="UsageException">The file is corrupt.</exception>
    public static Login? Find(CliEnvironment environment, string[]? endpoints) =>
        Read(environment).Find(login => endpoints is null || endpoints.All(login.Endpoints.Contains));

    /// <summary>Returns all logins, newest first.</summary>
    private static List<Login> Read(CliEnvironment environment)
    {
        if (PathOf(environment) is not { } path || !File.Exists(path))
        {
            return [];
        }

        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(path), LoginContext.Default.ListLogin) ?? [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new UsageException($"'{path}' cannot be read. Log in again: schedctl login URL.", e);
        }
    }

    /// <summary>Saves the login to a file that only the current user can read. Returns the file's path.</summary>
    public string Write(CliEnvironment environment)
    {
        var path = PathOf(environment)
            ?? throw new UsageException(
                "There is no home directory to store the login in. Use SCHED_TOKEN_FILE instead.");
        List<Login> all = [this, .. Read(environment).Where(login => !login.Endpoints.Intersect(Endpoints).Any())];
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.Delete(path);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(path, options);
        JsonSerializer.Serialize(file, all, LoginContext.Default.ListLogin);
        return path;
    }

    /// <summary>Deletes all logins and their CAs. Returns false if there were no logins.</summary>
    public static bool Delete(CliEnvironment environment)
    {
        LoginAuthorities.Find(environment.Variable)?.Delete();
        var path = PathOf(environment);
        var isThere = File.Exists(path);
        if (isThere)
        {
            File.Delete(path!);
        }

        return isThere;
    }

    private static string? PathOf(CliEnvironment environment) =>
        UserConfigDirectory.Find(environment.Variable) is { } directory ? Path.Combine(directory, "login.json") : null;
}

/// <summary>Source-generated JSON serialization.</summary>
[JsonSerializable(typeof(List<Login>))]
internal sealed partial class LoginContext : JsonSerializerContext;

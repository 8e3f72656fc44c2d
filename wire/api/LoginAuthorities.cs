namespace Sched.Wire.Api;

/// <summary>
/// The user's file of the CAs that <c>schedctl login</c> has stored. Each entry is a line <c># HOST:PORT</c> followed
/// by certificates, which apply only to that endpoint. One cluster's CA therefore cannot vouch for another cluster.
/// </summary>
public sealed class LoginAuthorities(string path)
{
    private const string Mark = "# ";

    /// <summary>Returns null if the user has no home directory.</summary>
    /// <param name="variable">Reads an environment variable.</param>
    public static LoginAuthorities? Find(Func<string, string?> variable) =>
        UserConfigDirectory.Find(variable) is { } directory ? new(Path.Combine(directory, "ca.pem")) : null;

    /// <summary>Returns the certificates of these endpoints in PEM format; empty if they have none.</summary>
    public string Read(IEnumerable<string> endpoints) =>
        string.Concat(Entries().Where(entry => IsFor(entry, endpoints)));

    /// <summary>Replaces the certificates of these endpoints.</summary>
    public void Write(IReadOnlyList<string> endpoints, string pem)
    {
        string[] entries =
        [
            .. Entries().Where(entry => !IsFor(entry, endpoints)),
            .. HeadsOf(endpoints).Select(head => $"{head}{pem}\n"),
        ];
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, string.Concat(entries.Select(static entry => Mark + entry)));
    }

    public void Delete()
    {
        if (File.Exists(path))
        {
            File.Delete(path);
        }
    }

    private IEnumerable<string> Entries() => File.Exists(path) ? File.ReadAllText(path).Split(Mark).Skip(1) : [];

    private static bool IsFor(string entry, IEnumerable<string> endpoints) =>
        HeadsOf(endpoints).Any(head => entry.StartsWith(head, StringComparison.Ordinal));

    private static IEnumerable<string> HeadsOf(IEnumerable<string> endpoints) =>
        from endpoint in endpoints
        let url = Uri.TryCreate(endpoint, UriKind.Absolute, out var parsed) ? parsed : null
        where url?.Scheme == Uri.UriSchemeHttps
        select $"{url.Host}:{url.Port}\n";
}

using System.Text.RegularExpressions;
using Npgsql;

namespace Sched.Cli.Outbox;

/// <summary>
/// Reads a PostgreSQL URL, as Python and Node.js applications have it, or an Npgsql connection string. No error repeats
/// the text, because it can contain a password.
/// </summary>
internal static partial class DatabaseUrl
{
    private const string Example = "postgresql://USER:PASSWORD@HOST:5432/DATABASE";

    // libpq's parameters, and Prisma's "schema", with Npgsql's keywords.
    private static readonly Dictionary<string, string> Keywords = new(StringComparer.Ordinal)
    {
        ["application_name"] = "Application Name",
        ["channel_binding"] = "Channel Binding",
        ["connect_timeout"] = "Timeout",
        ["dbname"] = "Database",
        ["host"] = "Host",
        ["options"] = "Options",
        ["passfile"] = "Passfile",
        ["password"] = "Password",
        ["port"] = "Port",
        ["schema"] = "Search Path",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["sslmode"] = "SSL Mode",
        ["sslrootcert"] = "Root Certificate",
        ["user"] = "Username",
    };

    /// <exception cref="UsageException">The text is not valid.</exception>
    public static NpgsqlConnectionStringBuilder Parse(string text)
    {
        var settings = Url().Match(text) is { Success: true } url ? FromUrl(url) : FromConnectionString(text);
        return settings.Host is { Length: > 0 } host && !host.Contains(',', StringComparison.Ordinal)
            ? settings
            : throw new UsageException(
                $"The database needs exactly one host, as in {Example}. For a socket, append ?host=DIRECTORY.");
    }

    private static NpgsqlConnectionStringBuilder FromConnectionString(string text)
    {
        try
        {
            return new NpgsqlConnectionStringBuilder(text);
        }
        catch (ArgumentException)
        {
            throw new UsageException(
                $"The database is neither a URL such as {Example} nor an Npgsql connection string. In a URL, "
                + "percent-encode the special characters of the password.");
        }
    }

    private static NpgsqlConnectionStringBuilder FromUrl(Match url)
    {
        var settings = new NpgsqlConnectionStringBuilder();
        foreach (var name in (string[])["user", "password", "host", "port", "dbname"])
        {
            if (url.Groups[name].Value is { Length: > 0 } value)
            {
                Set(settings, name, value);
            }
        }

        foreach (var parameter in url.Groups["query"].Value.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = parameter.Split('=', 2);
            Set(settings, parts[0], parts.ElementAtOrDefault(1) ?? "");
        }

        return settings;
    }

    private static void Set(NpgsqlConnectionStringBuilder settings, string name, string encoded)
    {
        var keyword = Keywords.GetValueOrDefault(name) ?? throw new UsageException(
            $"The database's URL has an unknown parameter. Use only these: {string.Join(", ", Keywords.Keys)}.");
        var value = Uri.UnescapeDataString(encoded);
        try
        {
            settings[keyword] = name == "sslmode" ? value.Replace("-", "", StringComparison.Ordinal) : value;
        }
        catch (ArgumentException)
        {
            throw new UsageException($"The database's URL has an invalid '{name}'. Use the form {Example}.");
        }
    }

    // SQLAlchemy appends its driver to the scheme.
    [GeneratedRegex(@"^postgres(ql)?(\+\w+)?://((?<user>[^:/?]*)(:(?<password>[^/?]*))?@)?"
        + @"(\[(?<host>[^\]]*)\]|(?<host>[^:/?@]*))(:(?<port>\d*))?(/(?<dbname>[^?]*))?(\?(?<query>.*))?$")]
    private static partial Regex Url();
}

using System.Collections;
using System.Text;
using System.Text.Json;

namespace Sched.Server.Settings;

/// <summary>
/// Reads settings as text from the configuration file, the environment and the command line. The command line overrides
/// the environment, and the environment overrides the file. Values are lists, because --member can be given several
/// times.
/// </summary>
internal sealed class RawSettings
{
    private const string NotText = "is not UTF-8 text. Save it as UTF-8.";

    // Replacing an invalid byte could silently name another directory.
    private static readonly UTF8Encoding StrictUtf8 =
        new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    private readonly Dictionary<string, string[]> _valuesByName = new(StringComparer.Ordinal);
    private readonly IReadOnlyDictionary<string, string[]> _commandLineOptions;
    private readonly IDictionary _environment;

    private RawSettings(IReadOnlyDictionary<string, string[]> flags, IList<string> errors, IDictionary environment) =>
        (_commandLineOptions, Errors, _environment) = (flags, errors, environment);

    /// <summary>The JSON that a configuration file may use.</summary>
    public static JsonDocumentOptions JsonOptions { get; } =
        new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    public IList<string> Errors { get; }

    /// <summary>Whether the configuration file could not be parsed, so that its settings are unknown.</summary>
    public bool IsFileUnreadable { get; private set; }

    public bool IsDev { get; private set; }

    /// <summary>With --dev, the value of --api or of <see cref="DevSettings.ApiVariable"/>, or null.</summary>
    public string? DevApiAddress { get; private set; }

    /// <summary>The value of --data-dir with --dev; null if not given.</summary>
    public string? DevDataDirectory { get; private set; }

    /// <summary>Whether this process exits with its parent process.</summary>
    public bool ExitsWithParent => GetValue(SettingKeys.ExitOnStdinClose) == "true";

    /// <param name="flags">The options on the command line, by name without dashes.</param>
    /// <param name="errors">The usage errors on the command line. Errors in the settings are added to them.</param>
    /// <param name="environment">The environment variables.</param>
    public static RawSettings Read(
        IReadOnlyDictionary<string, string[]> flags, IList<string> errors, IDictionary environment)
    {
        var raw = new RawSettings(flags, errors, environment);
        if (flags.GetValueOrDefault(SettingKeys.Dev) is ["true"])
        {
            raw.ReadDevOptions(flags);
        }

        if (flags.GetValueOrDefault(SettingKeys.ConfigFile) is [.., var file])
        {
            raw.ReadConfigFile(file);
        }

        raw.ReadEnvironment(environment);
        if (!raw.IsDev)
        {
            raw.RejectMisspelledVariables(environment);
        }

        foreach (var (name, values) in flags)
        {
            raw._valuesByName[name] = values;
        }

        return raw;
    }

    /// <summary>Reads the configuration file again. The same flags and environment variables override it.</summary>
    public RawSettings Reread() => Read(_commandLineOptions, [], _environment);

    public string? GetValue(string name) => _valuesByName.TryGetValue(name, out var values) ? values[^1] : null;

    public IReadOnlyList<string> GetValues(string name) => _valuesByName.GetValueOrDefault(name) ?? [];

    public bool IsSwitchOn(string name)
    {
        switch (GetValue(name)?.ToLowerInvariant())
        {
            case null or "false":
                return false;
            case "true":
                return true;
            default:
                Errors.Add($"{name}: '{GetValue(name)}' must be true or false.");
                return false;
        }
    }

    private void ReadDevOptions(IReadOnlyDictionary<string, string[]> flags)
    {
        string[] others =
            [.. flags.Keys.Except(
                [SettingKeys.Dev, SettingKeys.ExitOnStdinClose, SettingKeys.ApiListener, SettingKeys.DataDir])];
        if (others.Length > 0)
        {
            Errors.Add($"With --dev only --api and --data-dir can be set. Remove --{string.Join(", --", others)}.");
        }

        IsDev = true;
        DevApiAddress = flags.GetValueOrDefault(SettingKeys.ApiListener)?[^1]
            ?? (_environment[DevSettings.ApiVariable] is string { Length: > 0 } address ? address : null);
        DevDataDirectory = flags.GetValueOrDefault(SettingKeys.DataDir)?[^1];
    }

    private void ReadEnvironment(IDictionary environment)
    {
        foreach (var key in SettingKeys.All)
        {
            if (environment[key.EnvironmentVariable] is string { Length: > 0 } value)
            {
                const StringSplitOptions Clean =
                    StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;
                _valuesByName[key.Name] = key.Name is SettingKeys.Member or SettingKeys.TlsSan
                    ? value.Split(',', Clean)
                    : [value];
            }
        }
    }

    // Clients, jobs and Kubernetes also set SCHED_* variables, so only a name that resembles a setting is an error.
    private void RejectMisspelledVariables(IDictionary environment)
    {
        var unknown = environment.Keys.OfType<string>()
            .Except(SettingKeys.All.Select(static key => key.EnvironmentVariable), StringComparer.Ordinal);
        foreach (var name in unknown.Order(StringComparer.Ordinal))
        {
            if (SettingKeys.All.FirstOrDefault(key => key.ResemblesVariable(name)) is { } meant)
            {
                Errors.Add($"The environment variable {name} is not a known setting. "
                    + $"Did you mean {meant.EnvironmentVariable}?");
            }
        }
    }

    private void ReadConfigFile(string path)
    {
        try
        {
            ReadJson(path, File.ReadAllText(path, StrictUtf8));
        }
        catch (DecoderFallbackException)
        {
            RejectFile(path, NotText);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            RejectFile(path, $"cannot be read: {e.Message}");
        }
    }

    /// <summary>Reads the content of a configuration file.</summary>
    internal void ReadJson(string path, string content)
    {
        try
        {
            using var document = JsonDocument.Parse(content, JsonOptions);
            foreach (var property in document.RootElement.EnumerateObject())
            {
                ReadProperty(path, property);
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            RejectFile(path, content.Contains('\0', StringComparison.Ordinal)
                ? NotText
                : $"is not a JSON object: {e.Message}");
        }
    }

    private void RejectFile(string path, string problem)
    {
        Errors.Add($"--config: '{path}' {problem}");
        IsFileUnreadable = true;
    }

    private void ReadProperty(string path, JsonProperty property)
    {
        if (!SettingKeys.All.Any(key => key.Name == property.Name))
        {
            Errors.Add($"'{path}': '{property.Name}' is not a known setting. See schedd --help.");
            return;
        }

        string[] values = property.Value.ValueKind switch
        {
            JsonValueKind.Array => [.. property.Value.EnumerateArray().Select(JsonValueToString)],
            JsonValueKind.Null => [],
            _ => [JsonValueToString(property.Value)],
        };
        if (values.Length > 0)
        {
            _valuesByName[property.Name] = values;
        }
    }

    private static string JsonValueToString(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString()!,
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        _ => value.GetRawText(),
    };
}

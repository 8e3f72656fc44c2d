using Sched.Server.Platform;

namespace Sched.Server.Settings;

/// <summary>Validates the settings that let clients in without a login on a node.</summary>
internal sealed class AccessSettingsValidator(RawSettings raw)
{
    public IReadOnlyList<string> ReadCertificateNames()
    {
        var names = raw.GetValues(SettingKeys.TlsSan);
        foreach (var name in names.Where(static name => !IsValidHost(name)))
        {
            raw.Errors.Add($"--{SettingKeys.TlsSan}: '{name}' is not a host name or an IP address. Omit the scheme and "
                + "the port.");
        }

        if (names.Count > 0 && raw.GetValue(SettingKeys.TlsCert) is not null)
        {
            raw.Errors.Add($"--{SettingKeys.TlsSan} cannot add names to the certificate in --{SettingKeys.TlsCert}. "
                + "Use only one of them.");
        }

        return names;
    }

    /// <summary>Returns null if there is no token to install.</summary>
    public byte[]? ReadBootstrapTokenHash()
    {
        const string Key = SettingKeys.BootstrapTokenFile;
        if (raw.GetValue(Key) is not { Length: > 0 } path)
        {
            return null;
        }

        // Never print the value: it may be the token instead of a file name.
        if (ApiTokenSecret.ParseAndHash($"Bearer {path}", out _) is null || raw.IsSwitchOn(SettingKeys.NoAuth))
        {
            raw.Errors.Add(raw.IsSwitchOn(SettingKeys.NoAuth)
                ? $"--{Key} has no effect with --{SettingKeys.NoAuth}. Use only one of them."
                : $"--{Key} {PrivateFile.FileNameRequiredMessage}");
            return null;
        }

        try
        {
            if (ApiTokenSecret.ParseAndHash($"Bearer {PrivateFile.Read(Key, path)}", out var hash) is null)
            {
                return hash;
            }

            raw.Errors.Add($"--{Key}: '{path}' does not contain an API token. Generate one: schedctl token generate");
        }
        catch (InvalidDataException e)
        {
            raw.Errors.Add(e.Message);
        }

        return null;
    }

    private static bool IsValidHost(string name) =>
        Uri.CheckHostName(name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name)
            != UriHostNameType.Unknown;
}

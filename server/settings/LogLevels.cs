namespace Sched.Server.Settings;

/// <summary>Parses the log level, at startup and when the configuration file changes.</summary>
internal static class LogLevels
{
    /// <summary>Returns the configured level. If it is invalid, adds to <see cref="RawSettings.Errors"/>.</summary>
    public static LogLevel FromSettings(RawSettings raw)
    {
        var text = raw.GetValue(SettingKeys.LogLevel) ?? SettingKeys.Find(SettingKeys.LogLevel).Default!;
        switch (text.ToLowerInvariant())
        {
            case "debug":
                return LogLevel.Debug;
            case "information":
                return LogLevel.Information;
            case "warning":
                return LogLevel.Warning;
            case "error":
                return LogLevel.Error;
            default:
                raw.Errors.Add(
                    $"--{SettingKeys.LogLevel}: '{text}' is not one of debug, information, warning, error.");
                return LogLevel.Information;
        }
    }
}

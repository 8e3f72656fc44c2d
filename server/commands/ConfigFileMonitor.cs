using Sched.Server.Platform;
using Sched.Server.Settings;

namespace Sched.Server.Commands;

/// <summary>
/// Applies the log level when it changes in the configuration file, and warns about changes that need a restart. It
/// polls like the monitors of the key files, because nothing can send a signal in a container without a shell.
/// </summary>
/// <param name="startupSettings">The settings with which the node was started.</param>
/// <param name="setLevel">Changes the level of the process's log.</param>
internal sealed partial class ConfigFileMonitor(RawSettings startupSettings, Action<LogLevel> setLevel, ILogger logger)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private LogLevel _currentLogLevel = LogLevels.FromSettings(startupSettings);

    // What has been logged, so that each warning appears once.
    private string _lastLoggedErrors = "";
    private string _lastLoggedRestartSettings = "";

    // Shutdown does not wait for a read from a hung disk.
    public PeriodicTask CreatePeriodicTask() =>
        new(PollInterval, token => Task.Run(CheckForChanges, token).WaitAsync(token), logger);

    public void CheckForChanges()
    {
        var raw = startupSettings.Reread();
        var level = LogLevels.FromSettings(raw);
        if (TryUpdateLastLoggedText(ref _lastLoggedErrors, string.Join(' ', raw.Errors)))
        {
            Log.ConfigInvalid(logger, _lastLoggedErrors);
        }

        if (raw.Errors.Count > 0)
        {
            return;
        }

        if (level != _currentLogLevel)
        {
            setLevel(_currentLogLevel = level);
            var text = level.ToString();
            Log.LevelChanged(logger, text);
        }

        var changed = SettingKeys.All.Select(static key => key.Name)
            .Where(name => name != SettingKeys.LogLevel
                && !raw.GetValues(name).SequenceEqual(startupSettings.GetValues(name)));
        if (TryUpdateLastLoggedText(ref _lastLoggedRestartSettings, string.Join(", ", changed)))
        {
            Log.RestartNeeded(logger, _lastLoggedRestartSettings);
        }
    }

    private static bool TryUpdateLastLoggedText(ref string logged, string text)
    {
        var isNew = text.Length > 0 && text != logged;
        logged = text;
        return isNew;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "The log level is now {Name}.")]
        public static partial void LevelChanged(ILogger logger, string name);

        [LoggerMessage(2, LogLevel.Warning,
            "These settings have changed in the configuration file, and take effect after a restart: {Names}.")]
        public static partial void RestartNeeded(ILogger logger, string names);

        [LoggerMessage(3, LogLevel.Error,
            "The configuration file is invalid. This node keeps its settings, but would not start again. {Errors}")]
        public static partial void ConfigInvalid(ILogger logger, string errors);
    }
}

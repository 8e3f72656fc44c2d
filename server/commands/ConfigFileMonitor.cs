using Sched.Server.Platform;
using Sched.Server.Settings;

namespace Sched.Server.Commands;

/// <summary>
/// Applies the log level when it changes in the configuration file, and warns about changes that need a restart. It
/// polls like the monitors of the key files, because nothing can send a signal in a container without a shell.
/// </summary>
/// <param name="started">The settings with which the node was started.</param>
/// <param name="setLevel">Changes the level of the process's log.</param>
internal sealed partial class ConfigFileMonitor(RawSettings started, Action<LogLevel> setLevel, ILogger logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private LogLevel _level = LogLevels.Read(started);

    // What has been logged, so that each warning appears once.
    private string _errors = "";
    private string _pending = "";

    // Shutdown does not wait for a read from a hung disk.
    public PeriodicTask NewLoop() => new(Interval, token => Task.Run(Check, token).WaitAsync(token), logger);

    public void Check()
    {
        var raw = started.Reread();
        var level = LogLevels.Read(raw);
        if (IsNew(ref _errors, string.Join(' ', raw.Errors)))
        {
            Log.ConfigInvalid(logger, _errors);
        }

        if (raw.Errors.Count > 0)
        {
            return;
        }

        if (level != _level)
        {
            setLevel(_level = level);
            var text = level.ToString();
            Log.LevelChanged(logger, text);
        }

        var changed = SettingKeys.All.Select(static key => key.Name)
            .Where(name => name != SettingKeys.LogLevel && !raw.GetAll(name).SequenceEqual(started.GetAll(name)));
        if (IsNew(ref _pending, string.Join(", ", changed)))
        {
            Log.RestartNeeded(logger, _pending);
        }
    }

    private static bool IsNew(ref string logged, string text)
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

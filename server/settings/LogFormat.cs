namespace Sched.Server.Settings;

/// <summary>The format of the log on standard output.</summary>
internal enum LogFormat
{
    /// <summary>One line per message, with a UTC timestamp or, in the systemd journal, with a priority.</summary>
    Text,

    /// <summary>One JSON object per line.</summary>
    Json,
}

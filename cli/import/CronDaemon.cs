namespace Sched.Cli.Import;

/// <summary>The cron that runs a crontab. It decides what CRON_TZ means.</summary>
internal enum CronDaemon
{
    Unknown,

    /// <summary>Runs an entry in the zone of CRON_TZ.</summary>
    Cronie,

    /// <summary>Runs every entry in the host's zone. See "Limitations" in Debian's crontab(5).</summary>
    Debian,
}

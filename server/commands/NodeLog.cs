using Microsoft.Extensions.Logging.Console;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Telemetry;

namespace Sched.Server.Commands;

/// <summary>The log of a node's process, on standard output and optionally exported by OTLP.</summary>
internal sealed partial class NodeLog : IDisposable
{
    private const string TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    // An unreachable collector must not keep a failed node running.
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromMilliseconds(1_500);

    private readonly LogFormat _format;
    private readonly ILogger _logger;
    private volatile LogLevel _minLevel;

    public NodeLog(NodeSettings settings)
    {
        _format = settings.LogFormat;
        _minLevel = settings.LogLevel;
        Loggers = LoggerFactory.Create(logging =>
        {
            AddFilters(logging);
            AddConsole(logging, settings.LogFormat);
            if (OtlpSettings.IsSignalEnabled("LOGS"))
            {
                OtlpExport.AddLogExport(logging, settings);
            }
        });
        _logger = Loggers.CreateLogger<NodeLog>();
    }

    public ILoggerFactory Loggers { get; }

    /// <summary>Changes the level of all loggers, including those that exist already.</summary>
    public void SetLevel(LogLevel level) => _minLevel = level;

    /// <summary>Flushes the log, so that it ends with the reason why the process exits.</summary>
    public void LogExitAndFlush(string reason)
    {
        Log.Exiting(_logger, reason);
        var flush = new Thread(Loggers.Dispose) { IsBackground = true };
        flush.Start();
        flush.Join(FlushTimeout);
        if (_format == LogFormat.Text)
        {
            Console.Error.WriteLine(ServiceManager.AddJournalErrorPriority($"schedd: {reason}"));
        }
    }

    public void Dispose() => Loggers.Dispose();

    private void AddFilters(ILoggingBuilder logging) => logging
        .AddFilter(level => level >= _minLevel)

        // A change of the level is confirmed at every level.
        .AddFilter(typeof(ConfigFileMonitor).FullName, LogLevel.Information)
        .AddFilter("Microsoft", LogLevel.Warning)

        // Kestrel logs a warning and a stack trace for each client that disconnects mid-request.
        .AddFilter("Microsoft.AspNetCore.Server.Kestrel", LogLevel.Error)

        // While this category is enabled, the web server creates an activity and a log scope for every request.
        .AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None)

        // The host would log stack traces for exceptions that this program already reports.
        .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)

        // gRPC logs a stack trace for each malformed message, so any client could fill the disk.
        .AddFilter("Grpc", LogLevel.Critical)

        // The storage library logs thirty lines each time it opens a store.
        .AddFilter(Node.StoreLogCategory, CreateLibraryFilter(LogLevel.Warning))

        // The Raft library logs a stack trace for each unreachable member several times a second. PeerExchange already
        // reports unreachable members.
        .AddFilter("DotNext", CreateLibraryFilter(LogLevel.Error))

        // While a checkpoint is being downloaded, the Raft transport logs a rejected request several times a second,
        // with a stack trace.
        .AddFilter(Node.RaftTransportLogCategory, CreateLibraryFilter(LogLevel.Critical));

    private Func<LogLevel, bool> CreateLibraryFilter(LogLevel minimum) =>
        level => level >= (_minLevel <= LogLevel.Debug ? LogLevel.Debug : minimum);

    private static void AddConsole(ILoggingBuilder logging, LogFormat format)
    {
        logging.AddConsole(static console => console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite);
        if (format == LogFormat.Json)
        {
            logging.AddJsonConsole(static json =>
            {
                json.UseUtcTimestamp = true;
                json.TimestampFormat = TimestampFormat;
            });
            return;
        }

        // Close writes the last line of a text log to standard error instead.
        logging.AddFilter<ConsoleLoggerProvider>(typeof(NodeLog).FullName, LogLevel.None);
        if (ServiceManager.IsStdoutJournal)
        {
            // The journal adds the timestamp.
            logging.AddSystemdConsole();
            return;
        }

        logging.AddSimpleConsole(static text =>
        {
            text.SingleLine = true;
            text.UseUtcTimestamp = true;
            text.TimestampFormat = $"{TimestampFormat} ";
            text.ColorBehavior = LoggerColorBehavior.Disabled;
        });
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Critical, "{Reason}")]
        public static partial void Exiting(ILogger logger, string reason);
    }
}

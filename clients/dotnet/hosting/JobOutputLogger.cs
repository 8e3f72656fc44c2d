using System.Text;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Copies what a handler logs to its job's output: everything from the application's own categories, and warnings and
/// errors from libraries. Rules in the <c>Logging:Sched</c> configuration section replace this default.
/// </summary>
[ProviderAlias(Alias)]
internal sealed class JobOutputLogger(IHostEnvironment application, IOptionsMonitor<LoggerFilterOptions> filters)
    : ILoggerProvider
{
    private const string Alias = "Sched";

    private readonly AsyncLocal<Attempt?> _attempt = new();

    /// <summary>
    /// Sends log output to this job until the calling async method returns. Call it from the method that runs the
    /// handler.
    /// </summary>
    public void Begin(JobContext job, Type handler) => _attempt.Value = new Attempt(job, handler);

    public ILogger CreateLogger(string categoryName) => new OutputLines(this, categoryName);

    public void Dispose()
    {
    }

    private bool IsEnabled(string category, LogLevel level) => _attempt.Value is { } attempt && level != LogLevel.None
        && (level >= LogLevel.Warning || IsOwn(category, attempt.Handler) || HasRule(category));

    // A category is the application's own if it has no namespace, or the root namespace of the handler or application.
    private bool IsOwn(string category, Type handler) => !category.Contains('.', StringComparison.Ordinal)
        || RootOf(category).SequenceEqual(RootOf(handler.Namespace))
        || RootOf(category).SequenceEqual(RootOf(application.ApplicationName));

    private bool HasRule(string category) => filters.CurrentValue.Rules.Any(rule => rule.ProviderName == Alias
        && category.StartsWith(rule.CategoryName?.Split('*')[0] ?? "", StringComparison.OrdinalIgnoreCase));

    private static ReadOnlySpan<char> RootOf(ReadOnlySpan<char> name) =>
        name.IndexOf('.') is >= 0 and var dot ? name[..dot] : name;

    private sealed record Attempt(JobContext Job, Type Handler);

    private sealed class OutputLines(JobOutputLogger log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => log.IsEnabled(category, logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
            {
                return;
            }

            var line = new StringBuilder(formatter(state, exception));
            if (logLevel >= LogLevel.Warning)
            {
                line.Insert(0, $"{logLevel}: ");
            }

            if (exception is not null)
            {
                line.Append('\n').Append(ErrorText.TrimFrameworkFrames(exception.ToString()));
            }

            log._attempt.Value!.Job.Print(line.ToString());
        }
    }
}

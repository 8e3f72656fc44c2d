using Microsoft.Extensions.Logging;

namespace Sched.Tests.Replica;

/// <summary>Writes errors to standard error, where the test reads them.</summary>
internal sealed class ErrorLog(string category = "") : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => new ErrorLog(categoryName);

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            var line = $"{logLevel}: {category}[{eventId.Id}] {formatter(state, exception)} {exception}";
            Console.Error.WriteLine(line.ReplaceLineEndings(" "));
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public void Dispose()
    {
    }
}

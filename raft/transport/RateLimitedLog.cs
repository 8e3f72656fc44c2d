using Microsoft.Extensions.Logging;

namespace Sched.Raft;

/// <summary>
/// Logs why connections are rejected. A rejected node retries several times a second, so each message is logged at most
/// once a minute. The number of distinct messages per minute is capped too, because an unauthenticated client could
/// trigger any number of them.
/// </summary>
internal sealed partial class RateLimitedLog(ILogger logger, TimeProvider time)
{
    private const int MaxMessagesPerWindow = 30;
    private static readonly TimeSpan WindowDuration = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly HashSet<string> _messagesInWindow = new(StringComparer.Ordinal);
    private long _windowStartedAt = time.GetTimestamp();

    public void Write(string text)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_windowStartedAt) >= WindowDuration)
            {
                _messagesInWindow.Clear();
                _windowStartedAt = time.GetTimestamp();
            }

            if (_messagesInWindow.Count == MaxMessagesPerWindow || !_messagesInWindow.Add(text))
            {
                return;
            }
        }

        Log.Rejected(logger, text);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Text}")]
        public static partial void Rejected(ILogger logger, string text);
    }
}

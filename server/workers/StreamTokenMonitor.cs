using Sched.Server.Auth;

namespace Sched.Server.Workers;

/// <summary>Closes the streams of callers whose API tokens were revoked or have expired.</summary>
internal sealed class StreamTokenMonitor(TokenLookup tokens, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan TokenCheckInterval = TimeSpan.FromSeconds(1);

    // Guards the fields below.
    private readonly Lock _streamsLock = new();
    private readonly HashSet<Stream> _streams = [];
    private ITimer? _tokenCheckTimer;

    /// <param name="principal">The caller.</param>
    /// <param name="close">Closes the stream.</param>
    /// <returns>Dispose this when the stream has ended. Null if the caller needs no token.</returns>
    public IDisposable? RegisterStream(Principal principal, Action close)
    {
        if (principal.Token.Id == 0)
        {
            return null;
        }

        var stream = new Stream(this, principal, close);
        lock (_streamsLock)
        {
            _streams.Add(stream);
            _tokenCheckTimer ??=
                time.CreateTimer(_ => CloseUnauthorizedStreams(), null, TokenCheckInterval, TokenCheckInterval);
        }

        return stream;
    }

    public void Dispose() => _tokenCheckTimer?.Dispose();

    private void CloseUnauthorizedStreams()
    {
        Stream[] open;
        lock (_streamsLock)
        {
            open = [.. _streams];
        }

        foreach (var stream in open.Where(stream => !tokens.IsPrincipalValid(stream.Principal)))
        {
            stream.End();
        }
    }

    private sealed class Stream(StreamTokenMonitor all, Principal principal, Action end) : IDisposable
    {
        public Principal Principal => principal;

        public void End() => end();

        public void Dispose()
        {
            lock (all._streamsLock)
            {
                all._streams.Remove(this);
            }
        }
    }
}

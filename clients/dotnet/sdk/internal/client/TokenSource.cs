using System.Text.RegularExpressions;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.V1;

namespace Sched.Sdk.Internal;

/// <summary>
/// Sends the API token with each request. A token file is reread every few seconds, so that the token can be rotated
/// without a restart. While a rotation leaves the file unreadable or empty, the previous token is used, but only
/// for a minute, so that a file with the wrong permissions is reported.
/// </summary>
internal sealed partial class TokenSource(string? token, string? file, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(1);

    private string? _token = token?.Trim();
    private long? _readAt;
    private long? _missingSince;

    public CallInvoker AddTo(CallInvoker invoker) => string.IsNullOrEmpty(_token) && file is null
        ? invoker
        : invoker.Intercept(headers =>
        {
            // The cluster then reports that the token is missing, rather than malformed.
            if (Check(Read()) is not { Length: > 0 } current)
            {
                return headers;
            }

            // Retries reuse the original headers, so do not modify them.
            var all = new Metadata { { "authorization", $"Bearer {current}" } };
            foreach (var header in headers)
            {
                all.Add(header);
            }

            return all;
        });

    private string? Read()
    {
        if (file is null || (_readAt is { } at && time.GetElapsedTime(at) < Interval))
        {
            return _token;
        }

        try
        {
            var current = File.ReadAllText(file).Trim();
            if (current.Length > 0 || !TryKeepPrevious())
            {
                (_token, _missingSince) = (current, null);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!TryKeepPrevious())
            {
                throw Reject(TokenPattern().IsMatch(file)
                    ? "The token file's name is a token. Pass a token as Token or SCHED_TOKEN instead."
                    : $"The token in '{file}' cannot be read: {e.Message}");
            }
        }

        _readAt = time.GetTimestamp();
        return _token;
    }

    // The HTTP stack would reject such a header with an error that does not name the cause.
    private string? Check(string? text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? text : throw Reject(
        $"The token{(file is null ? "" : $" in '{file}'")} has a line break or a character that is not ASCII. Use only "
        + "the token, and save it as UTF-8.");

    private static RpcException Reject(string message) => new(new Status(StatusCode.Unauthenticated, message));

    [GeneratedRegex($"{IssuedToken.SecretPrefix}[A-Za-z0-9_-]{{40}}")]
    private static partial Regex TokenPattern();

    // The first call since the file last had a token starts the grace period.
    private bool TryKeepPrevious() => _readAt is not null && !string.IsNullOrEmpty(_token)
        && time.GetElapsedTime(_missingSince ??= time.GetTimestamp()) < GracePeriod;
}

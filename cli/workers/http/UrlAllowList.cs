using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;

namespace Sched.Cli.Workers;

/// <summary>
/// The URLs that a worker may request. Jobs choose the URL, so without an allowlist any submitter could reach
/// everything the worker's host can.
/// </summary>
internal sealed class UrlAllowList
{
    private const string Any = "https://*/";

    private readonly List<Uri> _named = [];
    private readonly bool _isAny;

    /// <exception cref="UsageException">A string is not a URL prefix.</exception>
    public UrlAllowList(IEnumerable<string> texts)
    {
        foreach (var text in texts)
        {
            if (text == Any)
            {
                _isAny = true;
            }
            else if (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
                && url is { UserInfo: "", Query: "", Fragment: "" })
            {
                _named.Add(url);
            }
            else
            {
                throw new UsageException(
                    $"--allow: '{SecretText.Redact(text)}' is not a URL prefix. "
                    + $"Try https://shop.internal/, or {Any} for all public "
                    + "URLs.");
            }
        }
    }

    public bool Allows(Uri url) => IsNamed(url) || (_isAny && url.Scheme == Uri.UriSchemeHttps);

    /// <summary>Connects to an explicitly allowed host, which may be in a private network.</summary>
    public static ValueTask<Stream> ConnectNamedAsync(SocketsHttpConnectionContext context, CancellationToken token) =>
        ConnectAsync(context, static _ => true, token);

    /// <summary>Connects to a host that is not explicitly allowed. Rejects private network addresses.</summary>
    public static ValueTask<Stream> ConnectPublicAsync(SocketsHttpConnectionContext context, CancellationToken token) =>
        ConnectAsync(context, static address => !IsPrivate(address), token);

    [SuppressMessage("Reliability", "CA2000", Justification = "The stream owns the socket.")]
    private static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, Func<IPAddress, bool> isAllowed, CancellationToken token)
    {
        var url = context.InitialRequestMessage.RequestUri!;
        var addresses = await Dns.GetHostAddressesAsync(context.DnsEndPoint.Host, token);
        var allowed = Array.FindAll(addresses, address => isAllowed(address));
        if (allowed.Length == 0)
        {
            throw new HttpRequestException(
                $"{url.Host} is in a private network. Allow it explicitly: --allow {HttpJob.SiteOf(url)}");
        }

        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowed, context.DnsEndPoint.Port, token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    // Whether a URL matches an allowed prefix: "/jobs" matches "/jobs/report" but not "/jobs-of-others". Paths with
    // ".." are rejected, because some servers resolve "/jobs/..%2Fadmin" to "/admin".
    public bool IsNamed(Uri url) => !url.AbsolutePath.Contains("..", StringComparison.Ordinal)
        && _named.Exists(named => HttpJob.SiteOf(named) == HttpJob.SiteOf(url)
            && (url.AbsolutePath == named.AbsolutePath
                || url.AbsolutePath.StartsWith(named.AbsolutePath.TrimEnd('/') + '/', StringComparison.Ordinal)));

    private static bool IsPrivate(IPAddress address)
    {
        var bytes = (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes();
        return IPAddress.IsLoopback(address) || (bytes.Length == 4
            ? bytes is [0 or 10 or 127, ..] or [172, >= 16 and < 32, ..] or [192, 168, ..] or [169, 254, ..]
                or [100, >= 64 and < 128, ..] or [>= 224, ..]
            : bytes is [>= 0xFC, ..] or [0, 0x64, 0xFF, 0x9B, ..] || address.Equals(IPAddress.IPv6Any));
    }
}

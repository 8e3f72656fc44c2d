using System.Net.Security;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Sched.Wire.Api;

namespace Sched.Sdk.Internal;

/// <summary>
/// Holds the connections and selects the endpoint. The client stays with an endpoint until it fails, and follows leader
/// hints even to unconfigured addresses.
/// </summary>
internal sealed class Connections : IDisposable
{
    private readonly Dictionary<string, CallInvoker> _invokers = new(StringComparer.Ordinal);
    private readonly List<GrpcChannel> _channels = [];
    private readonly IReadOnlyList<string> _endpoints;
    private readonly Func<string, CallInvoker> _connect;
    private readonly NodeTrust _trust;
    private int _position;
    private string? _hint;
    private string? _failedHint;

    /// <param name="endpoints">The node URLs.</param>
    /// <param name="connect">Opens a connection to an endpoint. Null: a gRPC channel with multicalls.</param>
    /// <param name="token">The caller's API token.</param>
    /// <param name="caFile">The caller's CA file, if any.</param>
    /// <param name="executor">Where all calls are made.</param>
    /// <param name="time">Times the wait of a call for its request.</param>
    public Connections(
        IReadOnlyList<string> endpoints, Func<string, CallInvoker>? connect, TokenSource token, string? caFile,
        SerialExecutor executor, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        if (endpoints.Count == 0)
        {
            throw new ArgumentException(
                "Specify at least one endpoint, such as http://127.0.0.1:7070.", nameof(endpoints));
        }

        _endpoints = [.. endpoints.Select(static endpoint => TryRead(endpoint, "http")
            ?? throw new ArgumentException(
                $"'{SecretText.Redact(endpoint)}' is not a valid endpoint. Use http://HOST:PORT."))];
        _trust = new NodeTrust(caFile, _endpoints, Environment.GetEnvironmentVariable);
        _connect = endpoint => connect is null
            ? Multiplex(token.AddTo(OpenChannel(endpoint)))
            : token.AddTo(connect(endpoint));

        CallInvoker Multiplex(CallInvoker node) => node.Intercept(new Multiplexer(node, executor, time));
    }

    /// <summary>The endpoint for the next attempt.</summary>
    public string Current => _hint ?? _endpoints[_position];

    /// <summary>Whether <see cref="Current"/> is a leader's address that is not among the endpoints.</summary>
    public bool IsFollowingHint => _hint is not null;

    private string Scheme => new Uri(_endpoints[_position]).Scheme;

    public CallInvoker CurrentInvoker
    {
        get
        {
            var endpoint = Current;
            if (!_invokers.TryGetValue(endpoint, out var invoker))
            {
                invoker = _connect(endpoint);
                _invokers.Add(endpoint, invoker);
            }

            return invoker;
        }
    }

    /// <summary>
    /// Returns how many endpoints share the longest <see cref="Backoff"/> after a failure. Unless a node was
    /// unavailable it is one, because all nodes forward to the same leader.
    /// </summary>
    /// <param name="failure">Null if a node ended a stream without an error.</param>
    public int CountAfter(SchedException? failure) =>
        failure is null or { Code: ErrorCode.Unavailable } ? _endpoints.Count : 1;

    /// <summary>
    /// Chooses the next endpoint after a failure at <paramref name="failed"/>, unless another call has done so already.
    /// </summary>
    public void MoveOn(string failed)
    {
        if (!string.Equals(Current, failed, StringComparison.Ordinal))
        {
            return;
        }

        // The hinted leader failed. Go back to the configured endpoint, which may soon learn who the new leader is.
        if (_hint is not null)
        {
            _failedHint = _hint;
            _hint = null;
            return;
        }

        _position = (_position + 1) % _endpoints.Count;
    }

    /// <summary>
    /// Reads the leader's address from the headers of a response that a follower forwarded. The next request goes
    /// directly to the leader, unless that address was unreachable before.
    /// </summary>
    public void Learn(Metadata headers)
    {
        if (headers.GetValue(NodeHeaders.Leader) is { } leader
            && !string.Equals(TryRead(leader, Scheme), _failedHint, StringComparison.Ordinal))
        {
            Follow(leader);
        }
    }

    /// <summary>
    /// Switches to the leader's address. Returns false if it is malformed, is less secure, or is already the
    /// current endpoint.
    /// </summary>
    public bool Follow(string leader)
    {
        // A client connected through the local admin socket does not follow the leader, because it has no API token for
        // other endpoints.
        if (NodeSocket.Is(Current))
        {
            return false;
        }

        // A node must not lead the client to an unencrypted port, or to an admin socket on the client's machine.
        var endpoint = TryRead(leader, Scheme);
        if (endpoint is null || NodeSocket.Is(endpoint)
            || (Scheme == Uri.UriSchemeHttps && new Uri(endpoint).Scheme != Scheme)
            || string.Equals(endpoint, Current, StringComparison.Ordinal))
        {
            return false;
        }

        var position = _endpoints.ToList().IndexOf(endpoint);
        _hint = position < 0 ? endpoint : null;
        _position = position < 0 ? _position : position;
        return true;
    }

    public void Dispose()
    {
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }
    }

    private static string? TryRead(string endpoint, string scheme)
    {
        if (NodeSocket.Is(endpoint))
        {
            return endpoint;
        }

        var full = endpoint.Contains("://", StringComparison.Ordinal) ? endpoint : $"{scheme}://{endpoint}";
        if (!HasHostAndPort(endpoint) || !Uri.TryCreate(full, UriKind.Absolute, out var uri)
            || uri.Scheme is not ("http" or "https"))
        {
            return null;
        }

        // gRPC does not send a URL's password, and errors would show it.
        return (uri.UserInfo.Length == 0 ? full : $"{uri.Scheme}://{uri.Authority}{uri.AbsolutePath}").TrimEnd('/');
    }

    // Uri accepts a number alone, such as 7070, as an IPv4 address. The caller meant a port, so reject it.
    private static bool HasHostAndPort(string endpoint) => endpoint.Contains(':', StringComparison.Ordinal);

    private GrpcChannelOptions OptionsFor(string endpoint) => new()
    {
        // Ping a node after two idle seconds, with a one-second timeout. TCP alone would detect a partition or a hung
        // node much later.
        HttpHandler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,

            // Kestrel occasionally loses the response after one that exceeded the window (dotnet/aspnetcore#53736).
            InitialHttp2StreamWindowSize = 4 << 20,
            ConnectTimeout = TimeSpan.FromSeconds(2),
            SslOptions = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, node, chain, errors) =>
                    NodeTrust.DescribeNameMismatch(node, errors) is { } mismatch
                        ? throw new NameMismatchException(mismatch)
                        : _trust.Trusts(node, chain, errors),
            },
            ConnectCallback = NodeSocket.ConnectorOf(endpoint),
            KeepAlivePingDelay = TimeSpan.FromSeconds(2),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(1),
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            EnableMultipleHttp2Connections = true,
        },
        DisposeHttpClient = true,

        // The default reconnect backoff is up to two minutes, during which a restarted node would receive no requests.
        InitialReconnectBackoff = TimeSpan.FromMilliseconds(100),
        MaxReconnectBackoff = TimeSpan.FromSeconds(1),
        MaxReceiveMessageSize = 16 << 20,
    };

    private CallInvoker OpenChannel(string endpoint)
    {
        var channel = GrpcChannel.ForAddress(NodeSocket.AddressOf(endpoint), OptionsFor(endpoint));
        _channels.Add(channel);
        return channel.CreateCallInvoker();
    }
}

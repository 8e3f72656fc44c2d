using System.Globalization;
using System.Net;
using System.Text;
using Grpc.Core;
using Sched.Raft;

namespace Sched.Server.Requests;

/// <summary>The headers that identify the caller of a request.</summary>
internal static class CallerHeaders
{
    // Added by a node that forwards a request. Trusted only from peer nodes.
    public const string ForwardedCallerHeader = "sched-caller";
    private const string TokenIdHeader = "sched-token";
    private const string NetworkKeyHeader = "sched-network";

    // The header in which the SDK sends the client's self-reported name.
    private const string ClientNameHeader = "sched-client";
    private const int MaxClientNameChars = 100;

    // The client-assigned request number, which stays the same across retries.
    private const string RequestNumberHeader = "sched-call";

    /// <summary>
    /// Formats the caller's display name as <c>token (client, address)</c>, such as <c>ci (anna@laptop, 10.0.0.5)</c>.
    /// The token name and the address are verified, but the client name is self-reported.
    /// </summary>
    public static string FormatDisplayName(ServerCallContext context, Principal principal)
    {
        if (IsForwarded(context))
        {
            return AppendForwardingMember(
                context, Uri.UnescapeDataString(context.RequestHeaders.GetValue(ForwardedCallerHeader)!));
        }

        var address = FormatAddress(context.GetHttpContext().Connection.RemoteIpAddress);
        var client = context.RequestHeaders.GetValue(ClientNameHeader) is { } name && IsSafeClientName(name)
            ? DecodeClientName(name)
            : "";
        return (principal.Name, client) switch
        {
            ("", "") => address,
            ("", _) => $"{client} ({address})",
            (_, "") => $"{principal.Name} ({address})",
            _ => $"{principal.Name} ({client}, {address})",
        };
    }

    /// <summary>
    /// Builds the gRPC headers of a plain HTTP request: its request number, and the name that the client sent or else
    /// its User-Agent.
    /// </summary>
    public static Metadata CreateGrpcHeaders(HttpContext http)
    {
        var name = http.Request.Headers[ClientNameHeader] is [{ } chosen, ..]
            ? chosen
            : http.Request.Headers.UserAgent.ToString().Split(' ')[0];
        Metadata headers = IsSafeClientName(name) ? new Metadata { { ClientNameHeader, name } } : [];
        if (http.Request.Headers[RequestNumberHeader] is [{ } number, ..])
        {
            headers.Add(RequestNumberHeader, number);
        }

        return headers;
    }

    /// <summary>Builds the gRPC headers of a call in a multicall: the client's name and the call's number.</summary>
    public static Metadata CreateGrpcHeaders(ServerCallContext multicall, long number)
    {
        Metadata headers = multicall.RequestHeaders.Get(ClientNameHeader) is { } name ? [name] : [];
        if (number > 0)
        {
            headers.Add(RequestNumberHeader, number.ToString(CultureInfo.InvariantCulture));
        }

        return headers;
    }

    /// <summary>The client-assigned request number; 0 for none.</summary>
    public static long GetRequestNumber(ServerCallContext context) =>
        ParseNumberHeader(context, RequestNumberHeader) ?? 0;

    /// <inheritdoc cref="GetRequestNumber(ServerCallContext)"/>
    public static long GetRequestNumber(HttpRequest http) => ParseNumber(http.Headers[RequestNumberHeader]) ?? 0;

    /// <summary>The API token ID of a forwarded request.</summary>
    public static long? GetForwardedTokenId(ServerCallContext context) => ParseNumberHeader(context, TokenIdHeader);

    /// <summary>The client's network key if the request was forwarded with one; otherwise null.</summary>
    public static string? GetForwardedNetworkKey(ServerCallContext context) =>
        IsForwarded(context) ? context.RequestHeaders.GetValue(NetworkKeyHeader) : null;

    /// <summary>The headers to send when forwarding a request.</summary>
    public static Metadata CreateForwardingHeaders(ServerCallContext context)
    {
        var caller = Caller.FromContext(context);
        return new Metadata
        {
            // Header values must be ASCII.
            { ForwardedCallerHeader, Uri.EscapeDataString(caller.DisplayName) },
            { TokenIdHeader, caller.Principal.Token.Id.ToString(CultureInfo.InvariantCulture) },
            { NetworkKeyHeader, GetNetworkKey(context.GetHttpContext().Connection.RemoteIpAddress) },
            { RequestNumberHeader, caller.RequestNumber.ToString(CultureInfo.InvariantCulture) },
        };
    }

    /// <summary>
    /// Appends the forwarding member, as its certificate names it, to the caller that it has reported. So the audit log
    /// shows which node vouched for the caller.
    /// </summary>
    public static string AppendForwardingMember(ServerCallContext context, string caller) =>
        PeerMember.FromContext(context) is { } member ? $"{caller} (via {member.Name})" : caller;

    /// <summary>The key for per-client limits: the token name, or else the client's address.</summary>
    public static string GetQuotaKey(HttpContext context) =>
        GetQuotaKey(context, context.Features.Get<Caller>()?.Principal);

    /// <inheritdoc cref="GetQuotaKey(HttpContext)"/>
    /// <param name="principal">The caller, for a request that does not have its principal attached yet.</param>
    public static string GetQuotaKey(HttpContext context, Principal? principal) =>
        principal?.Name is { Length: > 0 } name
            ? name
            : context.Features.Get<Caller>()?.ForwardedNetworkKey ?? GetNetworkKey(context.Connection.RemoteIpAddress);

    /// <summary>The key that identifies an address in per-client limits.</summary>
    public static string GetNetworkKey(IPAddress? address) => FormatAddress(ClientNetwork.FromAddress(address));

    /// <summary>Formats an address for display.</summary>
    public static string FormatAddress(IPAddress? address) => address?.ToString() ?? "on this node";

    /// <summary>True if another node forwarded the request.</summary>
    public static bool IsForwarded(ServerCallContext context) =>
        RequestClass.IsFromPeer(context) && context.RequestHeaders.GetValue(ForwardedCallerHeader) is not null;

    private static long? ParseNumberHeader(ServerCallContext context, string header) =>
        ParseNumber(context.RequestHeaders.GetValue(header));

    private static long? ParseNumber(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    // Decodes a client name, in which the SDK percent-encodes non-ASCII characters.
    private static string DecodeClientName(string name)
    {
        var text = Uri.UnescapeDataString(name);
        return text.EnumerateRunes().All(static rune => Rune.IsLetterOrDigit(rune) || IsSafeClientName($"{rune}"))
            ? text
            : name;
    }

    // Whether a client name consists only of printable ASCII. Parentheses are rejected because they would let a client
    // fake the address in its display name.
    private static bool IsSafeClientName(string name) =>
        name.Length is > 0 and <= MaxClientNameChars
        && !name.AsSpan().ContainsAnyExceptInRange('!', '~')
        && !name.AsSpan().ContainsAny('(', ')');
}

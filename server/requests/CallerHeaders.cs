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
    public const string Header = "sched-caller";
    private const string TokenHeader = "sched-token";

    // The header in which the SDK sends the client's self-reported name.
    private const string ClientHeader = "sched-client";
    private const int ClientCharsMax = 100;

    // The client-assigned request number, which stays the same across retries.
    private const string CallHeader = "sched-call";

    /// <summary>
    /// Formats the caller's display name as <c>token (client, address)</c>, such as <c>ci (anna@laptop, 10.0.0.5)</c>.
    /// The token name and the address are verified, but the client name is self-reported.
    /// </summary>
    public static string TextOf(ServerCallContext context, Principal principal)
    {
        if (IsForwarded(context))
        {
            return Via(context, Uri.UnescapeDataString(context.RequestHeaders.GetValue(Header)!));
        }

        var address = NameOf(context.GetHttpContext().Connection.RemoteIpAddress);
        var client = context.RequestHeaders.GetValue(ClientHeader) is { } name && IsPlain(name)
            ? Read(name)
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
    /// Builds the gRPC client-name header for a plain HTTP request, from the name that the client sent or else from its
    /// User-Agent.
    /// </summary>
    public static Metadata HeadersOf(HttpContext http)
    {
        var name = http.Request.Headers[ClientHeader] is [{ } chosen, ..]
            ? chosen
            : http.Request.Headers.UserAgent.ToString().Split(' ')[0];
        return IsPlain(name) ? new Metadata { { ClientHeader, name } } : [];
    }

    /// <summary>The client-assigned request number; 0 for none.</summary>
    public static long CallOf(ServerCallContext context) => NumberOf(context, CallHeader) ?? 0;

    /// <summary>The API token ID of a forwarded request.</summary>
    public static long? TokenOf(ServerCallContext context) => NumberOf(context, TokenHeader);

    /// <summary>The headers to send when forwarding a request.</summary>
    public static Metadata Forward(ServerCallContext context)
    {
        var caller = Caller.Of(context);
        return new Metadata
        {
            // Header values must be ASCII.
            { Header, Uri.EscapeDataString(caller.Text) },
            { TokenHeader, caller.Principal.Token.Id.ToString(CultureInfo.InvariantCulture) },
            { CallHeader, caller.Call.ToString(CultureInfo.InvariantCulture) },
        };
    }

    /// <summary>
    /// Appends the forwarding member, as its certificate names it, to the caller that it has reported. So the audit log
    /// shows which node vouched for the caller.
    /// </summary>
    public static string Via(ServerCallContext context, string caller) =>
        PeerMember.Of(context) is { } member ? $"{caller} (via {member.Name})" : caller;

    /// <summary>The key for per-client limits: the token name, or else the client's address.</summary>
    public static string ClientOf(HttpContext context) => ClientOf(context, context.Features.Get<Caller>()?.Principal);

    /// <inheritdoc cref="ClientOf(HttpContext)"/>
    /// <param name="principal">The caller, for a request that does not have its principal attached yet.</param>
    public static string ClientOf(HttpContext context, Principal? principal) =>
        principal?.Name is { Length: > 0 } name ? name : NetOf(context.Connection.RemoteIpAddress);

    /// <summary>The key that identifies an address in per-client limits.</summary>
    public static string NetOf(IPAddress? address) => NameOf(ClientNetwork.Of(address));

    /// <summary>Formats an address for display.</summary>
    public static string NameOf(IPAddress? address) => address?.ToString() ?? "on this node";

    /// <summary>True if another node forwarded the request.</summary>
    public static bool IsForwarded(ServerCallContext context) =>
        RequestClass.IsFromPeer(context) && context.RequestHeaders.GetValue(Header) is not null;

    private static long? NumberOf(ServerCallContext context, string header) => long.TryParse(
        context.RequestHeaders.GetValue(header), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        ? number
        : null;

    // Decodes a client name, in which the SDK percent-encodes non-ASCII characters.
    private static string Read(string name)
    {
        var text = Uri.UnescapeDataString(name);
        return text.EnumerateRunes().All(static rune => Rune.IsLetterOrDigit(rune) || IsPlain($"{rune}")) ? text : name;
    }

    // Whether a client name consists only of printable ASCII. Parentheses are rejected because they would let a client
    // fake the address in its display name.
    private static bool IsPlain(string name) =>
        name.Length is > 0 and <= ClientCharsMax
        && !name.AsSpan().ContainsAnyExceptInRange('!', '~')
        && !name.AsSpan().ContainsAny('(', ')');
}

using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Google.Api;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Sched.Sdk;
using Sched.Tests.BlackBox;
using Sched.Tests.Production;
using Sched.Wire.Api;

namespace Sched.JepsenStyle.Durability;

/// <summary>Sends a request as an administrator. Returns the rejection's reason, or "" if it was accepted.</summary>
internal delegate Task<string> ApiTransport(ProductionCluster cluster, MethodDescriptor method, IMessage request);

/// <summary>The API's two transports, for RPCs whose HTTP route is a PUT or a POST.</summary>
internal static class ApiTransports
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static async Task<string> SendGrpcAsync(ProductionCluster cluster, MethodDescriptor method, IMessage request)
    {
        var call = new Method<IMessage, IMessage>(
            MethodType.Unary, method.Service.FullName, method.Name, MarshallerOf(method.InputType),
            MarshallerOf(method.OutputType));
        using var client = cluster.NewClient();
        try
        {
            await client.Invoker.AsyncUnaryCall(call, host: null, default, request);
            return "";
        }
        catch (SchedException error)
        {
            return error.Reason;
        }
    }

    public static async Task<string> SendJsonAsync(ProductionCluster cluster, MethodDescriptor method, IMessage request)
    {
        var trust = new NodeTrust(cluster.CaFile, cluster.Endpoints, Environment.GetEnvironmentVariable);
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback =
            (_, node, chain, errors) => trust.Trusts(node, chain, errors);
        using var http = new HttpClient(handler) { BaseAddress = new Uri(cluster.Endpoints[0]) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", cluster.Tokens.Admin);
        var reason = "";

        // Retry as the SDK does.
        await Eventually.HoldsAsync(
            async () =>
            {
                using var message = ToHttpRequest(method, request);
                using var response = await http.SendAsync(message);
                var body = await response.Content.ReadAsStringAsync();
                reason = response.IsSuccessStatusCode ? "" : (string?)JsonNode.Parse(body)!["reason"] ?? body;
                return response.StatusCode is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests);
            },
            Timeout);
        return reason;
    }

    private static HttpRequestMessage ToHttpRequest(MethodDescriptor method, IMessage request)
    {
        var rule = method.GetOptions().GetExtension(AnnotationsExtensions.Http);
        var (verb, path) = rule.Put.Length > 0 ? (HttpMethod.Put, rule.Put) : (HttpMethod.Post, rule.Post);
        var fields = JsonNode.Parse(SdkClient.JsonOf(
            rule.Body == "*" ? request : (IMessage)method.InputType.Fields[rule.Body].Accessor.GetValue(request)))!;
        if (path.Split('{', '}') is [var start, var name, var end])
        {
            path = $"{start}{Uri.EscapeDataString((string)fields[name]!)}{end}";
            fields.AsObject().Remove(name);
        }

        return new HttpRequestMessage(verb, new Uri(path, UriKind.Relative))
        {
            Content = new StringContent(fields.ToJsonString(), Encoding.UTF8, "application/json"),
        };
    }

    private static Marshaller<IMessage> MarshallerOf(MessageDescriptor type) =>
        Marshallers.Create<IMessage>(static message => message.ToByteArray(), bytes => type.Parser.ParseFrom(bytes));
}

extern alias server;

using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using server::Sched.Server.Storage;

namespace Sched.Tests.Integration.Server;

/// <summary>A node of a test cluster. It keeps its directory when its process is restarted.</summary>
internal sealed class ScheddNode : NodeProcess
{
    private readonly GrpcChannel _channel;
    private readonly Lock _starting = new();

    public ScheddNode(string name, string directory)
        : base(name, directory)
    {
        _channel = Open($"http://{Address}", new SocketsHttpHandler());
        Environment[ScheddProcess.NoAuth] = "true";

        // The defaults are in Start, where a test's own flags can override them.
        Settings = [];
    }

    /// <summary>The API token that <see cref="Api"/> sends, or null for none.</summary>
    public string? Token { get; set; }

    /// <summary>Calls the node without a token.</summary>
    public CallInvoker Invoker => _channel.CreateCallInvoker();

    public Api Api => new(Token is null ? Invoker : Invoker.Intercept(headers =>
    {
        headers.Add("authorization", $"Bearer {Token}");
        return headers;
    }));

    protected override bool LogsToFile => false;

    /// <summary>A client that sends the same request ID on every call, like retries after lost responses.</summary>
    public Api Repeating(long call) => new(_channel.CreateCallInvoker().Intercept(headers =>
    {
        headers.Add("sched-call", $"{call}");
        return headers;
    }));

    /// <summary>Connects from another local address, like a second client.</summary>
    public static SocketsHttpHandler From(IPAddress address) => new()
    {
        ConnectCallback = async (context, cancellation) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, 0));
            await socket.ConnectAsync(context.DnsEndPoint, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    };

    /// <summary>Opens a channel without automatic retries, so that the test sees every response.</summary>
    public static GrpcChannel Open(string address, SocketsHttpHandler handler)
    {
        // A new node's first TLS handshake can take seconds on a busy machine.
        handler.ConnectTimeout = TimeSpan.FromSeconds(address.StartsWith("https", StringComparison.Ordinal) ? 20 : 2);
        handler.EnableMultipleHttp2Connections = true;

        // As in the SDK, which avoids dotnet/aspnetcore#53736 this way.
        handler.InitialHttp2StreamWindowSize = 4 << 20;
        return GrpcChannel.ForAddress(address, new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
            MaxSendMessageSize = null,
            InitialReconnectBackoff = TimeSpan.FromMilliseconds(20),
            MaxReconnectBackoff = TimeSpan.FromMilliseconds(100),
        });
    }

    /// <summary>Makes the node require API tokens from its next start.</summary>
    public void RequireTokens() => Environment[ScheddProcess.NoAuth] = "";

    /// <summary>Makes the node listen on <see cref="NodeProcess.HttpAddress"/> from its next start.</summary>
    public void ServeHttp() => Environment["SCHED_HTTP"] = HttpAddress;

    /// <summary>Starts the node, after killing it if it is running.</summary>
    public void Start(params IEnumerable<string> more)
    {
        lock (_starting)
        {
            if (IsRunning)
            {
                Kill();
            }

            Launch(Checkout.Schedd, [.. Identity, "--expected-jobs", "10000", "--disk-reserve-mb", "64", .. more]);
        }
    }

    /// <summary>
    /// Kills the process and removes an environment variable under one lock, so that a concurrent restart cannot start
    /// with the variable still set.
    /// </summary>
    public void KillWithout(string variable)
    {
        lock (_starting)
        {
            Environment.Remove(variable);
            Process.Kill();
        }
    }

    /// <summary>Waits until the node answers requests.</summary>
    public Task ServesAsync() => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                await Api.ListQueuesAsync();
                return true;
            }
            catch (RpcException)
            {
                return false;
            }
        },
        $"{Name} serves");

    /// <summary>Submits a job. Returns null if it was accepted, otherwise the rejection.</summary>
    public async Task<Rejection?> SubmitAsync(string id, string queue = "")
    {
        try
        {
            await Api.SubmitAsync(new JobSpec { Id = id, Type = "t", Queue = queue });
            return null;
        }
        catch (RpcException e) when (e.Trailers.Count > 0)
        {
            return Rejection.Of(e);
        }
        catch (RpcException e)
        {
            throw new InvalidOperationException($"{e.Status} Node {Name} said:\n{Process.Text}", e);
        }
    }

    public async Task<bool> HasAsync(string id)
    {
        try
        {
            await Api.GetAsync(id);
            return true;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    /// <summary>Reads the cluster id from the data directory, so the node does not have to be running.</summary>
    public string ReadClusterId() => (string)ReadMarker()["ClusterId"]!;

    /// <summary>Reads <c>node.json</c>, without its hash.</summary>
    public JsonObject ReadMarker()
    {
        var marker = JsonNode.Parse(File.ReadAllText(MarkerPath))!.AsObject();
        marker.Remove("FileHash");
        return marker;
    }

    /// <summary>Writes <c>node.json</c>.</summary>
    public void WriteMarker(JsonObject marker, bool withHash = true)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(marker);
        System.IO.Directory.CreateDirectory(Directory);
        File.WriteAllBytes(MarkerPath, withHash ? JsonFileHash.Append(json) : json);
    }

    private string MarkerPath => Path.Combine(Directory, DataDirectory.MarkerFileName);

    public override void Dispose()
    {
        base.Dispose();
        _channel.Dispose();
    }
}

using System.Collections.Concurrent;
using System.Net;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>
/// Relays every connection to the nodes, so that it can partition processes and drop connections without root.
/// </summary>
internal sealed class FaultyNetwork : IDisposable
{
    private const string RelayHost = "127.0.0.2";

    private readonly List<Relay> _relays = [];
    private readonly List<string> _endpoints = [];
    private readonly ConcurrentDictionary<int, Partition> _partitions = [];

    public string[] Endpoints => [.. _endpoints];

    /// <summary>Puts relays in front of a node. Call this before it starts.</summary>
    public void Attach(ProductionNode node)
    {
        var api = IPEndPoint.Parse(node.Address);
        node.MemberHost = RelayHost;
        node.Settings = [.. node.Settings, "--advertise-address", $"{RelayHost}:{api.Port}"];
        _endpoints.Add($"https://{RelayHost}:{api.Port}");
        _relays.AddRange(new[] { api, node.Raft, node.Peer }.Select(
            own => new Relay(new IPEndPoint(IPAddress.Parse(RelayHost), own.Port), own)
            {
                IsBlocked = port => _partitions.Values.Any(partition => partition.Separates(port, node, own == api)),
            }));
    }

    /// <summary>Holds back all traffic to and from a process and its children, until <see cref="Rejoin"/>.</summary>
    /// <param name="keepsClients">Whether clients still reach the isolated node.</param>
    public void Isolate(int process, bool keepsClients) => _partitions[process] = new Partition(process, keepsClients);

    public void Rejoin(int process) => _partitions.TryRemove(process, out _);

    public void DropConnections() => _relays.ForEach(static relay => relay.Cut());

    public void Dispose() => _relays.ForEach(static relay => relay.Dispose());

    private sealed class Partition(int process, bool keepsClients)
    {
        // The column of /proc/net/tcp that has a socket's inode.
        private const int InodeColumn = 9;

        private readonly ConcurrentDictionary<int, bool> _ownsPort = [];

        public bool Separates(int sourcePort, ProductionNode target, bool isApi) =>
            !(isApi && keepsClients) && _ownsPort.GetOrAdd(sourcePort, Owns) != (target.ProcessId == process);

        private bool Owns(int port)
        {
            var sockets = File.ReadLines("/proc/net/tcp")
                .Concat(File.Exists("/proc/net/tcp6") ? File.ReadLines("/proc/net/tcp6") : [])
                .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Where(columns => columns[1].EndsWith($":{port:X4}", StringComparison.Ordinal))
                .Select(static columns => $"socket:[{columns[InodeColumn]}]");
            return RunningProgram.TreeOf(process).SelectMany(FilesOf).Intersect(sockets).Any();
        }

        private static string?[] FilesOf(int process)
        {
            try
            {
                var files = new DirectoryInfo($"/proc/{process}/fd").GetFileSystemInfos();
                return [.. files.Select(static file => file.LinkTarget)];
            }
            catch (IOException)
            {
                // The process has exited.
                return [];
            }
        }
    }
}

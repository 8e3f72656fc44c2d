using System.Globalization;
using System.Net;
using Sched.Raft;
using Sched.Tests.Fakes;
using Sched.Tests.Replica;

// A Raft replica that a test can kill. Arguments: data directory, this node's index, all Raft ports, all client ports,
// entries per checkpoint, and the listen port behind a relay (0 for no relay).
var folder = args[0];
var place = int.Parse(args[1], CultureInfo.InvariantCulture);
var members = Ports(args[2]).Select(static (port, i) =>
{
    var at = new IPEndPoint(IPAddress.Loopback, port);
    return new ClusterMember($"n{i}", $"id{i}", at, at);
}).ToArray();
var linePorts = Ports(args[3]);

var history = new RecordingState(folder);
await using var node = new RaftNode(new RaftOptions
{
    DataDirectory = folder,
    Self = members[place],
    ListenEndPoint = args[5] == "0" ? null : new IPEndPoint(IPAddress.Loopback, Ports(args[5])[0]),
    Applier = history,
    CheckpointParts = [history],
    CheckpointObserver = new DigestSource(history),
    CheckpointSource = new DirectoryFiles(),
    FileDownloadAddress = folder,
    CheckpointPolicy = new CheckpointPolicy
    {
        LogEntryThreshold = long.Parse(args[4], CultureInfo.InvariantCulture),
        MinInterval = TimeSpan.Zero,
    },
    ElectionTimeoutLowerMs = 150,
    ElectionTimeoutUpperMs = 300,
    TestHooks = new LogTestHooks { LogFileBytes = 1 << 20 },
    LoggerFactory = new ErrorLog(),
});
node.FormCluster(members);
await node.StartAsync(CancellationToken.None);
var server = new LineServer(node, history, new Lane(node), linePorts[place]);
await server.RunAsync();

static int[] Ports(string list) => [.. list.Split(',').Select(port => int.Parse(port, CultureInfo.InvariantCulture))];

using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Tests.Contract;
using Sched.Tests.Fakes;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Raft;

/// <summary>Runs the replicated log contract tests against real in-process nodes.</summary>
public sealed class RaftLogContractTests : ReplicatedLogContract
{
    internal override ILogCluster NewCluster(int size) => new TestRaftCluster(size);

    private sealed class FailOnExitHost : IRaftHost
    {
        public bool IsDiskHung => false;

        public long AvailableDiskBytes => long.MaxValue;

        public void ExitProcess(string reason, int exitCode) =>
            Assert.Fail($"The node wanted to exit with {exitCode}.");
    }

    private sealed class TestRaftCluster : ILogCluster
    {
        private readonly string _directory = Directory.CreateTempSubdirectory("sched-contract-").FullName;
        private readonly ClusterMember[] _members;
        private readonly RaftNode?[] _nodes;
        private readonly RecordingApplier[] _replicas;

        public TestRaftCluster(int size)
        {
            _members = [.. Ports.Hold(size).Select((port, i) => TestCluster.Member($"n{i}", $"id{i}", port))];
            _nodes = new RaftNode?[size];
            _replicas = new RecordingApplier[size];
        }

        public int Size => _members.Length;

        public IReplicatedLog LogOf(int node) => _nodes[node]!;

        public RecordingApplier ReplicaOf(int node) => _replicas[node];

        public bool IsUp(int node) => _nodes[node] is not null;

        public long TimestampOf(int node) => TimeProvider.System.GetTimestamp();

        public async Task StartAsync(int node)
        {
            var settings = new ClusterSettings { ElectionTimeoutMs = 300 };
            _replicas[node] = new RecordingApplier();
            var started = new RaftNode(new RaftOptions
            {
                DataDirectory = Path.Combine(_directory, $"n{node}"),
                Self = _members[node],
                Applier = _replicas[node],
                CheckpointSource = new DirectoryFiles(),
                ElectionTimeoutLowerMs = settings.ElectionTimeoutMs,
                ElectionTimeoutUpperMs = settings.ElectionTimeoutMs * 2,
                Host = new FailOnExitHost(),
                LoggerFactory = settings.Loggers,
            });
            _replicas[node].Follow(started);
            started.FormCluster(_members);
            await started.StartAsync(TestContext.Current.CancellationToken);
            _nodes[node] = started;
        }

        public async Task StopAsync(int node)
        {
            var stopped = _nodes[node]!;
            _nodes[node] = null;
            await stopped.DisposeAsync();
        }

        public Task UntilAsync(Func<bool> holds, string what) => Eventually.Holds(holds, what);

        public Task<T> EndOf<T>(Task<T> task) => task.WaitAsync(TimeSpan.FromSeconds(30));

        public async ValueTask DisposeAsync()
        {
            foreach (var node in Enumerable.Range(0, Size).Where(IsUp).ToArray())
            {
                await StopAsync(node);
            }

            Directory.Delete(_directory, recursive: true);
        }
    }
}

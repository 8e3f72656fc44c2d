using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.Tests.Production;

/// <summary>
/// The cluster of the fault and recovery tests. <c>schedd setup</c> forms it, and it has everything on the production
/// checklist. Call <see cref="StartWorkloadAsync"/> before a procedure, and <see cref="CheckAsync"/> after it.
/// </summary>
internal sealed class ProductionCluster(string schedd, string directory, int nodes = 3)
    : ProcessCluster<ProductionNode>(
        [.. Enumerable.Range(1, nodes).Select(i => new ProductionNode(schedd, $"n{i}", directory))])
{
    // The maximum number of jobs per request.
    private const int BlockJobs = 1_000;

    private const string TestAlert = "TEST";

    private readonly NotificationReceiver _receiver = new();
    private Inventory _inventory = null!;
    private WorkloadRunner? _workload;

    /// <summary>The seed of the workload.</summary>
    public int Seed { get; init; } = 1;

    /// <summary>How far cluster time may be ahead of this machine's clock. It has whole milliseconds.</summary>
    public TimeSpan ClockTolerance { get; init; } = TimeSpan.FromMilliseconds(2);

    public Tokens Tokens { get; private set; } = null!;

    /// <summary>The clients' copy of the cluster's CA. Clients read it for each new connection.</summary>
    public string CaFile { get; } = Path.Combine(directory, "ca.pem");

    public string[] Endpoints => [.. Nodes.Select(static node => $"https://{node.Address}")];

    public SchedClientOptions ClientOptions(string token) =>
        new() { Endpoints = Endpoints, CaFile = CaFile, Token = token, MaxJobsPerRequest = BlockJobs };

    public JobWorkerOptions WorkerOptions(string token) =>
        new() { Endpoints = Endpoints, CaFile = CaFile, Token = token };

    public override SchedClient NewClient() => NewClient(Tokens.Admin);

    public SchedClient NewClient(string token) => new(ClientOptions(token));

    /// <summary>Forms and fills the cluster, takes its first backup, and returns its leader.</summary>
    public async Task<ProductionNode> StartAsync(CancellationToken cancellation)
    {
        var (first, others) = (Nodes[0], Nodes.Skip(1).ToList());
        await first.SetUpAsync();
        first.Start();
        using var root = first.NewSocketClient();
        await WaitForAsync(
            async () => await AskAsync(root, cancellation) is { Leader.Length: > 0 }, "the first node", cancellation);
        File.Copy(first.CaFile, CaFile);
        await Task.WhenAll([FillAsync(root), .. others.Select(node => node.SetUpAsync(first))]);
        others.ForEach(static node => node.Start());
        await ConvergeAsync(cancellation);
        await BackUpAsync(cancellation);
        return await FindLeaderAsync(cancellation);
    }

    /// <summary>Starts the black-box workload, and waits until one of its jobs has started.</summary>
    public Task StartWorkloadAsync() => _workload!.StartAsync();

    /// <summary>
    /// Ends a procedure, after which all nodes must be running members. Returns what is wrong: violated guarantees,
    /// changes to the inventory, and test notifications that were not delivered.
    /// </summary>
    /// <exception cref="InvalidOperationException">A node has exited, or the members' states differ.</exception>
    public async Task<string[]> CheckAsync(CancellationToken cancellation)
    {
        await FindLeaderAsync(cancellation);
        var violations = _workload!.CheckAsync().WaitAsync(cancellation);
        var inventory = await Inventory.ReadAsync(Tokens, NewClient);
        string[] findings = [.. inventory.ChangesSince(_inventory), .. await violations];
        await ConvergeAsync(cancellation);
        return [.. findings, .. await TestChannelAsync(cancellation)];
    }

    /// <summary>
    /// Brings cluster time up to date after a start from an old copy of the data, as an operator would. Otherwise it
    /// is frozen after a restore, and lags for a minute after an outage of more than ten minutes.
    /// </summary>
    /// <exception cref="InvalidOperationException">The cluster is paused without a restore, or the reverse.</exception>
    public Task CatchUpTimeAsync(bool isRestored, CancellationToken cancellation) =>
        WaitForAsync(() => TryCatchUpTimeAsync(isRestored, cancellation), "a clock quorum", cancellation);

    /// <summary>Takes a backup with the token of the backup worker, and returns its path.</summary>
    public async Task<string> BackUpAsync(CancellationToken cancellation)
    {
        var path = Path.Combine(directory, $"{Guid.NewGuid():N}.backup");
        using var client = NewClient(Tokens.Backup);
        await using var file = File.Create(path);
        await client.Admin.BackupAsync(file, cancellation);
        return path;
    }

    /// <summary>Waits until all nodes are reachable members with the same state.</summary>
    public async Task ConvergeAsync(CancellationToken cancellation)
    {
        V1.Member[] members = [];
        try
        {
            await WaitForAsync(HaveConvergedAsync, "the members to converge", cancellation);
        }
        catch (InvalidOperationException error)
        {
            var states = members.Select(static each => $"{each.Name} {each.AppliedIndex} {each.Digest}");
            throw new InvalidOperationException($"{error.Message} Members: {string.Join(", ", states)}", error);
        }

        async Task<bool> HaveConvergedAsync()
        {
            members = [.. (await AskAsync(Client, cancellation))?.Members ?? []];
            return members.Count(static member => member.IsReachable) == Nodes.Length
                && members.DistinctBy(static member => member.Digest).Count() == 1;
        }
    }

    public override void Dispose()
    {
        _workload?.Dispose();
        base.Dispose();
        _receiver.Dispose();
    }

    private async Task<bool> TryCatchUpTimeAsync(bool isRestored, CancellationToken cancellation)
    {
        var calls = Client.Cluster();
        try
        {
            var shown = await calls.ResumeClusterAsync(new(), cancellationToken: cancellation);
            if (shown.IsPaused != isRestored)
            {
                throw new InvalidOperationException($"The cluster is {(isRestored ? "not " : "")}paused.");
            }

            if (isRestored)
            {
                await calls.ResumeClusterAsync(new() { Clock = shown.NodesClock }, cancellationToken: cancellation);
                return true;
            }

            var times = await calls.AcceptTimeAsync(new(), cancellationToken: cancellation);
            if ((times.NodesClock - times.Clock).ToTimeSpan() > TimeSpan.FromMinutes(1))
            {
                await calls.AcceptTimeAsync(new() { Clock = times.NodesClock }, cancellationToken: cancellation);
            }

            return true;
        }
        catch (SchedException e) when (e.Reason == ErrorReasons.NoClockQuorum)
        {
            return false;
        }
    }

    private async Task FillAsync(SchedClient root)
    {
        Tokens = await Checklist.ApplyAsync(root, _receiver);
        using var app = NewClient(Tokens.Shop);
        await new SampleObjects(Client, app).CreateAsync();
        _workload = new WorkloadRunner(
            Seed, ClientOptions(Tokens.Admin), WorkerOptions(Tokens.Workload), ClockTolerance);
        await _workload.PrepareAsync();
        _inventory = await Inventory.ReadAsync(Tokens, NewClient);
    }

    // Each node decrypts the channel with its own copy of the cluster secret, so each one must send a notification.
    private async Task<List<string>> TestChannelAsync(CancellationToken cancellation)
    {
        var findings = new List<string>();
        foreach (var (node, endpoint) in Nodes.Zip(Endpoints))
        {
            using var client = new SchedClient(ClientOptions(Tokens.Admin) with { Endpoints = [endpoint] });
            var before = _receiver.CountOf(TestAlert);
            var error = await TestChannelAsync(client, cancellation);
            if (_receiver.CountOf(TestAlert) == before)
            {
                findings.Add($"the test notification of {node.Name} was not delivered: {error}");
            }
        }

        return findings;
    }

    // Returns the error.
    private static async Task<string> TestChannelAsync(SchedClient client, CancellationToken cancellation)
    {
        var request = new V1.TestNotificationChannelRequest { Name = Checklist.Channel };
        var response = await client.Alerts().TestNotificationChannelAsync(request, cancellationToken: cancellation);
        return response.Error;
    }
}

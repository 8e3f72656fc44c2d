using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Bench.Peers;

/// <summary>
/// Measures Sched and the peers that are installed on this machine, one after the other, and prints a table.
/// </summary>
internal sealed class Comparison(Trial trial, int jobs, TimeSpan atLeast)
{
    public const int BlockJobs = 1_000;
    public const int PayloadBytes = 100;

    /// <summary>How many callers submit or take blocks at once.</summary>
    public const int BlockCallers = 4;

    // All callers have the same number of blocks.
    private const int JobsStep = BlockJobs * BlockCallers;

    private const int WarmUpShare = 20;
    private const string NoFigure = "-";

    private static readonly int[] SingleCallers = [1, 64];

    private string[] Rows =>
    [
        $"Submits in blocks of {BlockJobs:N0}",
        $"A herd of {jobs:N0} jobs",
        .. SingleCallers.Select(static callers => $"Single submits, callers: {callers}"),
    ];

    public static async Task<bool> MeasureAsync(Trial trial, CancellationToken cancellation)
    {
        var jobs = trial.Options.Number("--jobs", 1_000_000, JobsStep, 20_000_000) / JobsStep * JobsStep;
        var atLeast = TimeSpan.FromSeconds(trial.Options.Number("--secs", 4, 0, 600));
        await new Comparison(trial, jobs, atLeast).PrintAsync(cancellation);
        return true;
    }

    private async Task PrintAsync(CancellationToken cancellation)
    {
        var machine = Machine.Describe(trial.Folder);
        IPeer[] peers =
        [
            new SchedPeer(trial, warmUp: 2 * atLeast), new RedisPeer(trial.Folder),
            new PostgreSqlPeer(trial.Folder), new EtcdPeer(trial.Folder),
        ];
        var columns = new List<PeerColumn>();
        foreach (var peer in peers)
        {
            if (peer.Programs.FirstOrDefault(static program => !InstalledPrograms.Has(program)) is { } missing)
            {
                await Console.Error.WriteLineAsync(
                    $"{peer.Name} is left out: no '{missing}' is on the PATH. Debian: apt-get install {peer.Package}");
                continue;
            }

            await Console.Error.WriteLineAsync($"Measuring {peer.Name} ...");
            await using (peer)
            {
                columns.Add(await MeasureAsync(peer, cancellation));
            }
        }

        Console.WriteLine(machine);
        Console.Write(ComparisonTable.Compose(Rows, columns));
    }

    private async Task<PeerColumn> MeasureAsync(IPeer peer, CancellationToken cancellation)
    {
        await peer.StartAsync(cancellation);
        List<string> cells = peer is IQueuePeer queue
            ? await MeasureHerdAsync(queue, cancellation)
            : [NoFigure, NoFigure];
        foreach (var callers in SingleCallers)
        {
            cells.Add(await MeasureSinglesAsync(peer, callers, cancellation));
        }

        var version = peer.Programs is [var server, ..]
            ? $" {await PeerProgram.VersionOfAsync(server, cancellation)}"
            : "";
        return new PeerColumn($"{peer.Name}{version}", peer.Method, cells);
    }

    // A small herd comes first, to warm up.
    private async Task<List<string>> MeasureHerdAsync(IQueuePeer peer, CancellationToken cancellation)
    {
        List<string> cells = [];
        foreach (var herd in (int[])[((jobs / WarmUpShare / JobsStep) + 1) * JobsStep, jobs])
        {
            var submits = await Figure.MeasureAsync(herd, () => peer.SubmitHerdAsync(herd, cancellation));
            await peer.WaitUntilDueAsync(cancellation);
            var runs = await Figure.MeasureAsync(herd, () => peer.RunHerdAsync(herd, cancellation));
            cells = [submits.Rate, runs.Duration];
        }

        return cells;
    }

    // Begins with few jobs, which also warm up, and takes more until they last long enough.
    private async Task<string> MeasureSinglesAsync(IPeer peer, int callers, CancellationToken cancellation)
    {
        for (var each = 10; ;)
        {
            var figure = await Figure.MeasureAsync(
                callers * each, () => peer.SubmitAsync(callers, each, cancellation));
            if (figure.Time >= atLeast)
            {
                return figure.Rate;
            }

            each = (int)(each * Math.Min(10, 1.3 * (atLeast / figure.Time))) + 1;
        }
    }
}

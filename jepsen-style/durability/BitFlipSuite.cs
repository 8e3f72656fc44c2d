using System.Diagnostics;
using Sched.Sdk;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Corrupts one file of a stopped node. Either the node's startup or <c>schedd verify</c> must report the corrupt file,
/// or else all acknowledged data must still be intact.
/// </summary>
internal sealed class BitFlipSuite(string schedd)
{
    public const string Kind = "flip";
    private const int Submits = 300;
    private const int Successes = 100;

    // The exit codes of 'schedd verify'. A node must start from a directory whose damage is recoverable.
    private const int CorruptCode = 1;
    private const int RecoverableCode = 3;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        using var cluster = new ProductionCluster(schedd, directory, nodes: 1)
        {
            Seed = seed,
            Settings = Settings.OftenCheckpoints,
        };
        var node = await cluster.StartAsync(CancellationToken.None);
        await using var traffic = new BackgroundLoad(cluster, Kind);
        await traffic.ReachAsync(Submits, Successes, CancellationToken.None);
        var intact = await ConvergenceCheck.CheckAsync(Kind, seed, "intact", cluster, traffic, CancellationToken.None);
        if (intact.End != RoundResult.Held)
        {
            yield return intact;
            yield break;
        }

        await node.KillAsync();
        if (await VerifyAsync(node.Directory) is (not (0 or RecoverableCode), var text))
        {
            yield return new Round(Kind, seed, RoundResult.Failed, $"verify rejected the intact directory: {text}");
            yield break;
        }

        var whole = node.Directory + ".whole";
        Directory.Move(node.Directory, whole);
        for (var i = 0; i < rounds; i++)
        {
            await RunToolAsync("cp", "-r", "--sparse=always", whole, node.Directory);
            yield return await DamageAsync(cluster, node, traffic, seed + i);
            Directory.Delete(node.Directory, recursive: true);
        }
    }

    private async Task<Round> DamageAsync(
        ProductionCluster cluster, ProductionNode node, BackgroundLoad traffic, int seed)
    {
        var what = Damage(node.Directory, new Random(seed));
        var (code, text) = await VerifyAsync(node.Directory);
        if (code is not (0 or RecoverableCode))
        {
            return Of(
                code == CorruptCode ? RoundResult.Held : RoundResult.Failed,
                $"{what}: verify exited with code {code}: {text}");
        }

        File.Delete(node.LogFile);
        node.Start();
        if (!await LeadsAsync(cluster, node))
        {
            await node.KillAsync();
            var hasReported = node.ExitCode != 137
                && File.ReadAllText(node.LogFile).Contains("schedd:", StringComparison.Ordinal);
            return hasReported && code != RecoverableCode
                ? Of(RoundResult.Held, $"{what}: startup reported {node.LastLines(1)}")
                : Of(
                    RoundResult.Failed,
                    $"{what}: verify exited with code {code}, and the node did not start: {node.LastLines(5)}");
        }

        await cluster.CatchUpTimeAsync(isRestored: false, CancellationToken.None);
        using var client = cluster.NewClient();
        var lost = await traffic.FindWrongAsync(client, CancellationToken.None);
        string[] wrong = [.. lost.Take(1), .. await cluster.CheckAsync(CancellationToken.None)];
        await node.KillAsync();
        return wrong.Length == 0
            ? Of(RoundResult.Held, $"{what}: no data lost")
            : Of(RoundResult.Failed,
                $"{what}: the corruption went undetected, and {wrong[0]}") with
            { Lost = lost.Count };

        Round Of(RoundResult end, string text) =>
            new(Kind, seed, end, text) { Acknowledged = traffic.Submitted + traffic.Succeeded };
    }

    // Corrupts a random file. Prefers non-zero bytes, because most files are largely zeros, and corrupting those rarely
    // matters.
    private static string Damage(string directory, Random random)
    {
        var files = Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
            .Where(static path => new FileInfo(path).Length > 0).Order(StringComparer.Ordinal).ToArray();
        var path = files[random.Next(files.Length)];
        var name = Path.GetRelativePath(directory, path);
        using var file = File.Open(path, FileMode.Open, FileAccess.ReadWrite);
        if (random.Next(5) == 0)
        {
            file.SetLength(random.NextInt64(file.Length));
            return $"{name} truncated to {file.Length}";
        }

        var position = random.NextInt64(file.Length);
        for (var tries = 0; tries < 100_000 && ReadAt(file, position) == 0; tries++)
        {
            position = random.NextInt64(file.Length);
        }

        var bit = random.Next(8);
        var changed = (byte)(ReadAt(file, position) ^ (1 << bit));
        file.Position = position;
        file.WriteByte(changed);
        return $"{name} bit {bit} of byte {position}";
    }

    private static int ReadAt(FileStream file, long position)
    {
        file.Position = position;
        return file.ReadByte();
    }

    private async Task<(int Code, string Text)> VerifyAsync(string directory)
    {
        using var verify = Process.Start(new ProcessStartInfo(schedd, ["verify", "--data-dir", directory])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var error = verify.StandardError.ReadToEndAsync();
        var text = await verify.StandardOutput.ReadToEndAsync() + await error;
        await verify.WaitForExitAsync();
        return (verify.ExitCode, text.Split('\n')[0]);
    }

    private static async Task<bool> LeadsAsync(ProductionCluster cluster, ProductionNode node)
    {
        using var client = cluster.NewClient();
        var start = TimeProvider.System.GetTimestamp();
        while (!node.HasExited && TimeProvider.System.GetElapsedTime(start) < StartTimeout)
        {
            try
            {
                if ((await client.ReadClusterAsync()).Leader == node.Name)
                {
                    return true;
                }
            }
            catch (SchedException)
            {
                // The node is starting or has exited.
            }

            await Task.Delay(Look);
        }

        return false;
    }

    private static async Task RunToolAsync(string tool, params string[] arguments)
    {
        using var process = Process.Start(tool, arguments);
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{tool} {string.Join(' ', arguments)} failed.");
        }
    }
}

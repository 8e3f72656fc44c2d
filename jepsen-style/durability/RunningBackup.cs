using System.Text.RegularExpressions;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Tests.Production;
using Sched.Wire.Api;

namespace Sched.JepsenStyle.Durability;

/// <summary>A <c>schedctl backup --follow</c> process with the cluster's backup token, and its repository.</summary>
internal sealed partial class RunningBackup : IDisposable
{
    // The soak's repository has several GB.
    private static readonly TimeSpan RestoreTimeout = TimeSpan.FromMinutes(15);

    private readonly ProductionCluster _cluster;
    private readonly SchedClient _admin;
    private readonly string _directory;
    private readonly string[] _options;
    private RunningProgram _process;

    private RunningBackup(ProductionCluster cluster, string directory, string[] options)
    {
        (_cluster, _admin, _directory, _options) = (cluster, cluster.NewClient(), directory, options);
        Repository = new BackupRepository(Path.Combine(directory, "repository"));
        _process = StartProcess();
    }

    public BackupRepository Repository { get; }

    /// <summary>Starts a backup, and waits for its first base.</summary>
    public static async Task<RunningBackup> StartAsync(
        ProductionCluster cluster, string directory, params string[] options)
    {
        var backup = new RunningBackup(cluster, directory, options);
        await cluster.WaitForAsync(
            () => Task.FromResult(Directory.Exists(backup.Repository.RangesDirectory) && backup.ListRanges().Count > 0),
            "the first base", CancellationToken.None);
        return backup;
    }

    public IReadOnlyList<RestorableRange> ListRanges() => Repository.ListRanges(static _ => { });

    /// <summary>Whether the repository has the entry of a state hash.</summary>
    public bool Covers(string digest) => ListRanges()[^1].LastIndex >= IndexOf(digest);

    /// <summary>The log index in a state hash, which has the form <c>HASH@INDEX</c>.</summary>
    public static long IndexOf(string digest) =>
        long.Parse(digest.Split('@')[1], System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>Returns the newest state hash that a member reports.</summary>
    public async Task<string> SampleDigestAsync() => (await _admin.ReadClusterAsync(CancellationToken.None)).Members
        .Select(static member => member.Digest).Where(static digest => digest.Length > 0).MaxBy(IndexOf)!;

    /// <summary>Restores the repository into a temporary directory. Returns its state hash, or the error.</summary>
    public async Task<string> RestoreDigestAsync(string schedd, params string[] options)
    {
        var target = Directory.CreateDirectory(Path.Combine(_directory, "restored")).FullName;
        var digest = await RestoreIntoAsync(target, schedd, options);
        Directory.Delete(target, recursive: true);
        return digest;
    }

    /// <summary>Restores the repository into an empty directory. Returns its state hash, or the error.</summary>
    public async Task<string> RestoreIntoAsync(string target, string schedd, params string[] options)
    {
        using var restore = new RunningProgram(schedd, ["restore", Repository.Root, .. options, "--data-dir", target]);
        var result = await restore.EndAsync(RestoreTimeout);
        return result.ExitCode == 0 ? DigestPattern().Match(result.Out).Value : result.Error;
    }

    /// <summary>Throws with the backup's output if its process is not running.</summary>
    public void ThrowIfExited()
    {
        if (_process.HasExited)
        {
            throw new InvalidOperationException($"The continuous backup has exited. {_process.Text}");
        }
    }

    public async Task KillAsync() => await _process.KillAsync();

    public async Task RestartAsync()
    {
        await KillAsync();
        _process.Dispose();
        _process = StartProcess();
    }

    public void Dispose()
    {
        _process.Dispose();
        _admin.Dispose();
    }

    private RunningProgram StartProcess() => new(
        Checkout.Schedctl, ["backup", Repository.Root, "--follow", .. _options], string.Join(',', _cluster.Endpoints),
        null, ("SCHED_TOKEN", _cluster.Tokens.Backup), ("SCHED_CA_FILE", _cluster.CaFile));

    [GeneratedRegex("[0-9a-f]{16}@[0-9]+")]
    private static partial Regex DigestPattern();
}

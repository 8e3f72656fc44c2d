using System.IO.Pipelines;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Store.Disk;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Cli.Cluster;

/// <summary>
/// Adds a base to a repository. The node leaves out the files that the repository has. Each node compacts its store on
/// its own, so mostly the node that sent the previous base can do that.
/// </summary>
internal sealed class BaseDownloader(
    SchedAdmin admin, RepositoryWriter writer, BackupProgress progress, TimeProvider time)
{
    // A node first writes a checkpoint, and gives up on that after ten minutes.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(15);

    private readonly BackupRepository _repository = writer.Repository;

    // The names of the repository's files that are corrupt, so that the next base replaces them.
    private readonly HashSet<string> _corruptFiles = [];
    private bool _hasLastDownloadFailed;

    /// <param name="end">The range that gets the base.</param>
    /// <param name="previousNode">The node that sent the previous base, if any.</param>
    /// <param name="stop">Cancels the download. Files that are complete stay, and the next attempt reuses them.</param>
    /// <exception cref="SchedException">The cluster sent no complete base.</exception>
    /// <exception cref="IOException">A file is corrupt, or cannot be written.</exception>
    /// <exception cref="InvalidDataException">The base cannot be used.</exception>
    public async Task<ArchivedBase> DownloadAsync(ArchiveEnd end, string? previousNode, CancellationToken stop)
    {
        var known = new DirectoryInfo(_repository.FilesDirectory).EnumerateFiles()
            .OrderByDescending(static file => file.Length).Select(static file => file.Name).Except(_corruptFiles)
            .Take(FieldRanges.BackupRequest.KnownFilesLength.Max).ToHashSet(StringComparer.Ordinal);
        var preferredNode = _hasLastDownloadFailed ? null : previousNode;
        _hasLastDownloadFailed = true;
        var header = await ReceiveAsync(end.Position.ClusterId, known, preferredNode, stop);
        _hasLastDownloadFailed = false;
        _corruptFiles.ExceptWith(header.Files.Select(BackupRepository.GetFileName));
        var reused = header.Files.Where(file => known.Contains(BackupRepository.GetFileName(file)));
        if (CheckFiles(reused, stop) is { } problem)
        {
            throw new IOException($"{problem} The next base downloads it again. Check the disk.");
        }

        header.ArchivedAt = time.GetUtcNow().ToTimestamp();
        var archived = new ArchivedBase(
            _repository.GetPath(end.Range, header.Backup.Index, BackupRepository.BaseExtension), header);
        writer.Write(archived.Path, RepositoryFile.Encode(header));
        progress.BaseArchived(end.Range, archived);
        return archived;
    }

    /// <summary>
    /// Checks files of a base, and returns the first problem, if any. The next base replaces a corrupt file, which also
    /// repairs the earlier bases. It is never deleted, because a sync tool would then delete its intact copy.
    /// </summary>
    public string? CheckFiles(IEnumerable<ArchivedFile> files, CancellationToken stop)
    {
        string? firstProblem = null;
        foreach (var file in files)
        {
            stop.ThrowIfCancellationRequested();
            if (RepositoryCheck.FindProblem(_repository, file) is { } problem)
            {
                _corruptFiles.Add(BackupRepository.GetFileName(file));
                firstProblem ??= problem;
            }
        }

        return firstProblem;
    }

    private async Task<ArchivedBaseHeader> ReceiveAsync(
        string clusterId, HashSet<string> known, string? preferredNode, CancellationToken stop)
    {
        var pipe = new Pipe();
        using var watchdog = new CancellationTokenSource(MaxSilence, time);
        var receiving = FillAsync(pipe.Writer, new() { KnownFiles = { known } }, preferredNode, watchdog.Token, stop);
        try
        {
            return await Task.Run(
                () => StoreFiles(pipe.Reader.AsStream(), clusterId, known, () => watchdog.CancelAfter(MaxSilence)),
                stop);
        }
        finally
        {
            await watchdog.CancelAsync();
            await receiving;
        }
    }

    // Passes any error on to the pipe's reader.
    private async Task FillAsync(
        PipeWriter pipe, BackupRequest request, string? preferredNode, CancellationToken silence,
        CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silence, stop);
        var sending = admin.BackupAsync(pipe.AsStream(leaveOpen: true), request, preferredNode, either.Token);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await pipe.CompleteAsync(
            sending.IsCompletedSuccessfully ? null
            : stop.IsCancellationRequested ? new OperationCanceledException(stop)
            : silence.IsCancellationRequested
                ? new IOException($"The node sent nothing for {TimeText.Show(MaxSilence)}.")
            : sending.Exception!.InnerException);
    }

    private ArchivedBaseHeader StoreFiles(Stream input, string clusterId, HashSet<string> known, Action onProgress)
    {
        using var backup = new BackupReader(input, "new base");
        var header = new ArchivedBaseHeader { Backup = backup.Head };
        if (backup.Head.ClusterId != clusterId || backup.Head.Index == 0)
        {
            throw new InvalidDataException(
                "The node that sent the base belongs to another cluster than the log, or runs an older version.");
        }

        foreach (var file in ManifestFiles.Read(backup.Head.Manifest.Span))
        {
            var archived = new ArchivedFile { Path = file.Path, Length = file.Length, Hash = file.Hash };
            header.Files.Add(archived);
            if (!known.Contains(BackupRepository.GetFileName(archived)))
            {
                writer.Write(_repository.GetPath(archived), output => CopyChecked(backup, file, output, onProgress));
            }
        }

        backup.CheckEnd();
        return header;
    }

    private static void CopyChecked(BackupReader backup, HashedFile file, Stream output, Action onProgress)
    {
        var check = new CheckpointFileCheck(file);
        backup.ReadBlocks(file.Length, block =>
        {
            check.Append(block);
            output.Write(block);
            onProgress();
        });
        check.Finish();
    }
}

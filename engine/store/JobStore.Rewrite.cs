using FASTER.core;
using Sched.Store.Disk;
using Sched.Wire.Format;

namespace Sched.Store;

/// <summary>Rewrites a store that is not open, which resets <see cref="BytesWritten"/>.</summary>
public sealed partial class JobStore
{
    /// <summary>
    /// Replaces a store with a new one that has the records of a checkpoint, and returns the new store's checkpoint.
    /// Needs disk space for both. After a failure or a crash, the directory is unusable.
    /// </summary>
    /// <exception cref="IOException">The disk has failed, or a record is corrupt.</exception>
    public static StoreCheckpoint Rewrite(string directory, StoreCheckpoint checkpoint)
    {
        var oldDirectory = $"{directory}.old";
        Directory.Move(directory, oldDirectory);

        var options = JobStoreOptions.ForIndexBuckets(checkpoint.IndexBucketCount);
        StoreCheckpoint rewritten;
        using (var old = Open(options, oldDirectory, checkpoint, static _ => { }))
        using (var store = Open(options, directory, checkpoint: null, static _ => { }))
        {
            old.CopyRecordsTo(store, checkpoint);
            store.BeginCheckpoint(checkpoint.AppliedIndex, withIndex: false);
            rewritten = store.CompleteCheckpointAsync(CancellationToken.None).GetAwaiter().GetResult();
        }

        Directory.Delete(oldDirectory, recursive: true);
        CheckedFile.FsyncPath(Path.GetDirectoryName(Path.GetFullPath(directory))!);
        return rewritten;
    }

    // Copies in log order, so a key's newest record is also the newest in the target.
    private void CopyRecordsTo(JobStore target, StoreCheckpoint checkpoint)
    {
        using var records = _faster.Log.Scan(
            checkpoint.LogBeginAddress, checkpoint.LogEndAddress, ScanBufferingMode.SinglePageBuffering);
        while (records.GetNext(out _))
        {
            var key = records.GetKey();
            var value = records.GetValue().AsReadOnlySpan();
            if (key.IsOpening)
            {
                continue;
            }

            // A record with a corrupt key would be copied to another hash chain, where no read would notice it.
            if (!RecordChecksum.Holds(key, value))
            {
                _faultLatch.ThrowIfTripped();
                throw new StoreFailedException(RecordBatchReader.CorruptRecordError(key).Message);
            }

            value.CopyTo(target.GetEncodeBuffer(value.Length));
            target.Put(key, value.Length);
        }

        _faultLatch.ThrowIfTripped();
    }
}

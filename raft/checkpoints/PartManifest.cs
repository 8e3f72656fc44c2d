using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>The files saved by one part of a checkpoint, and the opaque metadata needed to open them.</summary>
public sealed record PartManifest(string Name, ReadOnlyMemory<byte> Metadata, HashedFile[] Files);

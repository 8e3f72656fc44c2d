namespace Sched.Wire.Format;

/// <summary>
/// A type of snapshot section: its stable ID, display name and version. A reader is given the newest version that it
/// knows, and accepts the older ones too. ID 0 marks the end of the snapshot.
/// </summary>
public readonly record struct SectionKind(ushort Id, string Name, ushort Version);

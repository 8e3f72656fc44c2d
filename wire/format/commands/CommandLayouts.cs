using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Finds a layout by command or tag. An unknown command or tag stops the node, because skipping it would make the
/// node's state diverge.
/// </summary>
internal static class CommandLayouts
{
    public static readonly CommandLayout[] All =
    [
        .. ClusterLayouts.All, .. QueueLayouts.All, .. JobLayouts.All, .. BatchLayouts.All, .. BulkLayouts.All,
        .. LeaseLayouts.All, .. ScheduleLayouts.All, .. AlertLayouts.All,
    ];

    private static readonly Dictionary<Type, CommandLayout> ByType = All.ToDictionary(static each => each.CommandType);
    private static readonly Dictionary<int, CommandLayout> ByTag = All.ToDictionary(static each => (int)each.Tag);

    public static CommandLayout Of(Command command) => ByType.TryGetValue(command.GetType(), out var layout)
        ? layout
        : throw new ArgumentException($"{command.GetType().Name} has no layout.", nameof(command));

    public static Command Read(int tag, ref ByteReader input) => ByTag.TryGetValue(tag, out var layout)
        ? layout.Read(ref input)
        : throw input.Corrupt("command tag", $"{tag} is unknown to this version");
}

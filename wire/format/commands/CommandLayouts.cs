using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// Finds a layout by command or tag. An unknown command or tag stops the node, because skipping it would make the
/// node's state diverge.
/// </summary>
internal static class CommandLayouts
{
    private static readonly CommandLayout[] PerCommand =
    [
        .. ClusterLayouts.All, .. QueueLayouts.All, .. JobLayouts.All, .. BatchLayouts.All, .. BulkLayouts.All,
        .. LeaseLayouts.All, .. ScheduleLayouts.All, .. AlertLayouts.All, .. ChildLayouts.All,
    ];

    public static readonly CommandLayout[] All =
        [.. PerCommand, .. PerCommand.Select(static each => each.Extension?.Layout).OfType<CommandLayout>()];

    private static readonly Dictionary<Type, CommandLayout> ByType =
        PerCommand.ToDictionary(static each => each.CommandType);

    private static readonly Dictionary<int, CommandLayout> ByTag = All.ToDictionary(static each => (int)each.Tag);

    public static CommandLayout Of(Command command)
    {
        if (!ByType.TryGetValue(command.GetType(), out var layout))
        {
            throw new ArgumentException($"{command.GetType().Name} has no layout.", nameof(command));
        }

        return layout.Extension is { } extension && extension.IsNeeded(command) ? extension.Layout : layout;
    }

    public static Command Read(int tag, ref ByteReader input) => ByTag.TryGetValue(tag, out var layout)
        ? layout.Read(ref input)
        : throw input.Corrupt("command tag", $"{tag} is unknown to this version");
}

namespace Sched.Engine;

/// <summary>
/// The versions of each snapshot section's layout, counted from 1. A node writes the version that goes with its rules,
/// so that its peers can read it, and reads every version. To change a layout, append the newest rules to its line,
/// and branch on <see cref="SnapshotFields.Version"/>.
/// </summary>
public static class SectionVersions
{
    public static ushort GetNewest(EngineSection section) => (ushort)ListFirstRules(section).Length;

    /// <summary>The version in a section's header. Before feature level 3, it was 1 for every layout.</summary>
    internal static ushort GetLabel(EngineSection section, Rules rules) =>
        rules.LabelsSectionVersions ? GetVersion(section, rules) : (ushort)1;

    internal static ushort GetVersion(EngineSection section, Rules rules) =>
        (ushort)ListFirstRules(section).Count(first => first <= rules);

    // The rules with which each version began. The cluster's section must stay at version 1: it holds the feature
    // level, and 1.0.0-rc.2 takes a section of another version for corruption.
    private static Rules[] ListFirstRules(EngineSection section) => section switch
    {
        EngineSection.Runs => [Rules.Initial, Rules.Rc1, Rules.Rc2],
        EngineSection.Batches => [Rules.Initial, Rules.Rc1, Rules.Rc2, Rules.Rc3],
        EngineSection.Queues => [Rules.Initial, Rules.Rc1, Rules.Rc3],
        EngineSection.Ready => [Rules.Initial, Rules.Rc1],
        EngineSection.Leases or EngineSection.History or EngineSection.BulkOperations =>
            [Rules.Initial, Rules.Rc2, Rules.Rc3],
        EngineSection.Versions => [Rules.Initial, Rules.Rc3],
        _ => [Rules.Initial],
    };
}

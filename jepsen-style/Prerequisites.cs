namespace Sched.JepsenStyle;

/// <summary>What some faults need from the machine: root, loop devices, control groups or a C compiler.</summary>
internal static class Prerequisites
{
    /// <summary>Whether a run may skip the faults that it cannot inject. CI has every prerequisite.</summary>
    public static bool MayBeMissing => Environment.GetEnvironmentVariable("CI") != "true";
}

namespace Sched.Engine;

/// <summary>
/// The rules of one release, in the order of the releases. A log entry is always applied under the rules with which it
/// was written. Code asks for a difference by its name in <see cref="RuleTable"/>, and never compares these values.
/// </summary>
public enum Rules
{
    /// <summary>0.1, at feature level 1.</summary>
    Initial,

    /// <summary>1.0.0-rc.1, at feature level 2.</summary>
    Rc1,

    /// <summary>1.0.0-rc.2, also at feature level 2.</summary>
    Rc2,

    /// <summary>1.0.0-rc.3, at feature level 3.</summary>
    Rc3,
}

namespace Sched.Wire.Format;

/// <summary>
/// The version of all file and node-to-node formats. Do not change it: nodes reject peers and data directories with a
/// different version. Gate new formats behind a feature level instead, so that nodes stay compatible with the previous
/// release until the level is raised.
/// </summary>
public static class FormatVersion
{
    public const int Current = 15;
}

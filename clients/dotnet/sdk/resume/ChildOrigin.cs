namespace Sched.Sdk;

/// <summary>Where a child comes from.</summary>
public sealed class ChildOrigin
{
    private readonly V1.ChildOrigin _origin;

    internal ChildOrigin(V1.ChildOrigin origin) => _origin = origin;

    /// <summary>The ID of the job that created the child.</summary>
    public string ParentId => _origin.Parent;

    /// <summary>The name of the child's group.</summary>
    public string Group => _origin.Group;

    /// <summary>The child's position in its group, from 0.</summary>
    public int Index => _origin.Index;
}

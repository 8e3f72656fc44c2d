namespace Sched.Sdk;

/// <summary>A child that has finished without success.</summary>
public sealed class FailedChild
{
    private readonly V1.FailedChild _child;

    internal FailedChild(V1.FailedChild child) => _child = child;

    /// <summary>The child's job ID.</summary>
    public string Id => _child.Id;

    /// <summary>The child's position in its group, from 0.</summary>
    public int Index => _child.Index;

    /// <summary>The child's final state.</summary>
    public JobState State => (JobState)_child.State;

    /// <summary>The start of the child's last error.</summary>
    public string Error => _child.Error;
}

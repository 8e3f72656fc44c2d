namespace Sched.Engine;

/// <summary>
/// Makes a new job a child, which draws on its group's reservation instead of the quotas. A child needs the ID from
/// <see cref="FamilyQueries.CreateChildId"/>, and has no batch, key version or
/// <see cref="UniqueConflict.ReturnExisting"/>.
/// </summary>
/// <remarks>
/// After the namespace and the bounds, the engine checks in this order:
/// <list type="number">
/// <item>The lease has ended, or belongs to another namespace: <see cref="ResultCode.LeaseLost"/>.</item>
/// <item>The group does not exist: <see cref="ResultCode.GroupNotFound"/>.</item>
/// <item>The child exists: <see cref="ResultCode.Duplicate"/>, with only its sequence number.</item>
/// <item>It is not the group's next child, the group has no reservation, or the parent or an ancestor is being
/// cancelled: <see cref="ResultCode.InvalidState"/>. A rejected child therefore stops all later ones.</item>
/// <item>The group would exceed twice its <see cref="RunChildren.QuotaBytes"/>: <see cref="ResultCode.OutOfBounds"/>.
/// </item>
/// <item>Another job has the ID: <see cref="ResultCode.JobIdReused"/>.</item>
/// </list>
/// The checks of any job follow, without the quotas. In their place, a child that would wait for an ancestor or take
/// its unique key gets <see cref="ResultCode.WaitCycle"/>.
/// </remarks>
/// <param name="Lease">The parent's lease.</param>
/// <param name="Group">The group's name.</param>
/// <param name="Index">The child's position in the group, from 0.</param>
public sealed record ChildRef(LeaseRef Lease, string Group, int Index)
{
    /// <summary>
    /// Whether the child or one of its follow-ups is a command job. It is then requeued with its parent only if the
    /// caller has the role for command jobs.
    /// </summary>
    public bool HasCommand { get; init; }
}

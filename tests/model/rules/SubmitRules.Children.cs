using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <content>Children.</content>
internal sealed partial class SubmitRules
{
    // Returns false, and checks the result, unless the job is the next child of a group that has a reservation.
    private bool CheckIsNextChild(ModelNamespace space, NewJob spec, ItemResult result, string about)
    {
        var parent = state.FindLeased(spec.Child!.Lease);
        var group = parent?.FindGroup(spec.Child.Group);
        var code = parent?.Queue.Namespace != space.Name ? ResultCode.LeaseLost
            : group is null ? ResultCode.GroupNotFound
            : spec.Child.Index < group.Children.Count ? ResultCode.Duplicate
            : spec.Child.Index > group.Children.Count || state.Claims.GetValueOrDefault(parent)?.Group != group
                || parent.IsBeingCancelled ? ResultCode.InvalidState
            : group.UsedBytes + ModelGroup.BytesOf(spec) > 2 * group.Request.QuotaBytes ? ResultCode.OutOfBounds
            : ResultCode.Done;
        if (code != ResultCode.Done)
        {
            Expect.Answer(result, code, null, about);
            var seq = code == ResultCode.Duplicate ? group!.Children[spec.Child.Index].Seq : 0;
            Expect.Number(result.RunSeq, seq, $"The run of {about}");
        }

        return code == ResultCode.Done;
    }

    // Whether a child would wait for an ancestor, or take its unique key.
    private bool IsHeldUpByAncestor(ModelNamespace space, NewJob spec, string queueName, ResultCode actual) =>
        state.Runs[spec.Child!.Lease.Seq].Path.Any(ancestor => IsDependencyOf(spec, ancestor)
            || KeyHoldersFor(space, spec).Contains(ancestor)
            || (HasKeyOf(spec, ancestor, space, queueName) && IsFirstInLine(ancestor, actual))
            || (state.FeatureLevel >= 3 && state.Keys.WaiterFor(ancestor) is { } newer
                && (IsDependencyOf(spec, newer) || (HasKeyOf(spec, newer, space, queueName) && !newer.IsPaused
                    && newer.Queue.Order.AppliesTo(newer) && actual == ResultCode.WaitCycle))));

    private static bool HasKeyOf(NewJob spec, ModelRun run, ModelNamespace space, string queueName) =>
        run.Queue == space.Queues.GetValueOrDefault(queueName)
        && run.Key == Encoding.UTF8.GetString(spec.Spec.Key.Span);

    // The model knows which job is first in line only once that job has been leased.
    private static bool IsFirstInLine(ModelRun run, ResultCode actual)
    {
        var order = run.Queue.Order;
        var isInLine = order.AppliesTo(run) && (run.IsLive || run.IsBlocking);
        return isInLine && (actual == ResultCode.WaitCycle || (order.HasStarted(run) && !order.IsPassed(run)));
    }

    // The reservation does not cover a child's own dependencies, so its parent must be admitted for them.
    private ResultCode AdmitDependencies(NewJob spec, ResultCode actual) =>
        spec is not { Child: { } child, Dependencies.Targets: var targets } || admission.TryAdmit(
            state.Claims[state.Runs[child.Lease.Seq]] with { Need = new(0, 0, ModelWaits.ReferencesOf(targets)) },
            isAdmittedByEngine: actual != ResultCode.TooManyWaitReferences)
            ? ResultCode.Done
            : ResultCode.TooManyWaitReferences;

    private void AddToGroup(ModelRun child)
    {
        var claim = state.Claims[state.Runs[child.Spec.Child!.Lease.Seq]];
        var (jobs, bytes, references) = claim.Need;
        state.Reserve(claim with
        {
            Need = new(jobs - 1, Math.Max(0, bytes - ModelGroup.BytesOf(child.Spec)), references - 2),
        });
        (child.Group, claim.Run.HasChildren) = (claim.Group, true);
        claim.Group!.Children.Add(child);
        state.Waits.Pin(child);
    }
}

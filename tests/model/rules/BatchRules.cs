using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for batches: a batch is done when it is closed and all its jobs have finished. Each follow-up is submitted
/// once.
/// </summary>
internal sealed class BatchRules(ModelState state, BulkRules bulk)
{
    public void Check(Command command, Result result)
    {
        if (command is OpenBatch open)
        {
            Check(open, result);
        }
        else if (command is CloseBatch close)
        {
            Check(close, result);
        }
        else if (command is AcceptBatch accept)
        {
            Check(accept, result);
        }
    }

    private void Check(OpenBatch open, Result result)
    {
        var name = Encoding.UTF8.GetString(open.Batch.Id.Span);
        if (!state.Namespaces.ContainsKey(open.Namespace))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
        }
        else if (open.Run != 0 && !(state.Runs.TryGetValue(open.Run, out var live)
            && live is { IsLive: true, IsPlain: false } && live.Queue.Namespace == open.Namespace
            && (live.Batch is null || live.Batch.Run == live)))
        {
            Expect.Code(result, ResultCode.BatchNotFound);
        }
        else if ((FindOpenedBy(open.Run) ?? state.FindBatch(open.Namespace, name)) is { } known)
        {
            var isSame = known.ContentHash == open.Batch.ContentHash
                && known.Name == name && (known.Run?.Seq ?? 0) == open.Run;
            Expect.Code(result, isSame ? ResultCode.Duplicate : ResultCode.BatchReused);
            Expect.Number(result.ReturnValue, known.Number, "The batch");
        }
        else if (open.Run != 0 && state.Runs[open.Run].IsCancelling)
        {
            Expect.Code(result, ResultCode.BatchDone);
        }
        else if (open.Run != 0)
        {
            Expect.Code(result, ResultCode.Done);
            Expect.Number(result.ReturnValue, open.Run, "The batch");
            var run = state.Runs[open.Run];
            run.Batch = new ModelBatch(open.Namespace, name, open, run.Seq) { Run = run, Members = { run } };
            run.Batch.Wants.Clear();
            run.Batch.Wants.UnionWith(run.Spec.Spec.OnDead.IsEmpty ? [] : [FollowUpKind.OnBatchEnd]);
            run.Batch.Wants.UnionWith(run.Spec.Spec.OnSuccess.IsEmpty ? [] : [FollowUpKind.OnBatchSuccess]);
            state.Batches.Add(run.Batch);
        }
        else
        {
            CheckNew(new ModelBatch(open.Namespace, name, open, state.LastSeq + 1), result);
        }
    }

    // For quotas, opening a batch counts as one submit, and each follow-up counts as one job.
    private void CheckNew(ModelBatch batch, Result result)
    {
        var space = state.Namespaces[batch.Namespace];
        var capacity = result.Code == ResultCode.SubmitQuota && space.Submits.Rule.IsSet
            ? ResultCode.SubmitQuota
            : space.CapacityFor(batch.Wants.Count, batch.Wants.Sum(batch.BytesOf), state);
        var retained = state.Batches.Count(other => other.Namespace == batch.Namespace);
        if (capacity == ResultCode.Done && state.FeatureLevel >= 2 && retained >= 10
            && (retained >= 10 * space.Limits.Jobs || (retained + 1) * 1_024L > space.Limits.PayloadBytes))
        {
            capacity = ResultCode.BatchQuota;
        }

        Expect.Code(result, capacity);
        if (capacity != ResultCode.Done)
        {
            return;
        }

        if (!space.Submits.TryTake(state.SteadyMs))
        {
            throw new ModelMismatchException("A batch was opened, but the namespace allows no more submits.");
        }

        Expect.Number(result.ReturnValue, ++state.LastSeq, "The batch");
        state.Batches.Add(batch);
    }

    private ModelBatch? FindOpenedBy(long run) =>
        state.Runs.TryGetValue(run, out var live) ? ModelState.BatchOpenedBy(live) : null;

    private void Check(CloseBatch close, Result result)
    {
        if (!state.Namespaces.ContainsKey(close.Namespace))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        if (state.FindBatch(close.Namespace, close.Name) is not { } batch || batch.Number > state.CheckedSeq)
        {
            Expect.Code(result, ResultCode.BatchNotFound);
            return;
        }

        if (close.Cancel is null || batch is { IsCancelled: true, IsQuiet: true })
        {
            Expect.Code(result, ResultCode.Done);
            Close(batch);
        }
        else if (batch is { IsDone: true, IsQuiet: true, HasFailed: false })
        {
            Expect.Code(result, ResultCode.AlreadyFinished);
        }
        else if (bulk.Start(close.Cancel) is not (ResultCode.Done or ResultCode.Duplicate) and var rejection)
        {
            Expect.Code(result, rejection);
        }
        else
        {
            Expect.Code(result, ResultCode.Done);
            state.Cancel(batch);
        }
    }

    private void Check(AcceptBatch accept, Result result)
    {
        var batch = state.FindBatch(accept.Namespace, accept.Name);
        batch = batch?.Number > state.CheckedSeq ? null : batch;
        Expect.Code(result, batch switch
        {
            null when !state.Namespaces.ContainsKey(accept.Namespace) => ResultCode.NamespaceNotFound,
            null => ResultCode.BatchNotFound,
            { IsAccepted: true } => ResultCode.Duplicate,
            { IsCancelled: true } or { IsDone: false } or { IsQuiet: false } => ResultCode.InvalidState,
            { HasFailed: false } => ResultCode.Duplicate,
            { Run.State: not RunState.Succeeded } => ResultCode.InvalidState,
            _ => ResultCode.Done,
        });
        if (result.Code == ResultCode.Done)
        {
            batch!.IsAccepted = true;
            state.NoteProgress(batch);
        }
    }

    private void Close(ModelBatch batch)
    {
        if (!batch.IsClosed && !batch.IsOver)
        {
            batch.IsClosed = true;
            state.NoteProgress(batch);
        }
    }
}

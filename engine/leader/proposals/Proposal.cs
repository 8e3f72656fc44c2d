using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>
/// A queued command and its caller. A command that is too large for one entry, or that the engine cuts short, is
/// proposed in sequential parts, and the caller gets one combined result.
/// </summary>
internal sealed class Proposal(ulong id, string caller, Command command)
{
    // Fixed overhead per submitted job, excluding its strings.
    private const int OverheadBytesPerJob = 32;
    private const int BytesPerWaitTarget = 8;

    // What the leader holds for each job or schedule that a waiting change names, including the request.
    private const int BytesPerChangedItem = 256;

    private static readonly List<(int, long)> NoParts = [];

    private readonly TaskCompletionSource<AppliedCommand> _completion = new();
    private Command _originalCommand = command;

    // The combined result and item count of the parts applied so far.
    private Result? _partialResult;
    private List<(int EndItem, long LogIndex)>? _appliedParts;
    private int _appliedItemCount;

    public ulong Id => id;
    public string Caller => caller;

    /// <summary>
    /// Whose turn a control command takes: a namespace, or empty for the leader and administrators. A submit always
    /// takes the turn of its namespace.
    /// </summary>
    public string Owner { get; init; } = "";

    /// <summary>The command for the next entry: the whole command, or its next part.</summary>
    public Command Command { get; private set; } = command;

    /// <summary>The number of jobs, runs or items in the command.</summary>
    public int ItemCount { get; } = command switch
    {
        AckRuns ack => ack.Count + ack.Items.Length,
        InstallTimeZoneData => 1,
        SubmitBlock submit => submit.Jobs.Count,
        _ => command.CountItems(),
    };

    /// <summary>
    /// The command's approximate size in bytes; 0 for command types that clients cannot make large. Overestimates the
    /// encoded size of a SubmitBlock.
    /// </summary>
    public long EstimatedBytes { get; } = command switch
    {
        SubmitJobs submit => EstimateBytes(submit),
        SubmitBlock submit => submit.Jobs.TotalBytes + (submit.Jobs.Count * OverheadBytesPerJob),
        OpenBatch open => open.Batch.Spec.VariableFieldBytes,
        PutSchedules put => put.Schedules.Sum(
            static schedule =>
                schedule.Name.Length + schedule.Definition.Length + schedule.Job.Spec.VariableFieldBytes),
        InstallTimeZoneData install => install.Data.Length,
        PutCalendar put => put.Data.Length,
        CancelJobs or RequeueJobs or RescheduleJobs or MoveJobs or DeleteJobs or ChangeSchedules =>
            BytesPerChangedItem * command.CountItems(),
        SaveState save => save.State.Length + (BytesPerWaitTarget * (save.Suspension?.Targets.Length ?? 0)),
        SaveStep save => save.Value.Length + (BytesPerWaitTarget * (save.Suspension?.Targets.Length ?? 0)),
        SendSignal signal => signal.Value.Length,
        _ => 0,
    };

    /// <summary>The bytes that the command has in the last entry that contained it.</summary>
    public int EncodedBytes { get; set; }

    /// <summary>The namespace for which the command is written; empty for none.</summary>
    public string Payer => Command switch
    {
        SubmitJobs submit => submit.Namespace,
        SubmitBlock submit => submit.Namespace,
        PutSchedules put => put.Namespace,
        _ => Owner,
    };

    /// <summary>Whether the read budget of the last entry ended before the command's last item.</summary>
    public bool WasCutShort { get; private set; }

    /// <summary>Whether earlier commands had spent the read budget of the last entry, so no item was applied.</summary>
    public bool WasPassedOver { get; private set; }

    public Task<AppliedCommand> Completion => _completion.Task;

    /// <summary>
    /// Halves the command, deferring the rest to later entries. Returns false if it has only one item.
    /// </summary>
    public bool TryHalveCommand()
    {
        var half = Command.CountItems() / 2;
        if (half > 0)
        {
            Command = Command.Slice(..half);
        }

        return half > 0;
    }

    /// <summary>
    /// Records the engine's result. Any remaining items become the next <see cref="Command"/>; otherwise the caller
    /// gets the result.
    /// </summary>
    public void RecordResult(Result result, long index, long clockMs)
    {
        (WasCutShort, WasPassedOver) = (result.IsCutShort, result is { IsCutShort: true, Items: [] });
        if (WasPassedOver)
        {
            // Commands that wait for the read budget must not fill the entries.
            TryHalveCommand();
            return;
        }

        if (result.IsCutShort || !ReferenceEquals(Command, _originalCommand))
        {
            var count = AddPartialResult(result);
            (_appliedParts ??= []).Add((_partialResult!.Items.Length, index));

            // Items are usually of similar size, so start the next part at three times the previous item count.
            // TryHalveCommand then halves it until it fits.
            if (result.Code == ResultCode.Done && GetNextCommandPart(3 * count) is { } next)
            {
                Command = next;
                return;
            }

            result = _partialResult;
        }

        _completion.TrySetResult(new AppliedCommand(result, index, clockMs) { Parts = _appliedParts ?? NoParts });
    }

    public void Fail(Exception error)
    {
        // If part of the command was already applied, do not report an error that implies that nothing was
        // committed.
        if (_completion.TrySetException(error is NotLeaderException or CommandTooLargeException
            && _appliedItemCount > 0 ? new CommitUnknownException() : error))
        {
            // Mark the exception as observed, in case the caller is no longer awaiting the task.
            _ = _completion.Task.Exception;
        }
    }

    // Returns the number of items that were applied.
    private int AddPartialResult(Result result)
    {
        _partialResult = new Result(
            result.Code, [.. _partialResult?.Items ?? [], .. result.Items],
            [.. _partialResult?.RejectedAcks ?? [], .. result.RejectedAcks],
            result.ReturnValue);
        if (!result.IsCutShort)
        {
            _appliedItemCount += Command.CountItems();
            return Command.CountItems();
        }

        // The engine can cut a block short after any job, but a block's items are parts of many jobs.
        _originalCommand = _originalCommand is SubmitBlock block ? block.Split() : _originalCommand;
        _appliedItemCount = _partialResult.Items.Length;
        return result.Items.Length;
    }

    private Command? GetNextCommandPart(int maxItems)
    {
        var results = _partialResult!.Items;
        if (_originalCommand is SubmitJobs or SubmitBlock
            && Array.Exists(results, static item => SubmitOrder.IsLimitRejection(item.Code)))
        {
            if (_originalCommand is SubmitBlock block)
            {
                (_originalCommand, _appliedItemCount, maxItems) =
                    (block.Split(), results.Length, maxItems * JobBlock.JobsPerPart);
            }

            maxItems = RejectOutOfOrderJobs((SubmitJobs)_originalCommand, maxItems);
        }

        var end = Math.Min(_originalCommand.CountItems(), _appliedItemCount + maxItems);
        return _appliedItemCount < end ? _originalCommand.Slice(_appliedItemCount..end) : null;
    }

    // The engine applies SubmitOrder only within a part. This rejects the next jobs that would overtake a job of an
    // earlier part, and returns how many jobs follow before another such job.
    private int RejectOutOfOrderJobs(SubmitJobs submit, int maxJobs)
    {
        var results = new ItemResult[submit.Jobs.Length];
        _partialResult!.Items.CopyTo(results, 0);
        while (_appliedItemCount < results.Length && RejectionOf(_appliedItemCount) is not ResultCode.Done and var code)
        {
            results[_appliedItemCount++] = new ItemResult(code);
        }

        _partialResult = _partialResult with { Items = results[.._appliedItemCount] };
        return Enumerable.Range(_appliedItemCount, Math.Min(maxJobs, results.Length - _appliedItemCount))
            .TakeWhile(job => RejectionOf(job) == ResultCode.Done).Count();

        ResultCode RejectionOf(int job) =>
            SubmitOrder.FindEarlierRejection(submit, results.AsSpan(0, _appliedItemCount), job);
    }

    private static int EstimateBytes(SubmitJobs submit)
    {
        var bytes = submit.Queues.Sum(static name => name.Length);
        foreach (ref readonly var job in submit.Jobs.AsSpan())
        {
            bytes += OverheadBytesPerJob + job.Id.Length + job.Spec.VariableFieldBytes + (job.Child?.Group.Length ?? 0)
                + (BytesPerWaitTarget * (job.Dependencies?.Targets.Length ?? 0));
        }

        return bytes;
    }
}

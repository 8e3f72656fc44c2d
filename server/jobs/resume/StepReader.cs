using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Api;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>
/// Reads a job's raw state, steps and signals from the store. If the job finishes or starts over meanwhile, some of
/// them are missing.
/// </summary>
/// <param name="node">The leader.</param>
/// <param name="row">The job's row.</param>
internal sealed class StepReader(Replica node, SavedStateView row)
{
    private const int MaxPageBytes = 512 * 1024;
    private const int MaxShownBytes = 1_024;
    private const int MaxRecordsPerRead = 64;

    // The next byte tells whether the cut splits a character.
    private const int MaxReadBytesToShow = MaxShownBytes + 1;

    private int StepCount => row.Journal?.StepCount ?? 0;

    /// <summary>Returns a page of the steps of a running job.</summary>
    public async Task<ListStepsResponse> ListAsync(int firstIndex)
    {
        var inState = firstIndex > 0 ? [] : ParseState(await ReadStateAsync(), readsRc1: true);
        var (page, bytes) = (new ListStepsResponse { Steps = { inState ?? [] }, HasRawState = inState is null }, 0);
        await foreach (var record in ReadAsync(ValueKind.Step, Enumerable.Range(0, StepCount).Skip(firstIndex)))
        {
            page.Steps.Add(await ToStepAsync(record));
            bytes += page.Steps[^1].CalculateSize();
            if (bytes >= MaxPageBytes && record.Key.Index + 1 < StepCount)
            {
                page.NextIndex = record.Key.Index + 1;
                break;
            }
        }

        return page;
    }

    /// <summary>Returns the step of a wait that has ended, with the signal's value if that has ended it.</summary>
    public Task<Step> ReadSignalStepAsync(string name) =>
        ToStepAsync(new ValueRecord { Name = name, Status = StepStatus.AwaitsSignal });

    /// <summary>Adds the raw state, and the starts of the steps' and signals' values.</summary>
    public async Task AddDetailsAsync(Job message)
    {
        var state = await ReadStateAsync();
        (message.SavedState, message.Step) = (Wrap(state), row.Step);
        message.WaitsForSignal = node.Host.Read(engine => engine.SavedStates.FindAwaitedSignal(row.RunSeq)) ?? "";
        var steps = (ParseState(state, readsRc1: false) ?? [])
            .ConvertAll(static step => Summarize(step.State, new(default, step.Value.Memory) { Name = step.Name }));
        await foreach (var record in ReadAsync(ValueKind.Step, Enumerable.Range(0, StepCount), MaxReadBytesToShow))
        {
            steps.Add(Summarize(GetState(record), await ResolveAsync(record, MaxReadBytesToShow)));
        }

        var sleepingStep = node.Host.Read(engine => engine.Waits.FindSuspension(row.RunSeq))
            is { HasEnded: false, Targets: [] } ? row.Journal?.WaitingStep : null;
        message.Steps.Add(steps.GroupBy(static step => step.Name, static (_, versions) => versions.Last()));
        message.Steps.FirstOrDefault(step => step.Name == sleepingStep)?.State = StepState.StepWaiting;
        var received = (row.Journal?.Signals ?? []).Index().Where(static each => each.Item.Bytes > 0)
            .Select(static each => each.Index);
        await foreach (var signal in ReadAsync(ValueKind.Signal, received, MaxReadBytesToShow))
        {
            var it = Summarize(default, signal);
            message.Signals.Add(new JobSignal { Name = it.Name, Value = it.Value, ValueBytes = it.ValueBytes });
        }
    }

    private static JobStep Summarize(StepState state, ValueRecord record) => new()
    {
        Name = record.Name,
        State = state,
        Value = ByteString.CopyFrom(Utf8Text.Cut(record.Value, MaxShownBytes).Span),
        ValueBytes = record.Value.Length + record.OmittedBytes,
    };

    private static ByteString Wrap(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private async Task<ReadOnlyMemory<byte>> ReadStateAsync() =>
        row.StateKey is { } key ? (await node.RecordReader.ReadValuesAsync([key]))[0].Value : row.State;

    private List<Step>? ParseState(ReadOnlyMemory<byte> state, bool readsRc1)
    {
        var steps = StateSteps.Parse(state, readsRc1);
        steps?.ForEach(step => step.State = GetState(step.State, mayWait: row.Journal is null or { WaitingStep: "" }));
        return steps;
    }

    // The cluster keeps only the last suspension's outcome, so any other step must wait again.
    private static StepState GetState(StepState saved, bool mayWait) =>
        saved == StepState.StepWaiting && !mayWait ? StepState.StepStarted : saved;

    private StepState GetState(ValueRecord step) => step.Status == StepStatus.AwaitsSignal
        ? StepState.StepFinished
        : GetState((StepState)step.Status, mayWait: step.Name == row.Journal!.WaitingStep);

    private async Task<Step> ToStepAsync(ValueRecord step) => new()
    {
        Name = step.Name,
        State = GetState(step),
        Value = Wrap((await ResolveAsync(step, int.MaxValue)).Value),
    };

    // The value of a wait is in its signal's record.
    private async ValueTask<ValueRecord> ResolveAsync(ValueRecord step, int maxBytes)
    {
        var index = step.Status == StepStatus.AwaitsSignal ? row.Journal!.FindSignal(step.Name!) : -1;
        if (index < 0 || row.Journal!.Signals[index].Bytes == 0)
        {
            return step;
        }

        var signals = await node.RecordReader.ReadValuesAsync([row.GetKey(ValueKind.Signal, index)], maxBytes);
        return signals[0] with { Name = step.Name };
    }

    private async IAsyncEnumerable<ValueRecord> ReadAsync(
        ValueKind kind, IEnumerable<int> indexes, int maxBytes = int.MaxValue)
    {
        // The sizes of single records are unknown, so only a job with few bytes in all is read in large chunks.
        var isSmall = row.Journal is null || row.Journal.StepBytes + row.Journal.SignalBytes <= MaxPageBytes;
        foreach (var keys in indexes.Select(index => row.GetKey(kind, index)).Chunk(isSmall ? MaxRecordsPerRead : 1))
        {
            var records = await node.RecordReader.ReadValuesAsync(keys, maxBytes);
            foreach (var record in records.Where(static each => each.Key != default))
            {
                yield return record;
            }
        }
    }
}

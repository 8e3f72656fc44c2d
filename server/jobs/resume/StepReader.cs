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

    private int StepCount => row.Journal?.StepCount ?? 0;

    /// <summary>Returns a page of the steps of a running job.</summary>
    public async Task<ListStepsResponse> ListAsync(int firstIndex)
    {
        var inState = firstIndex > 0 ? [] : ParseState(await ReadStateAsync());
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
    public async Task<Step> ReadSignalStepAsync(string name)
    {
        var index = row.Journal!.FindSignal(name);
        var signal = index < 0 || row.Journal.Signals[index].Bytes == 0
            ? default
            : (await node.RecordReader.ReadValuesAsync([row.GetKey(ValueKind.Signal, index)]))[0];
        return new Step { Name = name, State = StepState.StepFinished, Value = Wrap(signal.Value) };
    }

    /// <summary>Adds the raw state, and the starts of the steps' and signals' values.</summary>
    public async Task AddDetailsAsync(Job message)
    {
        var state = await ReadStateAsync();
        (message.SavedState, message.Step) = (Wrap(state), row.Step);
        message.WaitsForSignal = node.Host.Read(engine => engine.SavedStates.FindAwaitedSignal(row.RunSeq)) ?? "";
        var steps = (ParseState(state) ?? []).ConvertAll(Summarize);
        await foreach (var record in ReadAsync(ValueKind.Step, Enumerable.Range(0, StepCount)))
        {
            steps.Add(Summarize(await ToStepAsync(record)));
        }

        var sleepingStep = node.Host.Read(engine => engine.Waits.FindSuspension(row.RunSeq))
            is { HasEnded: false, Targets: [] } ? row.Journal?.WaitingStep : null;
        message.Steps.Add(steps.GroupBy(static step => step.Name, static (_, versions) => versions.Last()));
        message.Steps.FirstOrDefault(step => step.Name == sleepingStep)?.State = StepState.StepWaiting;
        var received = (row.Journal?.Signals ?? []).Index().Where(static each => each.Item.Bytes > 0);
        await foreach (var signal in ReadAsync(ValueKind.Signal, received.Select(static each => each.Index)))
        {
            var value = signal.Value;
            message.Signals.Add(
                new JobSignal { Name = signal.Name, Value = CopyStart(value), ValueBytes = value.Length });
        }
    }

    private static JobStep Summarize(Step step) => new()
    {
        Name = step.Name,
        State = step.State,
        Value = CopyStart(step.Value.Memory),
        ValueBytes = step.Value.Length,
    };

    private static ByteString Wrap(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private static ByteString CopyStart(ReadOnlyMemory<byte> value) =>
        ByteString.CopyFrom(Utf8Text.Cut(value, MaxShownBytes).Span);

    private async Task<ReadOnlyMemory<byte>> ReadStateAsync() =>
        row.StateKey is { } key ? (await node.RecordReader.ReadValuesAsync([key]))[0].Value : row.State;

    private List<Step>? ParseState(ReadOnlyMemory<byte> state)
    {
        var steps = StateSteps.Parse(state);
        steps?.ForEach(step => step.State = GetState(step.State, mayWait: row.Journal is null or { WaitingStep: "" }));
        return steps;
    }

    // The cluster keeps only the last suspension's outcome, so any other step must wait again.
    private static StepState GetState(StepState saved, bool mayWait) =>
        saved == StepState.StepWaiting && !mayWait ? StepState.StepStarted : saved;

    private async ValueTask<Step> ToStepAsync(ValueRecord record) => record.Status == StepStatus.AwaitsSignal
        ? await ReadSignalStepAsync(record.Name!)
        : new Step
        {
            Name = record.Name,
            State = GetState((StepState)record.Status, mayWait: record.Name == row.Journal!.WaitingStep),
            Value = Wrap(record.Value),
        };

    private async IAsyncEnumerable<ValueRecord> ReadAsync(ValueKind kind, IEnumerable<int> indexes)
    {
        // The sizes of single records are unknown, so only a job with few bytes in all is read in large chunks.
        var isSmall = row.Journal is null || row.Journal.StepBytes + row.Journal.SignalBytes <= MaxPageBytes;
        foreach (var keys in indexes.Select(index => row.GetKey(kind, index)).Chunk(isSmall ? MaxRecordsPerRead : 1))
        {
            var records = await node.RecordReader.ReadValuesAsync(keys);
            foreach (var record in records.Where(static each => each.Key != default))
            {
                yield return record;
            }
        }
    }
}

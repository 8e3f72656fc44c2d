using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Sched.Wire.Api.Json;

namespace Sched.Sdk.Internal;

/// <summary>
/// The steps of a job as one attempt knows them: those that it has read from the cluster, and its own saves. If the
/// cluster rejects a save, the attempt ends.
/// </summary>
internal sealed class SavedSteps(JobContext job)
{
    public const int MaxSteps = 1_000;
    public static readonly int MaxValueBytes = FieldRanges.Step.ValueLength.Max;

    private const int MaxDepth = 4_096;

    private static readonly JsonWriterOptions Compact =
        new() { Encoder = MinimalJsonEncoder.Instance, MaxDepth = MaxDepth };

    // Protects _steps, and keeps saves from several threads in the order of their changes.
    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, V1.Step> _steps = new(StringComparer.Ordinal);
    private Task _lastSave = Task.CompletedTask;
    private bool _isLoaded = !job.HasSaved;
    private volatile bool _mustAsk = !job.HasSaved;

    /// <summary>The names in the order in which the steps first saved. Use it only between steps.</summary>
    public ICollection<string> Names => _steps.Keys;

    /// <summary>Returns a value as compact JSON.</summary>
    public static ByteString Serialize(object? value, JsonTypeInfo type)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, Compact);
        Parse(CheckedJson.Write(value, type)).WriteTo(json);
        json.Flush();
        return UnsafeByteOperations.UnsafeWrap(buffer.WrittenMemory);
    }

    /// <exception cref="JsonException">The text is not JSON.</exception>
    public static JsonElement Parse(ReadOnlySpan<byte> json) =>
        JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = MaxDepth });

    public V1.Step? Find(string name)
    {
        lock (_lock)
        {
            return _steps.GetValueOrDefault(name);
        }
    }

    /// <summary>Reads the steps of earlier attempts, unless it has done so.</summary>
    public async Task LoadAsync()
    {
        for (var page = new V1.ListStepsResponse(); !_isLoaded; _isLoaded = page.NextIndex == 0)
        {
            page = await job.DecodeAsync(await job.ListStepsAsync(page.NextIndex));
            _mustAsk = _mustAsk || page.ShortOfSpace;
            foreach (var step in page.HasRawState ? throw job.Unreadable("the job's raw state", null) : page.Steps)
            {
                _steps[step.Name] = step;
            }
        }
    }

    /// <summary>Makes the job save before its next step, which tells the cluster that it has moved on.</summary>
    public void AskBeforeNextStep() => _mustAsk = true;

    /// <summary>Lets the cluster end the attempt, if the job cannot save or space is short.</summary>
    public Task AskIfNeededAsync(string name) =>
        _mustAsk ? SendAsync(new V1.SaveStepRequest(), name, CancellationToken.None) : Task.CompletedTask;

    public Task SaveAsync(V1.Step step, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            _steps[step.Name] = step;
            var previous = job.Encoder.HasCodec ? _lastSave : Task.CompletedTask;
            return _lastSave = SendAfterAsync(previous, new V1.SaveStepRequest { Step = step }, cancellationToken);
        }
    }

    /// <summary>Saves a step that suspends the job. Returns only if the job already has the awaited signal.</summary>
    public async Task SuspendAsync(V1.SaveStepRequest request, CancellationToken cancellationToken)
    {
        await job.PrepareSuspensionAsync();
        var response = await SendAsync(request, request.Step.Name, cancellationToken);
        _steps[request.Step.Name] = await job.DecodeAsync(response.Step, cancellationToken);
    }

    // A codec can take longer for an earlier value.
    private async Task SendAfterAsync(Task previous, V1.SaveStepRequest request, CancellationToken cancellationToken)
    {
        await previous.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await SendAsync(request, request.Step.Name, cancellationToken);
    }

    private async Task<V1.SaveStepResponse> SendAsync(
        V1.SaveStepRequest request, string name, CancellationToken cancellationToken)
    {
        if (job.Encoder.HasCodec && request.Step is { } step)
        {
            request.Step = new V1.Step(step) { Value = await job.EncodeAsync(step.Value, $"{job.Id}/{name}") };
        }

        var response = await job.SaveStepAsync(request, name, cancellationToken);
        _mustAsk = response.ShortOfSpace;
        return response;
    }
}

using System.Text;
using Google.Protobuf;

namespace Sched.Sdk.Internal;

/// <summary>
/// Applies a codec to the values of requests. Without a codec, it returns what it is given. The methods throw
/// <see cref="CodecException"/>, and never change their arguments.
/// <para>
/// A <i>scope</i> identifies what the cluster compares a value for, such as a job's ID. It is part of the fingerprint,
/// so that fingerprints do not reveal equal values in different jobs. It is empty if the value is never compared.
/// </para>
/// </summary>
internal sealed class PayloadEncoder(IPayloadCodec? codec)
{
    /// <summary>Starts a schedule's scope, so that a codec can have the schedule encrypted with a new key.</summary>
    public const char ScheduleMark = '\u0001';

    private const int FingerprintBytes = 16;
    private const int MaxNameChars = 64;

    // An error is encoded in two parts, because the copy in a follow-up's header has only its first KiB.
    private const int FirstErrorPartBytes = 384;
    private const int MaxErrorBytes = 3_072;

    private readonly IPayloadCodec? _codec = codec is null
        || (codec.Name is { Length: > 0 and <= MaxNameChars } name
            && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_'))
        ? codec
        : throw new ArgumentException(
            $"The codec's name is '{codec.Name}', but must have 1 to {MaxNameChars} letters, digits, '.', '-' or '_'.");

    public bool HasCodec => _codec is not null;

    /// <summary>An empty value stays empty.</summary>
    public ValueTask<ByteString> EncodeAsync(
        ByteString value, string key, string scope, CancellationToken cancellationToken) =>
        value.IsEmpty ? new(value) : EncodePayloadAsync(value, key, scope, cancellationToken);

    /// <summary>Also encodes an empty payload, which keeps its job from workers without the codec.</summary>
    public async ValueTask<ByteString> EncodePayloadAsync(
        ByteString value, string key, string scope, CancellationToken cancellationToken) =>
        _codec is null || UndecodedValues.Has(value)
            ? value
            : ByteString.CopyFromUtf8(await FormatAsync(_codec, value.Memory, key, scope, cancellationToken));

    /// <summary>Returns the job with its payload and those of its follow-ups encoded.</summary>
    public async ValueTask<V1.JobSpec?> EncodeAsync(
        V1.JobSpec? job, string inheritedKey, string scope, CancellationToken cancellationToken)
    {
        var key = job?.Key.OrNull() ?? inheritedKey;
        return _codec is null || job is null ? job : new V1.JobSpec(job)
        {
            Payload = await EncodePayloadAsync(job.Payload, key, scope, cancellationToken),
            OnSuccess = await EncodeAsync(job.OnSuccess, key, scope, cancellationToken),
            OnDead = await EncodeAsync(job.OnDead, key, scope, cancellationToken),
        };
    }

    /// <summary>Encodes the jobs in a request, or in a part of one. Other messages stay as they are.</summary>
    public async ValueTask<T> EncodeAsync<T>(T message, CancellationToken cancellationToken)
        where T : class?
    {
        return _codec is null || message is null ? message : (T)(object)(message switch
        {
            V1.JobSpec job => (await EncodeAsync(job, "", job.Id, cancellationToken))!,
            V1.ScheduleSpec schedule => new V1.ScheduleSpec(schedule)
            {
                Job = await EncodeAsync(schedule.Job, "", $"{ScheduleMark}{schedule.Name}", cancellationToken),
            },
            V1.PutSchedule put => new V1.PutSchedule(put)
            {
                Schedule = await EncodeAsync(put.Schedule, cancellationToken),
            },
            V1.OpenBatchRequest open => new V1.OpenBatchRequest(open)
            {
                OnSuccess = await EncodeAsync(open.OnSuccess, "", open.Name, cancellationToken),
                OnFinish = await EncodeAsync(open.OnFinish, "", open.Name, cancellationToken),
            },
            V1.SubmitJobsRequest submit => await EncodeAllAsync(submit.Clone(), static each => each.Jobs),
            V1.PutSchedulesRequest puts => await EncodeAllAsync(puts.Clone(), static each => each.Schedules),
            V1.ApplyScheduleSetRequest set => await EncodeAllAsync(set.Clone(), static each => each.Schedules),
            _ => (object)message,
        });

        async ValueTask<TRequest> EncodeAllAsync<TRequest, TItem>(TRequest copy, Func<TRequest, IList<TItem>> itemsOf)
            where TItem : class
        {
            var items = itemsOf(copy);
            for (var i = 0; i < items.Count; i++)
            {
                items[i] = await EncodeAsync(items[i], cancellationToken);
            }

            return copy;
        }
    }

    /// <summary>Encodes an attempt's error. Never throws.</summary>
    public async ValueTask<string> EncodeErrorAsync(string error, string key)
    {
        if (_codec is null || error.Length == 0)
        {
            return error;
        }

        var bytes = Encoding.UTF8.GetBytes(error).AsMemory();
        var headline = (bytes.Span.StartsWith("RUN_TIMEOUT"u8) ? "RUN_TIMEOUT: " : "") + EncodedValue.ErrorHeadline;
        var (split, end) = (Math.Min(bytes.Length, FirstErrorPartBytes), Math.Min(bytes.Length, MaxErrorBytes));
        try
        {
            var text = $"{headline}\n{await FormatAsync(_codec, bytes[..split], key, "", default)}";
            return split == end ? text : $"{text}\n{await FormatAsync(_codec, bytes[split..end], key, "", default)}";
        }
        catch (CodecException failure)
        {
            return $"{headline} Its text was lost. {failure.Message}";
        }
    }

    /// <summary>Returns the secret that keeps the hashes of a job's children from revealing their payloads.</summary>
    public async ValueTask<byte[]> GetSaltOfChildrenAsync(
        string parentId, string key, CancellationToken cancellationToken) => _codec is null
        ? []
        : await FingerprintAsync(_codec, Encoding.UTF8.GetBytes($"\0{parentId}"), key, cancellationToken);

    /// <summary>Decodes an <see cref="EncodedValue"/>.</summary>
    public ValueTask<byte[]> DecodeAsync(string value, CancellationToken cancellationToken)
    {
        var fields = value.Split(':');
        var name = fields.ElementAtOrDefault(1);
        return _codec is not null && _codec.Name == name
            ? CallAsync(isDecoding: true, Decode, cancellationToken)
            : throw new CodecException(
                wasDecoding: true, $"It was encoded with '{name}', which is not this client's codec. Configure it.");

        ValueTask<byte[]> Decode() => _codec.DecodeAsync(
            Convert.FromBase64String(fields[4]), Encoding.UTF8.GetString(Convert.FromBase64String(fields[2])),
            cancellationToken);
    }

    private static async ValueTask<string> FormatAsync(
        IPayloadCodec codec, ReadOnlyMemory<byte> data, string key, string scope, CancellationToken cancellationToken)
    {
        var fingerprint = scope.Length == 0
            ? []
            : await FingerprintAsync(
                codec, [.. Encoding.UTF8.GetBytes(scope), 0, .. data.Span], key, cancellationToken);
        var encoded = await CallAsync(false, () => codec.EncodeAsync(data, key, cancellationToken), cancellationToken);
        return string.Join(
            ':', Encoding.ASCII.GetString(EncodedValue.Prefix) + codec.Name,
            Convert.ToBase64String(Encoding.UTF8.GetBytes(key)), Convert.ToBase64String(fingerprint),
            Convert.ToBase64String(encoded));
    }

    private static async ValueTask<byte[]> FingerprintAsync(
        IPayloadCodec codec, byte[] data, string key, CancellationToken cancellationToken) =>
        await CallAsync(false, () => codec.FingerprintAsync(data, key, cancellationToken), cancellationToken)
            is { Length: >= FingerprintBytes } hash
            ? hash[..FingerprintBytes]
            : throw new CodecException(false, $"The codec's fingerprint needs at least {FingerprintBytes} bytes.");

    private static async ValueTask<byte[]> CallAsync(
        bool isDecoding, Func<ValueTask<byte[]>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call();
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new CodecException(isDecoding, error.Message, error);
        }
    }
}

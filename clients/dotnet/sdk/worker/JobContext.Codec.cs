using Google.Protobuf;

namespace Sched.Sdk;

/// <content>Applies the worker's codec to what the handler reads and returns.</content>
public sealed partial class JobContext
{
    /// <summary>The worker's codec; none in a context for a test.</summary>
    internal PayloadEncoder Encoder => field ??= new(Lease?.Holder?.Worker.Options.Codec);

    /// <summary>Decodes the payload and the predecessor's outcome. A failure ends the attempt.</summary>
    internal async Task DecodeAsync() => await DecodeAsync(Proto, Lease!.Stop.Token);

    /// <summary>Decodes a response, after which the job could resume. A failure ends the attempt.</summary>
    internal Task<T> DecodeAsync<T>(T response, CancellationToken cancellationToken = default) =>
        WithCodecAsync(() => new ResponseDecoder(Encoder, mustDecode: true, cancellationToken).DecodeAsync(response));

    /// <summary>Ends the attempt if the codec fails, even if the handler catches the exception.</summary>
    internal async Task<T> WithCodecAsync<T>(Func<ValueTask<T>> call)
    {
        try
        {
            return await call();
        }
        catch (CodecException error)
        {
            var result = error.ToResult();
            throw EndWith(
                result.Kind == JobResultKind.Fail ? error : new JobSuspendedException(error.Message, error), result);
        }
    }

    /// <summary>Returns the handler's result with its output encoded. A failure ends the attempt.</summary>
    internal async Task<JobResult> EncodeOutputAsync(JobResult result) => result.WholeOutput.IsEmpty
        ? result
        : JobResult.Success((await EncodeAsync(result.WholeOutput, scope: "")).Span);

    /// <summary>Encodes a value of this job. A failure ends the attempt.</summary>
    internal Task<ByteString> EncodeAsync(ByteString value, string scope) =>
        WithCodecAsync(() => Encoder.EncodeAsync(value, Key, scope, CancellationToken.None));
}

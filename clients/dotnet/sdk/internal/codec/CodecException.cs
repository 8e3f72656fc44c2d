namespace Sched.Sdk.Internal;

/// <summary>A value could not be encoded or decoded. Unless its key was deleted, a later call may succeed.</summary>
#pragma warning disable CA1032, CA1064 // Applications catch it as a SchedException.
internal sealed class CodecException(bool wasDecoding, string problem, Exception? cause = null) : SchedException(
    cause is KeyDeletedException ? ErrorCode.FailedPrecondition : ErrorCode.Unavailable, "",
    $"CODEC_FAILED: cannot {(wasDecoding ? "decode" : "encode")} a value. {problem}", null, cause)
#pragma warning restore CA1032, CA1064
{
    /// <summary>The outcome of an attempt that needed the value.</summary>
    public JobResult ToResult() => (!IsTransient ? JobResult.Fail(Message)
        : wasDecoding ? JobResult.Unsupported(Message)
        : JobResult.Retry(Message)).From(ErrorSource.Codec);
}

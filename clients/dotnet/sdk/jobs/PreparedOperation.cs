namespace Sched.Sdk;

/// <summary>An operation that was not sent yet; see <see cref="SchedClient.PrepareSubmit"/>.</summary>
/// <param name="Bytes">The serialized operation.</param>
/// <param name="Version">
/// Orders the operations on one unique key, schedule name, key override or key pause: the cluster ignores an operation
/// whose version is not higher than the last. A job with a version needs <see cref="UniqueConflict.Latest"/>. Default:
/// 0, unordered.
/// </param>
public sealed record PreparedOperation(ReadOnlyMemory<byte> Bytes, long Version = 0)
{
    /// <summary>
    /// Headers that are added to a job when it is sent, for facts that were unknown when it was prepared. They are part
    /// of the job's content. Other operations ignore them. Default: none.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>
    /// Whether the operation is a job that the cluster discards if its unique key is in use. The cluster keeps no
    /// record of a discarded job, so it may accept the job when it is sent again.
    /// </summary>
    public bool CanBeDiscarded => SchedClient.CanBeDiscarded(this);

    /// <summary>
    /// The unique key of the operation's job, or the unique key that it cancels; otherwise null. Apply a key's
    /// operations one after the other, unless all of them have a version.
    /// </summary>
    public string? UniqueKey => SchedClient.FindUniqueKey(this);

    /// <summary>
    /// The dependencies of the operation's jobs, or the job that it signals; otherwise null. Apply the operations that
    /// create them first.
    /// </summary>
    public WaitTargets? After => SchedClient.FindDependencies(this);

    /// <summary>
    /// Returns an operation that only a client with a <see cref="SchedClientOptions.Codec"/> sends. Its stored bytes
    /// stay clear, because the codec is applied when it is sent.
    /// </summary>
    public PreparedOperation RequireCodec() => SchedClient.RequireCodec(this);
}

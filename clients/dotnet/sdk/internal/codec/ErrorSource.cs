namespace Sched.Sdk.Internal;

/// <summary>Who wrote an attempt's error, which decides whether a worker with a codec encodes it.</summary>
internal enum ErrorSource
{
    /// <summary>It is encoded with <see cref="JobWorkerOptions.EncodeErrors"/>.</summary>
    Handler,

    /// <summary>It can quote a value, so it is always encoded.</summary>
    Client,

    /// <summary>It stays clear, because it explains why nothing can be decoded.</summary>
    Codec,
}

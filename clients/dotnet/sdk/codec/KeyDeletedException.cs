namespace Sched.Sdk;

/// <summary>
/// Throw this from an <see cref="IPayloadCodec"/> if an encryption key is gone for good. A job that needs the key fails
/// permanently.
/// </summary>
public sealed class KeyDeletedException : Exception
{
    /// <summary>Creates an exception with a general message.</summary>
    public KeyDeletedException()
        : base("The encryption key was deleted.")
    {
    }

    /// <summary>Creates an exception.</summary>
    /// <param name="message">Says which key is gone. It becomes the job's error, and is not encoded.</param>
    public KeyDeletedException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with a cause.</summary>
    /// <param name="message">Says which key is gone. It becomes the job's error, and is not encoded.</param>
    /// <param name="innerException">The cause.</param>
    public KeyDeletedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}

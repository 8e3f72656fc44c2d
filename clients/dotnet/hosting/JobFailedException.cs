namespace Sched.Hosting;

/// <summary>Thrown by a handler to fail its job permanently. The job becomes dead without further retries.</summary>
public sealed class JobFailedException : Exception
{
    /// <summary>Creates an exception without a reason.</summary>
    public JobFailedException()
    {
    }

    /// <summary>Creates an exception with a reason.</summary>
    /// <param name="message">A human-readable reason, truncated to 5 KiB.</param>
    public JobFailedException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with a reason and its cause.</summary>
    /// <param name="message">A human-readable reason, truncated to 5 KiB.</param>
    /// <param name="innerException">The cause. Only the reason is sent to the cluster.</param>
    public JobFailedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>The reason without the serializer's error, which can quote a value; null if it has none.</summary>
    internal string? Summary { get; private init; }

    internal static JobFailedException OfSerializer(string summary, Exception error) =>
        new($"{summary}: {error.Message}", error) { Summary = summary };
}

using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Handles the jobs that <see cref="IJobClient"/> submits for a message type. Dependency injection creates an instance
/// per attempt, in its own scope. A message type has exactly one handler.
/// </summary>
/// <typeparam name="T">The message, which is stored as JSON.</typeparam>
/// <example>
/// <code>
/// public sealed record OrderPlaced(int OrderId);
///
/// public sealed class SendReceipt(ILogger&lt;SendReceipt&gt; logger) : IJob&lt;OrderPlaced&gt;
/// {
///     public Task RunAsync(OrderPlaced message, JobContext job, CancellationToken cancellationToken)
///     {
///         logger.LogInformation("Order {OrderId}, attempt {Attempt}", message.OrderId, job.Attempt);
///         return Task.CompletedTask;
///     }
/// }
/// </code>
/// </example>
public interface IJob<in T>
{
    /// <summary>
    /// Runs the job, which succeeds when the task completes. If it throws, the job is retried according to its
    /// <see cref="RetryPolicy"/>, unless the exception is a <see cref="JobFailedException"/>.
    /// </summary>
    /// <param name="message">The message that was submitted.</param>
    /// <param name="job">The job: its ID, its attempt and its fencing token.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the handler should stop. <see cref="JobContext.StopReason"/> gives the reason.
    /// </param>
    Task RunAsync(T message, JobContext job, CancellationToken cancellationToken);
}

/// <summary>Handles jobs without a message, such as schedule runs.</summary>
public interface IJob
{
    /// <summary>Runs the job; see <see cref="IJob{T}.RunAsync"/>.</summary>
    /// <param name="job">The job: its ID, its attempt and its fencing token.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the handler should stop. <see cref="JobContext.StopReason"/> gives the reason.
    /// </param>
    Task RunAsync(JobContext job, CancellationToken cancellationToken);
}

/// <summary>Declares the result type of a message, so that <c>EnqueueAsync</c> can infer it.</summary>
/// <typeparam name="TResult">The result type.</typeparam>
#pragma warning disable CA1040 // An attribute cannot drive type inference.
public interface IReturns<TResult>;
#pragma warning restore CA1040

/// <summary>Like <see cref="IJob{T}"/>, for a handler that returns a result.</summary>
/// <typeparam name="TMessage">The message, which is stored as JSON.</typeparam>
/// <typeparam name="TResult">The result, up to 256 KiB as JSON. It commits together with the job's success.</typeparam>
/// <example>
/// <code>
/// var quote = await jobs.EnqueueAsync(new Quote(6), new() { Id = "request-17" });
/// Price price = await quote.GetResultAsync(cancellationToken);
///
/// public sealed record Quote(int Items) : IReturns&lt;Price&gt;;
///
/// public sealed record Price(decimal Total);
///
/// public sealed class Quotes : IJob&lt;Quote, Price&gt;
/// {
///     public Task&lt;Price&gt; RunAsync(Quote message, JobContext job, CancellationToken cancellationToken) =&gt;
///         Task.FromResult(new Price(message.Items * 7m));
/// }
/// </code>
/// </example>
public interface IJob<in TMessage, TResult>
    where TMessage : IReturns<TResult>
{
    /// <summary>Runs the job and returns its result; see <see cref="IJob{T}.RunAsync"/>.</summary>
    /// <param name="message">The message that was submitted.</param>
    /// <param name="job">The job: its ID, its attempt and its fencing token.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the handler should stop. <see cref="JobContext.StopReason"/> gives the reason.
    /// </param>
    Task<TResult> RunAsync(TMessage message, JobContext job, CancellationToken cancellationToken);
}

using System.Runtime.CompilerServices;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Lets a handler run messages as its children. Each method submits the children once, suspends the job without using a
/// slot or an attempt, and returns when the handler runs again after all children have finished. See
/// <see cref="JobContext.RunChildrenAsync(string, IEnumerable{JobRequest}, CancellationToken)"/> for the exceptions.
/// </summary>
/// <example>
/// <code>
/// public sealed record Book(int Pages);
///
/// public sealed record CountWords(int Page) : IReturns&lt;int&gt;;
///
/// public sealed class Books : IJob&lt;Book&gt;
/// {
///     public async Task RunAsync(Book message, JobContext job, CancellationToken cancellationToken)
///     {
///         var pages = Enumerable.Range(1, message.Pages).Select(page =&gt; new CountWords(page));
///         var words = await job.RunChildrenAsync&lt;CountWords, int&gt;("count", pages);
///         await job.StepAsync("report", () =&gt; job.Print($"{words.Sum()} words"));
///     }
/// }
/// </code>
/// </example>
public static class JobContextChildExtensions
{
    /// <summary>Runs children, and returns their results in order.</summary>
    /// <typeparam name="TMessage">The message type. Its <see cref="JobAttribute"/> applies.</typeparam>
    /// <typeparam name="TResult">The result type.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">
    /// The options of all children. Default: they inherit the parent's queue, fairness key, priority and headers.
    /// </param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    /// <exception cref="ChildFailedException">All children have finished, and some have not succeeded.</exception>
    public static Task<IReadOnlyList<TResult>> RunChildrenAsync<TMessage, TResult>(
        this JobContext job,
        string name,
        IEnumerable<TMessage> messages,
        JobOptions? options = null,
        CancellationToken cancellationToken = default)
        where TMessage : IReturns<TResult> =>
        job.RunChildrenAsync<TMessage, TResult>(
            name, messages, JobOptions.ForAll<TMessage>(options), cancellationToken);

    /// <summary>Like the overload with options, for children that have none.</summary>
    public static Task<IReadOnlyList<TResult>> RunChildrenAsync<TMessage, TResult>(
        this JobContext job, string name, IEnumerable<TMessage> messages, CancellationToken cancellationToken)
        where TMessage : IReturns<TResult> =>
        job.RunChildrenAsync<TMessage, TResult>(name, messages, (JobOptions?)null, cancellationToken);

    /// <summary>Runs children, and returns their results in order.</summary>
    /// <typeparam name="TMessage">The message type. Its <see cref="JobAttribute"/> applies.</typeparam>
    /// <typeparam name="TResult">The result type.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">Returns the options of one child.</param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    /// <exception cref="ChildFailedException">All children have finished, and some have not succeeded.</exception>
    public static Task<IReadOnlyList<TResult>> RunChildrenAsync<TMessage, TResult>(
        this JobContext job,
        string name,
        IEnumerable<TMessage> messages,
        Func<TMessage, JobOptions?> options,
        CancellationToken cancellationToken = default)
        where TMessage : IReturns<TResult>
    {
        ArgumentNullException.ThrowIfNull(job);
        return job.RunChildrenAsync<TResult>(name, ToJobs(job, messages, options), cancellationToken);
    }

    /// <summary>Runs children, and returns their results in order.</summary>
    /// <typeparam name="TResult">The result type.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">
    /// The options of all children. Default: they inherit the parent's queue, fairness key, priority and headers.
    /// </param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    /// <exception cref="ChildFailedException">All children have finished, and some have not succeeded.</exception>
    [OverloadResolutionPriority(1)]
    public static Task<IReadOnlyList<TResult>> RunChildrenAsync<TResult>(
        this JobContext job,
        string name,
        IEnumerable<IReturns<TResult>> messages,
        JobOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(job);
        return job.RunChildrenAsync<TResult>(name, ToJobs(job, messages, options), cancellationToken);
    }

    /// <summary>Like the overload with options, for children that have none.</summary>
    [OverloadResolutionPriority(1)]
    public static Task<IReadOnlyList<TResult>> RunChildrenAsync<TResult>(
        this JobContext job,
        string name,
        IEnumerable<IReturns<TResult>> messages,
        CancellationToken cancellationToken) =>
        job.RunChildrenAsync(name, messages, (JobOptions?)null, cancellationToken);

    /// <summary>Runs children, without reading their results.</summary>
    /// <typeparam name="TMessage">The message type. Its <see cref="JobAttribute"/> applies.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">
    /// The options of all children. Default: they inherit the parent's queue, fairness key, priority and headers.
    /// </param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    /// <exception cref="ChildFailedException">All children have finished, and some have not succeeded.</exception>
    public static Task RunChildrenAsync<TMessage>(
        this JobContext job,
        string name,
        IEnumerable<TMessage> messages,
        JobOptions? options = null,
        CancellationToken cancellationToken = default) =>
        job.RunChildrenAsync(name, messages, JobOptions.ForAll<TMessage>(options), cancellationToken);

    /// <summary>Like the overload with options, for children that have none.</summary>
    public static Task RunChildrenAsync<TMessage>(
        this JobContext job, string name, IEnumerable<TMessage> messages, CancellationToken cancellationToken) =>
        job.RunChildrenAsync(name, messages, (JobOptions?)null, cancellationToken);

    /// <summary>Runs children, without reading their results.</summary>
    /// <typeparam name="TMessage">The message type. Its <see cref="JobAttribute"/> applies.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">Returns the options of one child.</param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    /// <exception cref="ChildFailedException">All children have finished, and some have not succeeded.</exception>
    public static Task RunChildrenAsync<TMessage>(
        this JobContext job,
        string name,
        IEnumerable<TMessage> messages,
        Func<TMessage, JobOptions?> options,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(job);
        return job.RunChildrenAsync(name, ToJobs(job, messages, options), cancellationToken);
    }

    /// <summary>Runs children, and returns their outcomes in order instead of throwing for a failure.</summary>
    /// <typeparam name="TMessage">The message type. Its <see cref="JobAttribute"/> applies.</typeparam>
    /// <typeparam name="TResult">The result type.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">
    /// The options of all children. Default: they inherit the parent's queue, fairness key, priority and headers.
    /// </param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    public static Task<IReadOnlyList<ChildOutcome<TResult>>> RunChildrenWithOutcomesAsync<TMessage, TResult>(
        this JobContext job,
        string name,
        IEnumerable<TMessage> messages,
        JobOptions? options = null,
        CancellationToken cancellationToken = default)
        where TMessage : IReturns<TResult> =>
        job.RunChildrenWithOutcomesAsync<TMessage, TResult>(
            name, messages, JobOptions.ForAll<TMessage>(options), cancellationToken);

    /// <summary>Like the overload with options, for children that have none.</summary>
    public static Task<IReadOnlyList<ChildOutcome<TResult>>> RunChildrenWithOutcomesAsync<TMessage, TResult>(
        this JobContext job, string name, IEnumerable<TMessage> messages, CancellationToken cancellationToken)
        where TMessage : IReturns<TResult> =>
        job.RunChildrenWithOutcomesAsync<TMessage, TResult>(name, messages, (JobOptions?)null, cancellationToken);

    /// <summary>Runs children, and returns their outcomes in order instead of throwing for a failure.</summary>
    /// <typeparam name="TMessage">The message type. Its <see cref="JobAttribute"/> applies.</typeparam>
    /// <typeparam name="TResult">The result type.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">Returns the options of one child.</param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    public static Task<IReadOnlyList<ChildOutcome<TResult>>> RunChildrenWithOutcomesAsync<TMessage, TResult>(
        this JobContext job,
        string name,
        IEnumerable<TMessage> messages,
        Func<TMessage, JobOptions?> options,
        CancellationToken cancellationToken = default)
        where TMessage : IReturns<TResult>
    {
        ArgumentNullException.ThrowIfNull(job);
        return job.RunChildrenWithOutcomesAsync<TResult>(name, ToJobs(job, messages, options), cancellationToken);
    }

    /// <summary>Runs children, and returns their outcomes in order instead of throwing for a failure.</summary>
    /// <typeparam name="TResult">The result type.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">
    /// The options of all children. Default: they inherit the parent's queue, fairness key, priority and headers.
    /// </param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    [OverloadResolutionPriority(1)]
    public static Task<IReadOnlyList<ChildOutcome<TResult>>> RunChildrenWithOutcomesAsync<TResult>(
        this JobContext job,
        string name,
        IEnumerable<IReturns<TResult>> messages,
        JobOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(job);
        return job.RunChildrenWithOutcomesAsync<TResult>(name, ToJobs(job, messages, options), cancellationToken);
    }

    /// <summary>Like the overload with options, for children that have none.</summary>
    [OverloadResolutionPriority(1)]
    public static Task<IReadOnlyList<ChildOutcome<TResult>>> RunChildrenWithOutcomesAsync<TResult>(
        this JobContext job,
        string name,
        IEnumerable<IReturns<TResult>> messages,
        CancellationToken cancellationToken) =>
        job.RunChildrenWithOutcomesAsync(name, messages, (JobOptions?)null, cancellationToken);

    /// <summary>Runs children, and returns their outcomes in order instead of throwing for a failure.</summary>
    /// <typeparam name="TMessage">The message type. Its <see cref="JobAttribute"/> applies.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">
    /// The options of all children. Default: they inherit the parent's queue, fairness key, priority and headers.
    /// </param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    public static Task<IReadOnlyList<ChildOutcome>> RunChildrenWithOutcomesAsync<TMessage>(
        this JobContext job,
        string name,
        IEnumerable<TMessage> messages,
        JobOptions? options = null,
        CancellationToken cancellationToken = default) =>
        job.RunChildrenWithOutcomesAsync(name, messages, JobOptions.ForAll<TMessage>(options), cancellationToken);

    /// <summary>Like the overload with options, for children that have none.</summary>
    public static Task<IReadOnlyList<ChildOutcome>> RunChildrenWithOutcomesAsync<TMessage>(
        this JobContext job, string name, IEnumerable<TMessage> messages, CancellationToken cancellationToken) =>
        job.RunChildrenWithOutcomesAsync(name, messages, (JobOptions?)null, cancellationToken);

    /// <summary>Runs children, and returns their outcomes in order instead of throwing for a failure.</summary>
    /// <typeparam name="TMessage">The message type. Its <see cref="JobAttribute"/> applies.</typeparam>
    /// <param name="job">The running job, which becomes the parent.</param>
    /// <param name="name">Identifies the group among the job's steps and groups, 1 to 128 characters.</param>
    /// <param name="messages">0 to 10,000 messages. Every attempt must pass the same ones, in the same order.</param>
    /// <param name="options">Returns the options of one child.</param>
    /// <param name="cancellationToken">Prevents further requests. The handler's token need not be passed.</param>
    public static Task<IReadOnlyList<ChildOutcome>> RunChildrenWithOutcomesAsync<TMessage>(
        this JobContext job,
        string name,
        IEnumerable<TMessage> messages,
        Func<TMessage, JobOptions?> options,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(job);
        return job.RunChildrenWithOutcomesAsync(name, ToJobs(job, messages, options), cancellationToken);
    }

    private static IEnumerable<JobRequest> ToJobs<TMessage>(
        JobContext job, IEnumerable<TMessage> messages, Func<TMessage, JobOptions?> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var factory = AmbientJobFactory.Of(job);
        return messages.Select(message => factory.ForChild(typeof(TMessage), message, options(message)));
    }

    private static IEnumerable<JobRequest> ToJobs<TResult>(
        JobContext job, IEnumerable<IReturns<TResult>> messages, JobOptions? options)
    {
        var (factory, optionsOf) = (AmbientJobFactory.Of(job), JobOptions.ForAll<object>(options));
        return messages.Select(
            message => factory.ForChild(JobFactory.DeclaredTypeOf(message), message, optionsOf(message)));
    }
}

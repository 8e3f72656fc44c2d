using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Sched.EntityFrameworkCore;

// The methods share the namespace of IJobClient, so that they need no further using directive.
namespace Sched.Hosting;

/// <summary>Connects the transactional outbox to EF Core.</summary>
public static class SchedDbContextExtensions
{
    /// <summary>
    /// Lets <see cref="In"/> save jobs with a context, and adds the context's database to
    /// <see cref="SchedOptions.Outbox"/>. The outbox creates its own tables, so the model needs no migration.
    /// </summary>
    /// <typeparam name="TContext">
    /// A context for a relational database, registered with <c>AddDbContext</c>, <c>AddDbContextPool</c> or
    /// <c>AddDbContextFactory</c>.
    /// </typeparam>
    /// <param name="services">The application's services.</param>
    /// <returns>The services, for chaining.</returns>
    public static IServiceCollection AddSchedOutbox<TContext>(this IServiceCollection services)
        where TContext : DbContext => services
        .ConfigureDbContext<TContext>(static options =>
            ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(new OutboxOptionsExtension()))
        .Configure<SchedOptions>(static sched =>
            sched.Outbox += static scope => scope.GetRequiredService<TContext>().Database.GetDbConnection());

    /// <summary>
    /// Returns a recorder whose operations the context's next <c>SaveChanges</c> writes in its transaction. They behave
    /// like added entities: a failed save keeps them, and <c>ChangeTracker.Clear</c> discards them. While they are
    /// unsaved, a commit throws and a handler cannot succeed. Code that an execution strategy repeats must call
    /// <c>Clear</c> first, or it records its operations twice.
    /// </summary>
    /// <param name="jobs">The job client.</param>
    /// <param name="context">The context.</param>
    /// <exception cref="InvalidOperationException">
    /// <see cref="AddSchedOutbox"/> was not called for the context's type.
    /// </exception>
    public static JobRecorder In(this IJobClient jobs, DbContext context)
    {
        ArgumentNullException.ThrowIfNull(jobs);
        ArgumentNullException.ThrowIfNull(context);
        var pending = context.GetInfrastructure().GetService<PendingOperations>()
            ?? throw new InvalidOperationException(
                $"This {context.GetType().Name} cannot save jobs. Call builder.Services.AddSchedOutbox<"
                + $"{context.GetType().Name}>(), get the context from dependency injection, and pass its "
                + "DbContextOptions to the base constructor.");
        return pending.NewRecorder(jobs);
    }
}

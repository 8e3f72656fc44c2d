using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Sched.EntityFrameworkCore;

/// <summary>Adds the outbox's services to a context's internal service provider.</summary>
internal sealed class OutboxOptionsExtension : IDbContextOptionsExtension
{
    public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

    // The database provider adds only services that are missing, so it does not matter which extension is first.
    public void ApplyServices(IServiceCollection services) => services
        .AddScoped<PendingOperations>()
        .AddScoped<IResettableService>(static scope => scope.GetRequiredService<PendingOperations>())
        .AddScoped<IInterceptor, EmptySaveInterceptor>()
        .AddScoped<IInterceptor, UnsavedOperationsInterceptor>()
        .Replace(ServiceDescriptor.Scoped<IDatabase, OutboxRelationalDatabase>())
#pragma warning disable EF1001 // See OutboxChangeTrackerFactory.
        .Replace(ServiceDescriptor.Scoped<IChangeTrackerFactory, OutboxChangeTrackerFactory>());
#pragma warning restore EF1001

    public void Validate(IDbContextOptions options)
    {
        if (!options.Extensions.OfType<RelationalOptionsExtension>().Any())
        {
            throw new InvalidOperationException(
                "AddSchedOutbox requires a relational database provider. In tests, use SQLite instead of InMemory.");
        }
    }

    private sealed class ExtensionInfo(IDbContextOptionsExtension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "SchedOutbox ";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) =>
            other is ExtensionInfo;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) => debugInfo["SchedOutbox"] = "1";
    }
}

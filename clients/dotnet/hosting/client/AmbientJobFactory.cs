using System.Runtime.CompilerServices;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>Lets the extension methods of a <see cref="JobContext"/> use the settings of its application.</summary>
internal static class AmbientJobFactory
{
    private static readonly ConditionalWeakTable<JobContext, JobFactory> Factories = [];

    // A lease does not show whether its handler needs the factory, and an entry for every job would be expensive.
    private static readonly AsyncLocal<JobFactory?> Current = new();

    public static void Give(JobContext job, JobFactory factory) => Factories.Add(job, factory);

    /// <summary>Sets the factory for the rest of the calling async method. Repeating it allocates nothing.</summary>
    public static void Use(JobFactory factory) => Current.Value = factory;

    public static JobFactory Of(JobContext job) => Factories.GetValue(job, static _ => Current.Value ?? NewDefault());

    // A context from JobContext.ForTest has no application. Without hooks, the factory needs no services.
    private static JobFactory NewDefault()
    {
        var settings = new SchedOptions();
        PayloadSerializer.Complete(settings.Json);
        return new JobFactory(settings, new JobKinds(new JobCatalog()), services: null!);
    }
}

using Aspire.Hosting;

namespace Sched.Tests.AspireModel;

/// <summary>Compiles the AppHost that the documentation shows. <c>PlatformPackageTests</c> runs it.</summary>
internal static class AppHostExamples
{
    public static void Run(string[] args)
    {
        var builder = DistributedApplication.CreateBuilder(args);
        var jobs = builder.AddSched("jobs");
        builder.AddProject("shop", "../Shop/Shop.csproj").WithReference(jobs).WaitFor(jobs);
        builder.Build().Run();
    }
}

using Sched.Hosting;
using Sched.Sdk;

[Job(Queue = "crm")] internal sealed record SyncContact(int Contact);

internal sealed class Tenant(IHttpContextAccessor http)
{
    // In production, read the tenant from the authenticated user.
    public string Id { get; set; } = http.HttpContext?.Request.Headers["X-Tenant"].ToString() ?? "";
}

internal sealed class Tenants(Gateway gateway) : IJob<SyncContact>
{
    public static void Configure(SchedOptions sched)
    {
        sched.Queues["crm"] = new() { KeyRate = new() { Count = 2 } };
        sched.OnSubmit((_, job, services) => job with { Key = services.GetRequiredService<Tenant>().Id });
        sched.OnRun((job, services, next) =>
        {
            services.GetRequiredService<Tenant>().Id = job.Key;
            return next();
        });
    }

    public static async Task SyncAsync(int[] contacts, IJobClient jobs) =>
        await jobs.EnqueueManyAsync(contacts.Select(contact => new SyncContact(contact)));

    public Task RunAsync(SyncContact message, JobContext job, CancellationToken cancellationToken) =>
        gateway.CallAsync("crm", $"contact {message.Contact}");
}

using System.Globalization;
using System.Text.Json.Serialization;
using Sched.Hosting;
using Sched.Sdk;

namespace Sched.Tests.Integration.Programs;

// NativeShopTests compiles this file twice: into the test program, and into the Native AOT shop.
internal enum Carrier
{
    Road,
    Rail,
    [JsonStringEnumMemberName("by-air")]
    Air,
}

[Flags]
internal enum Care : long
{
    None = 0,
    Cool = 1,
    Fragile = 1L << 40,
}

[Job(Queue = "native")]
internal sealed record Shipment(
    Carrier Carrier, Carrier? Backup, Care Care, Dictionary<Carrier, int> Days, (int X, int Y) Dock, string Note);

/// <summary>Re-enqueues each shipment on the "ordinary" queue, which the JIT-compiled test process handles.</summary>
internal sealed class ReturnShipment(IJobClient jobs) : IJob<Shipment>
{
    public Task RunAsync(Shipment message, JobContext job, CancellationToken cancellationToken) =>
        jobs.EnqueueAsync(message, new() { Queue = "ordinary" }, cancellationToken);
}

/// <summary>The target service for method call jobs.</summary>
internal sealed class Dispatcher(TextWriter output)
{
    [Job(Queue = "native")]
    public Task BookAsync(Carrier carrier, Carrier? backup = Carrier.Rail) =>
        output.WriteLineAsync($"Booked {carrier} or {backup} in culture '{CultureInfo.CurrentCulture.Name}'.");
}

[JsonSerializable(typeof(Shipment))]
internal sealed partial class ShippingJson : JsonSerializerContext;

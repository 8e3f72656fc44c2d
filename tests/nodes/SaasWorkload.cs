using System.Text;
using Sched.Sdk;

namespace Sched.Tests.Nodes;

/// <summary>
/// The data of a SaaS application like docs/samples/saas, for the dashboard's demo and its browser test: per-user
/// schedules, tenants with a rate limit, orders with chains, and imports with bad rows.
/// </summary>
public sealed class SaasWorkload(SchedClient client)
{
    public const string Checkout = "checkout";
    public const string Crm = "crm";
    public const string Digests = "digests";
    public const string Imports = "imports";
    public const string Invoices = "invoices";

    /// <summary>The order whose payment fails.</summary>
    public const int DeclinedOrder = 17;

    private const int Users = 400;

    private static readonly string[] Tenants = ["acme", "globex", "initech", "umbrella"];

    private static readonly string[] Zones =
        ["Europe/Berlin", "Europe/London", "America/New_York", "America/Los_Angeles", "Asia/Tokyo", "Asia/Kolkata"];

    /// <summary>How long a job runs, and the error with which it fails permanently; null if it succeeds.</summary>
    /// <param name="type">The job's type.</param>
    /// <param name="payload">The job's payload.</param>
    /// <param name="hasRegressed">Whether the release that slows down invoices has been deployed.</param>
    public static (TimeSpan Duration, string? Error) OutcomeOf(
        string type, ReadOnlyMemory<byte> payload, bool hasRegressed)
    {
        var text = Encoding.UTF8.GetString(payload.Span);
        var error = type switch
        {
            "charge-card" when text == OrderOf(DeclinedOrder) => "The card was declined: insufficient funds.",
            "import-row" when !text.Contains(',', StringComparison.Ordinal) => $"Row '{text}' has no email address.",
            _ => null,
        };
        return (TimeSpan.FromMilliseconds(type == "render-invoice" && hasRegressed ? 600 : 40), error);
    }

    /// <summary>Creates one daily digest per user, at 08:00 in the user's time zone.</summary>
    public async Task PutDigestsAsync(CancellationToken cancellationToken)
    {
        var results = await client.Schedules.PutManyAsync(
            [
                .. Enumerable.Range(1, Users).Select(static user => new ScheduleRequest
                {
                    Name = $"digest-user-{user}",
                    Times = ScheduleTimes.Daily(new TimeOnly(8, 0), Zones[user % Zones.Length]),
                    Job = New("send-digest", Digests, user, $$"""{"user":{{user}}}"""),
                }),
            ],
            cancellationToken: cancellationToken);
        ThrowFirst(results.Select(static result => result.Error));
    }

    /// <summary>Submits contact syncs, limited to two per second and tenant. Most belong to "acme".</summary>
    public async Task SyncContactsAsync(int contacts, CancellationToken cancellationToken)
    {
        var limits = new QueueLimits { KeyRate = new RateLimit { Count = 2 } };
        await client.Admin.PutQueueAsync(Crm, new QueuePolicy { Limits = limits }, cancellationToken);
        await SubmitAsync(
            Enumerable.Range(0, contacts).Select(static contact =>
                New("sync-contact", Crm, contact % 5 == 0 ? contact : 0, $$"""{"contact":{{contact}}}""")),
            cancellationToken);
    }

    /// <summary>Submits one chain per order. Its first job has the ID <c>order-NUMBER</c>.</summary>
    public Task PlaceOrdersAsync(int first, int count, CancellationToken cancellationToken) => SubmitAsync(
        Enumerable.Range(first, count).Select(static order =>
        {
            var step = New("accept-order", Checkout, order, OrderOf(order));
            return (step with { Id = $"order-{order}" })
                .With("traceparent", $"00-4bf92f3577b34da6a3ce929d{order:x8}-00f067aa0ba902b7-01")
                .Then(step with { Type = "charge-card", OnDead = step with { Type = "notify-customer" } })
                .Then(step with { Type = "ship-order" })
                .Then(step with { Type = "send-receipt" });
        }),
        cancellationToken);

    public Task RenderInvoicesAsync(int count, CancellationToken cancellationToken) => SubmitAsync(
        Enumerable.Range(1, count).Select(static order => New("render-invoice", Invoices, order, OrderOf(order))),
        cancellationToken);

    /// <summary>Submits a batch with one job per row. Three of the first ten rows are bad.</summary>
    public async Task ImportAsync(string name, int rows, CancellationToken cancellationToken)
    {
        await client.Batches.OpenAsync(
            name, onSuccess: new JobRequest { Type = "import-report" }, cancellationToken: cancellationToken);
        await SubmitAsync(
            Enumerable.Range(1, rows).Select(row =>
            {
                var text = row is 2 or 5 or 9 ? $"Person {row}" : $"Person {row},person{row}@example.org";
                return New("import-row", Imports, 1, text) with { Id = $"{row}", Batch = name };
            }),
            cancellationToken);
        await client.Batches.CloseAsync(name, cancellationToken);
    }

    private static string OrderOf(int order) => $$"""{"order":{{order}}}""";

    private static JobRequest New(string type, string queue, int tenant, string payload) => new()
    {
        Type = type,
        Queue = queue,
        Key = Tenants[tenant % Tenants.Length],
        Payload = Encoding.UTF8.GetBytes(payload),
    };

    private static void ThrowFirst(IEnumerable<SchedException?> errors)
    {
        if (errors.OfType<SchedException>().FirstOrDefault() is { } error)
        {
            throw error;
        }
    }

    private async Task SubmitAsync(IEnumerable<JobRequest> jobs, CancellationToken cancellationToken) =>
        await client.SubmitManyAsync([.. jobs], cancellationToken);
}

// The application that OutboxOrderTests kills. It sets and cancels random keys through PostgreSQL, and runs a relay.
// Arguments: the connection string, the endpoints, and optionally --relay-only.
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Sched.Hosting;

var builder = Host.CreateEmptyApplicationBuilder(new());
builder.AddSched(new JobCatalog(), sched =>
{
    sched.Endpoints = args[1].Split(',');
    sched.Outbox = _ => new NpgsqlConnection(args[0]);
});
using var host = builder.Build();
if (args is [_, _, "--relay-only"])
{
    await host.RunAsync();
    return;
}

await host.StartAsync();
var jobs = host.Services.GetRequiredService<IJobClient>();
var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
await using var connection = new NpgsqlConnection(args[0]);
await connection.OpenAsync();
Console.WriteLine("writing");

using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
while (await pace.WaitForNextTickAsync() && !stopping.IsCancellationRequested)
{
    // All processes use the same three keys, which change five times a second. Only a key's final state is checked,
    // so fixed keys would test only the last moment of a run.
    var generation = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() / 200;
    var operations = new List<OutboxOperation>();
    var (recorder, outcomes) = (jobs.RecordTo(operations.Add), new Dictionary<string, string>());
    for (var count = Random.Shared.Next(1, 3); count > 0; count--)
    {
        var key = $"{generation}-{Random.Shared.Next(3)}";
        if (Random.Shared.Next(3) == 0)
        {
            recorder.CancelByUniqueKey(key);
            outcomes[key] = "";
        }
        else
        {
            outcomes[key] = recorder.SetByUniqueKey(key, new Reminder(), new() { Delay = TimeSpan.FromDays(1) }).Id;
        }
    }

    await using var transaction = await connection.BeginTransactionAsync();
    await jobs.In(transaction).WriteAsync(operations);

    // The table has each key's last committed operation, in the order of its own row locks.
    foreach (var (key, job) in outcomes.OrderBy(static each => each.Key, StringComparer.Ordinal))
    {
        await using var expect = new NpgsqlCommand(
            "INSERT INTO expected VALUES ($1, $2, 1) ON CONFLICT (key) DO UPDATE SET job = $2, "
            + "operations = expected.operations + 1",
            connection)
        {
            Parameters = { new() { Value = key }, new() { Value = job } },
        };
        await expect.ExecuteNonQueryAsync();
    }

    await (Random.Shared.Next(10) == 0 ? transaction.RollbackAsync() : transaction.CommitAsync());
}

await host.StopAsync();

internal sealed record Reminder;

using System.Data.Common;
using Microsoft.Extensions.Logging;
using Npgsql;
using Sched.Cli.Workers;
using Sched.Sdk.Relay;

namespace Sched.Cli.Outbox;

/// <summary>Runs the outbox's relay as a process, and reports the rows that stay in the table.</summary>
internal sealed class RelayRunner(CommandContext context, NpgsqlDataSource source)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    private readonly LineLogger _log = new(context.Environment.Error, context.Printer.IsJson);

    public async Task RunAsync(TimeSpan pollInterval, CancellationToken stop)
    {
        await context.ResolveNamespaceAsync(stop);
        using var database = new OutboxDatabase(LendAsync, context.Namespace);
        var relay = new OutboxRelay(database, context.Client, _log) { PollInterval = pollInterval };
        _log.Write(LogLevel.Information, $"Relaying the outbox rows of the namespace '{context.Namespace}'.");

        // The relay finishes its page, unless a second signal arrives. The next relay then sends that page again.
        await Task.WhenAll(relay.RunAsync(stop), relay.CleanUpAsync(stop), ReportAsync(stop))
            .WaitAsync(context.Environment.ForceStop);
    }

    private async Task LendAsync(Func<DbConnection, Task> use)
    {
        await using var connection = source.CreateConnection();
        await use(connection);
    }

    private async Task ReportAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var backlogs = await OutboxBacklog.ReadAsync(source, stop);
                foreach (var backlog in backlogs.Where(static each => each.NeedsAttention))
                {
                    _log.Write(LogLevel.Warning, PlainText.Line(backlog.ToString()));
                }
            }
            catch (Exception error) when (error is DbException or OperationCanceledException or TimeoutException)
            {
                // The relay itself logs an outage of the database.
            }

            await Task.Delay(ReportInterval, context.Environment.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Npgsql;

namespace Sched.Cli.Outbox;

/// <summary><c>outbox install|relay|status</c>.</summary>
internal sealed class OutboxCommands(GlobalOptions globals, CliEnvironment environment)
{
    private const string DatabaseVariable = "SCHED_OUTBOX_DATABASE";

    private static readonly TimeSpan DefaultPollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly DurationRange PollIntervals = new(MinMs: 10, MaxMs: 5_000);

    private readonly Option<string> _database = new("--database")
    {
        HelpName = "URL",
        Description = "The application's PostgreSQL database: a postgresql:// URL or an Npgsql connection string. "
            + $"Default: {DatabaseVariable}, which also keeps a password out of the process list.",
    };

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var outbox = new OutboxCommands(globals, environment);
        return new Command("outbox", "Submits the jobs that applications record in their PostgreSQL transactions.")
        {
            outbox.NewInstall(), outbox.NewRelay(), outbox.NewStatus(),
        };
    }

    [SuppressMessage("Security", "CA2100", Justification = "The statements come from OutboxSchema.")]
    private Command NewInstall()
    {
        var print = new Option<bool>("--print") { Description = "Prints the SQL for a migration, and runs nothing." };
        var command = new Command("install", "Creates or updates the outbox's tables and its SQL function.")
        {
            _database, print,
        };
        command.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            if (parsed.GetValue(print))
            {
                await environment.Out.WriteAsync(OutboxSchema.Install());
                return ExitCodes.Ok;
            }

            return await UseDatabaseAsync(context, async source =>
            {
                // The statements of one command share a transaction.
                await using var install = source.CreateCommand(OutboxSchema.Install());
                await install.ExecuteNonQueryAsync(stop);
                context.Printer.Result(new() { ["installed"] = true }, "The outbox is installed.");
                return ExitCodes.Ok;
            });
        });
        return command;
    }

    private Command NewRelay()
    {
        var interval = CheckedOption.Span(
            "--poll-interval",
            $"The longest pause between two reads of an idle outbox, {PollIntervals}. Default: 100ms.",
            PollIntervals);
        var command = new Command("relay", "Sends one namespace's rows to the cluster. Several relays can run at once.")
        {
            _database, interval,
        };
        command.SetAction(globals, environment, (context, parsed, stop) => UseDatabaseAsync(context, async source =>
        {
            await RequireInstalledAsync(source, stop);
            await new RelayRunner(context, source).RunAsync(parsed.GetValue(interval) ?? DefaultPollInterval, stop);
            return ExitCodes.Ok;
        }));
        return command;
    }

    private Command NewStatus()
    {
        var command = new Command(
            "status", "Shows each namespace's rows. Exits with 6 if one was rejected or has waited for a minute.")
        {
            _database,
        };
        command.SetAction(globals, environment, (context, _, stop) => UseDatabaseAsync(context, async source =>
        {
            await RequireInstalledAsync(source, stop);
            var backlogs = await OutboxBacklog.ReadAsync(source, stop);
            backlogs.ForEach(each => context.Printer.Result(each.ToJson(), PlainText.Line(each.ToString())));
            if (backlogs.Count == 0 && !context.Printer.IsJson)
            {
                await environment.Out.WriteLineAsync("The outbox is empty.");
            }

            return backlogs.Exists(static each => each.NeedsAttention) ? ExitCodes.Alert : ExitCodes.Ok;
        }));
        return command;
    }

    private static async Task RequireInstalledAsync(NpgsqlDataSource source, CancellationToken stop)
    {
        await using var query = source.CreateCommand(OutboxSchema.IsInstalled);
        if (await query.ExecuteScalarAsync(stop) is not true)
        {
            throw new UsageException("The outbox is not installed in this database. Run 'schedctl outbox install'.");
        }
    }

    private async Task<int> UseDatabaseAsync(CommandContext context, Func<NpgsqlDataSource, Task<int>> use)
    {
        var settings = DatabaseUrl.Parse(context.Parsed.GetValue(_database) ?? environment.Variable(DatabaseVariable)
            ?? throw new UsageException($"Specify the database with --database or {DatabaseVariable}."));
        settings.ApplicationName ??= "schedctl outbox";

        // The relay leaves no state in a session, and must not need the Kerberos library.
        (settings.NoResetOnClose, settings.GssEncryptionMode) = (true, GssEncryptionMode.Disable);

        // The slim builder leaves out the features that need reflection, which Native AOT lacks.
        await using var source = new NpgsqlSlimDataSourceBuilder(settings.ConnectionString)
            .EnableTransportSecurity()
            .ConfigureTypeLoading(static types => types.EnableTypeLoading(false))
            .Build();
        try
        {
            return await use(source);
        }
        catch (Exception error) when (error is NpgsqlException or SocketException)
        {
            var message = $"PostgreSQL at {settings.Host}: {error.Message} {error.InnerException?.Message}".TrimEnd();
            return new ErrorReport(ExitCodes.Rejected, "DATABASE_ERROR", message)
                .Write(environment.Error, context.Printer.IsJson);
        }
    }
}

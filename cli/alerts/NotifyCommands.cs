using System.CommandLine;
using Google.Protobuf.Reflection;
using Sched.V1;

namespace Sched.Cli.Alerts;

/// <summary><c>notify</c>: manages notification channels for alerts.</summary>
internal sealed class NotifyCommands(GlobalOptions globals, CliEnvironment environment)
{
    private static readonly Column[] Columns =
    [
        new("NAME"), new("BY"), new("TO", MayBeCut: true), new("ONLY", MayBeCut: true), new("WAITING"),
        new("LAST ERROR", MayBeCut: true),
    ];

    private readonly Argument<string> _name = new("name") { Description = "The channel name, such as ops." };

    private readonly Option<string?>[] _ways =
    [
        new Option<string?>("--email")
        {
            Description = "Send email to this address.",
            HelpName = "ADDRESS",
        },
        new Option<string?>("--slack")
        {
            Description = "Post to this Slack-compatible incoming webhook (Slack, Mattermost).",
            HelpName = "URL",
        },
        new Option<string?>("--webhook")
        {
            Description = "Post each notification to this URL as JSON, signed according to Standard Webhooks.",
            HelpName = "URL",
        },
        new Option<string?>("--queue", "-q")
        {
            Description =
                "Submit each notification to this queue as a job of type 'alert', for your own worker to handle.",
            HelpName = "NAME",
        },
        new Option<string?>("--heartbeat")
        {
            Description =
                "Request this URL every minute while the cluster is healthy, so that an external service can alert "
                + "you when the requests stop.",
            HelpName = "URL",
        },
    ];

    private readonly Option<string[]> _kinds = new("--kind")
    {
        Description = "Send only alerts of this kind, such as QUEUE_FAILING. Can be repeated. Default: all kinds.",
        HelpName = "ALERT",
    };

    private readonly Option<string[]> _labels = NamedValues.NewOption(
        "--label",
        "Send only alerts for schedules with this label, and for their queues and job types. Can be repeated.");

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var commands = new NotifyCommands(globals, environment);
        return new Command(
            "notify", "Manages notification channels. A notification is sent when an alert fires and when it resolves.")
        {
            commands.NewAdd(), commands.NewList(), commands.NewTest(), commands.NewRemove(), commands.NewSmtpServer(),
        };
    }

    private Command NewAdd()
    {
        var add = new Command(
            "add",
            "Adds or replaces a channel. With -n it covers that namespace only, otherwise all namespaces and the "
            + "nodes.")
        {
            _name, _kinds, _labels,
        };
        Array.ForEach(_ways, add.Options.Add);
        add.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            if (Array.FindAll(_ways, way => parsed.GetValue(way) is not null) is not [var way])
            {
                throw new UsageException("Specify exactly one of --email, --slack, --webhook, --queue or --heartbeat.");
            }

            var target = new NotificationChannel
            {
                Name = parsed.GetValue(_name),
                Kinds = { parsed.GetValue(_kinds) ?? [] },
                Labels = { NamedValues.Read(parsed, _labels) },
            };

            // Each option is named after the protobuf field that it sets.
            NotificationChannel.Descriptor.FindFieldByName(way.Name.TrimStart('-')).Accessor.SetValue(
                target, parsed.GetValue(way));
            if (context.HasNamespace || target.HasQueue)
            {
                await context.ResolveNamespaceAsync(stop);
                target.Namespaces.Add(context.Namespace);
            }

            var request = new PutNotificationChannelRequest { Channel = target };
            var added = await context.CallAsync(
                context.Alerts.PutNotificationChannelAsync(request, cancellationToken: stop));
            if (context.Printer.IsJson)
            {
                context.Printer.Json(added);
                return ExitCodes.Ok;
            }

            await environment.Out.WriteLineAsync(target.HasHeartbeat
                ? $"{target.Heartbeat} will be requested every minute."
                : $"Added channel '{target.Name}'. To test it: "
                    + $"{context.AtSameCluster($"schedctl notify test {target.Name}")}");
            if (added.SigningKey.Length > 0)
            {
                await environment.Out.WriteLineAsync($"Notifications are signed with this key: {added.SigningKey}");
            }

            return ExitCodes.Ok;
        });
        return add;
    }

    private Command NewList()
    {
        var list = new Command("list", "Lists notification channels.");
        list.SetAction(globals, environment, async (context, _, stop) =>
        {
            var answer = await context.CallAsync(
                context.Alerts.ListNotificationChannelsAsync(new(), cancellationToken: stop));
            var targets = answer.Channels.ToList();
            if (context.Printer.IsJson)
            {
                targets.ForEach(context.Printer.Json);
            }
            else if (targets.Count == 0)
            {
                await environment.Out.WriteLineAsync(
                    "No notification channels. To add one: schedctl notify add ops --email ops@example.org");
            }
            else
            {
                context.Printer.Rows(Columns, targets.Select(static target => (string[])
                [
                    target.Name, target.NeedsReconfiguration ? "" : WayOf(target)?.Name ?? "unknown",
                    target.NeedsReconfiguration ? "cannot be decrypted: see schedctl status"
                        : $"{WayOf(target)?.Accessor.GetValue(target)}",
                    string.Join(", ", [
                        .. target.Namespaces, .. target.Kinds,
                        .. target.Labels.Select(static label => $"{label.Key}={label.Value}"),
                    ]),
                    target.Waiting == 0 ? "" : NumberText.Number(target.Waiting),
                    target.LastError,
                ]));
            }
        });
        return list;
    }

    private Command NewTest()
    {
        var test = new Command("test", "Sends a test notification and reports any error.") { _name };
        test.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var name = parsed.GetValue(_name)!;
            var answer = await context.CallAsync(
                context.Alerts.TestNotificationChannelAsync(new() { Name = name }, cancellationToken: stop));
            var isAccepted = answer.Error.Length == 0;
            await environment.Out.WriteLineAsync(
                $"'{name}' "
                + $"{(isAccepted ? "accepted the notification." : $"rejected the notification: {answer.Error}")}");
            return isAccepted ? ExitCodes.Ok : ExitCodes.Rejected;
        });
        return test;
    }

    private Command NewRemove()
    {
        var remove = new Command("remove", "Removes a notification channel.") { _name };
        remove.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var name = parsed.GetValue(_name);
            var response = await context.Alerts.DeleteNotificationChannelAsync(
                new() { Name = name }, cancellationToken: stop);
            if (!response.Existed)
            {
                await environment.Error.WriteLineAsync($"The notification channel '{name}' does not exist.");
            }
        });
        return remove;
    }

    private Command NewSmtpServer()
    {
        var address = new Argument<string>("address")
        {
            Description = "HOST:PORT of the server, such as smtp.example.org:587.",
        };
        var from = new Option<string>("--from")
        {
            Description = "The sender address.",
            HelpName = "ADDRESS",
            Required = true,
        };
        var user = new Option<string?>("--user")
        {
            Description = "The SMTP user name, if authentication is required.",
            HelpName = "NAME",
        };
        var password = new Option<FileInfo?>("--password-file")
        {
            Description = "A file containing the password, which is only sent over an encrypted connection.",
            HelpName = "FILE",
        };
        var authority = new Option<FileInfo?>("--ca")
        {
            Description =
                "A PEM file containing the server's CA certificate. Required with --user if the nodes do not already "
                + "trust this CA.",
            HelpName = "FILE",
        };
        var server = new Command("smtp-server", "Sets the SMTP server for email notifications.")
        {
            address, from, user, password, authority,
        };
        server.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var next = new SmtpServer
            {
                Address = parsed.GetValue(address),
                From = parsed.GetValue(from),
                User = parsed.GetValue(user) ?? "",
                Password = parsed.GetValue(password) is { } file
                    ? InputFile.ReadSecret(environment, file, password)
                    : "",
                Ca = parsed.GetValue(authority) is { } certificates
                    ? InputFile.ReadText(environment, certificates.FullName, authority.Name)
                    : "",
            };
            await context.Alerts.PutSmtpServerAsync(new() { Server = next }, cancellationToken: stop);
        });
        return server;
    }

    // Returns the protobuf field that holds the channel's destination (email, Slack and so on), or null if this version
    // of schedctl does not know the channel's type.
    private static FieldDescriptor? WayOf(NotificationChannel target) =>
        NotificationChannel.Descriptor.FindFieldByNumber((int)target.ToCase);
}

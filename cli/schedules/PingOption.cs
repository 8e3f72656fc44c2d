using System.CommandLine;
using System.Text.Json.Nodes;
using Sched.Cli.Access;
using Sched.Sdk;
using Sched.Wire.Api;

namespace Sched.Cli.Schedules;

/// <summary>The <c>schedule put</c> option for a job that runs elsewhere and only reports its completion.</summary>
internal sealed class PingOption
{
    private const string Type = "ping";

    public Option<bool> Option { get; } = new("--ping")
    {
        Description =
            "The job runs elsewhere, such as in a crontab. Prints a ping URL to request when it finishes; 'status' "
            + "reports missing pings.",
    };

    public Option<bool> NewAddress { get; } = new("--rotate-url")
    {
        Description = "With --ping: create a new ping URL and revoke the old one.",
    };

    public bool IsSet(ParseResult parsed) => parsed.GetValue(Option);

    public void Check(ParseResult parsed)
    {
        if (parsed.GetValue(NewAddress) && !IsSet(parsed))
        {
            throw UsageException.Requires("--rotate-url", "--ping");
        }
    }

    /// <summary>
    /// Turns the request into a ping schedule. The overlap policy must be CancelOther or AllowAll, so that a run whose
    /// ping never arrived does not block the next run.
    /// </summary>
    public static ScheduleRequest Apply(ScheduleRequest request, Overlap? overlap) => request with
    {
        Job = request.Job with { Type = Type, Queue = PingQueue.Of(request.Name) },
        Policy = request.Policy with
        {
            Overlap = overlap is null or Overlap.CancelOther or Overlap.AllowAll
                ? request.Policy.Overlap == Overlap.AllowAll ? Overlap.AllowAll : Overlap.CancelOther
                : throw new UsageException("--overlap can only be 'cancel-other' or 'allow-all' with --ping: the job "
                    + "runs elsewhere, so the cluster cannot keep it waiting."),
        },
    };

    /// <summary>
    /// Creates the schedule's secret ping URL and prints a curl command for it. An existing URL is kept, because the
    /// external job uses it. It cannot be printed again, because the cluster stores only its hash.
    /// </summary>
    public async Task PrintAddressAsync(CommandContext context, string schedule, CancellationToken stop)
    {
        var name = $"ping {schedule}";
        var tokens = await context.CallAsync(context.Tokens.ListTokensAsync(new(), cancellationToken: stop));
        long[] known =
        [
            .. tokens.Tokens.Where(token => token.Name == name && token.Grants is [var only]
                && only.Namespace == context.Namespace).Select(static token => token.Id),
        ];
        if (known.Length > 0 && !context.Parsed.GetValue(NewAddress))
        {
            context.Printer.Hint("The ping URL is unchanged. If you have lost it, create a new one with --rotate-url.");
            return;
        }

        var grant = new V1.RoleBinding
        {
            Role = V1.Role.Work,
            Namespace = context.Namespace,
            Queues = { PingQueue.Of(schedule) },
        };
        var token = await context.CallAsync(_ => V1.IssuedToken.CreateAsync(hash => context.Tokens.CreateTokenAsync(
            new() { Name = name, Grants = { grant }, Hash = hash }, cancellationToken: stop)));
        foreach (var number in known)
        {
            await context.Tokens.RevokeTokensAsync(new() { Name = name, Id = number }, cancellationToken: stop);
        }

        var cluster = await context.CallAsync(context.Cluster.GetClusterAsync(new(), cancellationToken: stop));
        var address = $"{cluster.DashboardUrl.TrimEnd('/')}{PingQueue.Path}{token.Secret}";
        if (context.Printer.IsJson)
        {
            context.Printer.Json(new JsonObject { ["address"] = address });
            return;
        }

        context.Printer.Gap();
        context.Printer.Facts(("address", address));
        var isOwn = address.StartsWith("https:", StringComparison.Ordinal)
            && await TrustOnFirstUse.FindAsync(context, stop) is not null;
        context.Printer.Hint("Request the URL when the job finishes, for example in its crontab line:\n"
            + $"  backup.sh; curl -fsS --retry 5 {(isOwn ? "--cacert ca.pem " : "")}{address}/$?"
            + (isOwn ? "\n'schedctl cluster ca' prints the file ca.pem, which that machine needs." : ""));
    }
}

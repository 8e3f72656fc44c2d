using System.CommandLine;
using Google.Protobuf.WellKnownTypes;
using Sched.Cli.Jobs;
using Sched.V1;

namespace Sched.Cli.Access;

/// <summary><c>audit list</c>: the audit log, newest first.</summary>
internal static class AuditCommand
{
    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var since = new Option<string?>("--since")
        {
            Description = $"Show changes since this time: {TimeText.PastForms}. Default: the last 90 days.",
            HelpName = "TIME",
        };
        var by = new Option<string?>("--by")
        {
            Description = "Show only changes by callers whose name or address contains this text.",
            HelpName = "NAME",
        };
        var list = new Command("list", "Lists audit events, newest first. Use --namespace to filter by namespace.")
        {
            since, by,
        };
        list.SetAction(globals, environment, async (context, parsed, stop) =>
        {
            var now = environment.Time.GetUtcNow();
            var from = JobFilterOptions.ReadTime(parsed, since, now);
            var request = new ListAuditRequest
            {
                Namespace = context.HasNamespace ? context.Namespace : "",
                Since = from?.ToTimestamp(),
                Caller = parsed.GetValue(by) ?? "",
                PageSize = FieldRanges.ListAuditRequest.PageSize.Max,
            };
            var changes = await context.ListAsync(
                request,
                page => context.Cluster.ListAuditAsync(page, cancellationToken: stop),
                static page => page.Events,
                stop);
            if (context.Printer.IsJson)
            {
                changes.ForEach(context.Printer.Json);
            }
            else
            {
                Print(environment.Out, changes, now);
            }
        });
        return new Command("audit", "Shows the audit log of changes made by users and administrators.") { list };
    }

    private static void Print(TextWriter output, List<AuditEvent> changes, DateTimeOffset now)
    {
        string[] times = [.. changes.Select(change => TimeText.Day(change.At.ToDateTimeOffset(), now))];
        string[] callers = [.. changes.Select(static change => PlainText.Line(change.By))];
        var (timeWidth, callerWidth) = (Width(times), Width(callers));
        foreach (var (i, change) in changes.Index())
        {
            var what = PlainText.Line(AuditDescriber.Of(change));
            output.WriteLine($"{times[i].PadRight(timeWidth)}  {callers[i].PadRight(callerWidth)}  {what}");
        }
    }

    private static int Width(string[] texts) => texts.Select(static text => text.Length).DefaultIfEmpty().Max();
}

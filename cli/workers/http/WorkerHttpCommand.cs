using System.CommandLine;
using Sched.Sdk;
using Sched.Wire.Api;

namespace Sched.Cli.Workers;

/// <summary><c>worker http</c>: runs HTTP jobs.</summary>
internal sealed class WorkerHttpCommand
{
    private const int SlotsDefault = 16;
    private static readonly TimeSpan TimeoutDefault = TimeSpan.FromMinutes(5);

    private readonly Option<string[]> _allow = new("--allow")
    {
        Description =
            "An allowed URL prefix, such as https://shop.internal/. Can be repeated. https://*/ allows all public "
            + "URLs.",
        HelpName = "URL",
        Required = true,
    };

    private readonly Option<string[]> _queues = new("--queue", "-q")
    {
        Description = $"Queue to take jobs from. Can be repeated. Default: {HttpJob.Queue}.",
        HelpName = "NAME",
    };

    private readonly Option<int?> _slots = CheckedOption.Number(
        "--slots", "N", $"Number of concurrent requests. Default: {SlotsDefault}.", 1, FieldRanges.Credit.Slots.Max);

    private readonly Option<TimeSpan?> _timeout = CheckedOption.Span(
        "--timeout", $"Response timeout. Default: {TimeText.Show(TimeoutDefault)}.");

    private readonly Option<FileInfo?> _signWith = new("--signing-key-file")
    {
        Description = "File with the request signing key, in Standard Webhooks format (whsec_ followed by base64).",
        HelpName = "FILE",
    };

    private readonly Option<FileInfo?> _headers = new("--headers")
    {
        Description = "File with headers for the URLs listed in --allow, one per line, such as "
            + "'Authorization: Bearer SECRET'. Jobs do not see them.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _pauseQueue = new("--pause-queue-on-429")
    {
        Description = "After a 429 response with Retry-After, pause the job's whole queue instead of its fairness key.",
    };

    public static Command New(GlobalOptions globals, CliEnvironment environment)
    {
        var options = new WorkerHttpCommand();
        options._slots.Aliases.Add("-s");
        var command = new Command("http", "Runs jobs that send an HTTP request.")
        {
            options._allow, options._queues, options._slots, options._timeout, options._signWith,
            options._headers, options._pauseQueue,
        };
        command.SetAction(globals, environment, (context, _, stop) => options.RunAsync(context, stop));
        return command;
    }

    private async Task<int> RunAsync(CommandContext context, CancellationToken stop)
    {
        var parsed = context.Parsed;
        using var handler = new HttpJobHandler(
            new UrlAllowList(parsed.GetValue(_allow)!), parsed.GetValue(_timeout) ?? TimeoutDefault,
            KeyIn(context), context.Environment.Time)
        {
            Headers = HeadersIn(context),
            PausesWholeQueue = parsed.GetValue(_pauseQueue),
        };
        var queues = parsed.GetValue(_queues);
        await new JobWorker(
            context.WorkerOptions(new JobWorkerOptions
            {
                Queues = queues is { Length: > 0 } ? queues : [HttpJob.Queue],
                Slots = parsed.GetValue(_slots) ?? SlotsDefault,
                ReadsSavedState = false,
                Logger = new LineLogger(context.Environment.Error, context.Printer.IsJson),
            }),
            handler.HandleAsync).RunAsync(stop);
        return ExitCodes.Ok;
    }

    private (string Name, string Value)[] HeadersIn(CommandContext context)
    {
        if (context.Parsed.GetValue(_headers) is not { } file)
        {
            return [];
        }

        // The error below does not quote the invalid line, because headers may contain secrets.
        var lines = InputFile.ReadSecret(context.Environment, file, _headers).Split('\n');
        return Array.ConvertAll(lines, static line => line.Split(':', 2) is [{ Length: > 0 } name, var value]
            && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_')
                ? (name, value.Trim())
                : throw new UsageException(
                    "--headers: each line of the file must be a header, such as 'Accept: text/html'."));
    }

    private string? KeyIn(CommandContext context)
    {
        if (context.Parsed.GetValue(_signWith) is not { } file)
        {
            return null;
        }

        var key = InputFile.ReadSecret(context.Environment, file, _signWith);
        return key.StartsWith(WebhookSignature.KeyPrefix, StringComparison.Ordinal)
            && Convert.TryFromBase64String(
                key[WebhookSignature.KeyPrefix.Length..], new byte[key.Length], out var length) && length > 0
            ? key
            : throw new UsageException($"--signing-key-file: '{file}' has no key. Create one: "
                + $"(echo -n whsec_; head -c 24 /dev/urandom | base64) >{file}");
    }
}

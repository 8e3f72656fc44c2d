using System.CommandLine;
using System.Text;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>The options of commands that can create an HTTP job.</summary>
internal sealed class HttpJobOptions
{
    private readonly Option<string?> _url = new("--url")
    {
        Description =
            "Request this URL instead of running a handler. The payload is the request body. Requires a worker: "
            + "schedctl worker http.",
        HelpName = "URL",
    };

    private readonly Option<string?> _method = new("--method")
    {
        Description = "With --url: GET, POST, PUT, PATCH or DELETE. Default: POST.",
        HelpName = "METHOD",
    };

    public Option Url => _url;

    public IEnumerable<Option> All => [_url, _method];

    public bool IsCall(ParseResult parsed) => parsed.GetValue(_url) is not null;

    /// <summary>
    /// Sets a job's payload. For an HTTP job (an existing one, or one created with <c>--url</c>), the payload is the
    /// request body, and request fields that are not specified keep their values.
    /// </summary>
    /// <param name="queue">The value of <c>--queue</c>.</param>
    /// <param name="payload">The value of <c>--payload</c>.</param>
    public JobRequest Apply(ParseResult parsed, JobRequest job, string? queue, string? payload)
    {
        var (url, method) = (parsed.GetValue(_url), parsed.GetValue(_method)?.ToUpperInvariant());
        var wasCall = HttpJob.Is(job);
        if (url is null && !wasCall)
        {
            return method is not null ? throw UsageException.Requires("--method", "--url")
                : payload is null ? job
                : job with { Payload = Encoding.UTF8.GetBytes(payload) };
        }

        if (method is not (null or "GET" or "POST" or "PUT" or "PATCH" or "DELETE"))
        {
            throw new UsageException($"--method: '{method}' is not one of GET, POST, PUT, PATCH and DELETE.");
        }

        if ((url, method, payload) is (null, null, null))
        {
            return job;
        }

        try
        {
            var old = wasCall
                ? HttpJob.Parse(job.Payload)
                : new HttpJob(HttpJob.Address(url!), "POST", Encoding.UTF8.GetString(job.Payload.Span));
            return job with
            {
                Type = HttpJob.Type,
                Queue = queue ?? (wasCall ? job.Queue : HttpJob.Queue),
                Payload = new HttpJob(
                    url is null ? old.Url : HttpJob.Address(url), method ?? old.Method, payload ?? old.Body)
                    .ToPayload(),
                ContentType = HttpJob.ContentType,
            };
        }
        catch (FormatException error)
        {
            throw new UsageException($"--url: {error.Message}", error);
        }
    }

    /// <summary>If --url was given, prints the command to start a worker that allows that URL.</summary>
    public void Hint(CommandContext context, string? queue)
    {
        if (context.Parsed.GetValue(_url) is { } url)
        {
            context.Printer.Hint("Start a worker to send the requests: schedctl worker http "
                + $"{(queue is null ? "" : $"--queue {queue} ")}--allow {HttpJob.SiteOf(HttpJob.Address(url))}");
        }
    }
}

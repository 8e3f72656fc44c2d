using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Sched.Tests.BlackBox;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>
/// A shell worker, an HTTP worker, and the web server that runs and records their handlers. Each posts a job's script
/// to <c>/QUEUE/ID</c>, with the fencing token in the <c>sched-fencing-token</c> header.
/// </summary>
internal sealed class RemoteHandlers : IDisposable
{
    private const string FailExitCode = "65";

    private const string ShellCommand = $$"""
        status=$(curl --silent --noproxy '*' --output /dev/null --write-out '%{http_code}' --data-binary @- \
            --header "sched-fencing-token: $SCHED_FENCING_TOKEN" "$0$SCHED_QUEUE/$SCHED_JOB_ID")
        case $status in 200) exit 0 ;; 410) exit {{FailExitCode}} ;; *) exit 1 ;; esac
        """;

    private static readonly TimeProvider Time = TimeProvider.System;

    private readonly HttpListener _listener = new();
    private readonly History _history;
    private Task _serving = Task.CompletedTask;

    public RemoteHandlers(History history, string endpoints, string[] launcher)
    {
        _history = history;
        Url = new Uri($"http://127.0.0.1:{FindFreePort()}/");
        _listener.Prefixes.Add($"{Url}");
        _listener.Start();
        Workers =
        [
            new(history, Queues.Shell, launcher, endpoints,
                ["run", "--dead-on", FailExitCode, "--", "/bin/sh", "-c", ShellCommand, $"{Url}"]),
            new(history, Queues.Http, launcher, endpoints, ["http", "--allow", $"{Url}"]),
        ];
    }

    public Uri Url { get; }

    public SchedctlWorker[] Workers { get; }

    public void Start()
    {
        Array.ForEach(Workers, static worker => worker.Start());
        _serving = Task.Run(ServeAsync);
    }

    /// <summary>Ends the workers and the server after the final reads, and reports their errors.</summary>
    public async Task StopAsync()
    {
        await Task.WhenAll(Workers.Select(static worker => worker.StopAsync()));
        _listener.Stop();
        await _serving;
    }

    public void Dispose()
    {
        Array.ForEach(Workers, static worker => worker.Dispose());
        _listener.Close();
    }

    private static int FindFreePort()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    private async Task ServeAsync()
    {
        var handlers = new List<Task>();
        try
        {
            while (true)
            {
                handlers.Add(HandleAsync(await _listener.GetContextAsync()));
            }
        }
        catch (Exception error) when (error is HttpListenerException or InvalidOperationException)
        {
            // The listener was stopped.
            await Task.WhenAll(handlers);
        }
    }

    private async Task HandleAsync(HttpListenerContext context)
    {
        var (request, response) = (context.Request, context.Response);
        try
        {
            var script = new byte[request.ContentLength64];
            await request.InputStream.ReadExactlyAsync(script);

            // The command of a killed shell worker may have received no input.
            var outcome = script.Length == 0 ? HandlerOutcome.Retry : await RunAsync(request, script);
            response.StatusCode = (int)(outcome switch
            {
                HandlerOutcome.Success => HttpStatusCode.OK,
                HandlerOutcome.Fail => HttpStatusCode.Gone,
                HandlerOutcome.Snooze => HttpStatusCode.ServiceUnavailable,
                _ => HttpStatusCode.InternalServerError,
            });
            response.Headers.Add(outcome == HandlerOutcome.Snooze
                ? new WebHeaderCollection { ["Retry-After"] = $"{(int)Script.SnoozeTime.TotalSeconds}" }
                : []);
            response.ContentLength64 = 0;
            response.Close();
        }
        catch (Exception error) when (error is HttpListenerException or IOException or ObjectDisposedException)
        {
            // The worker has stopped waiting.
            response.Abort();
        }
    }

    // A shell worker's request does not tell the attempt.
    private async Task<HandlerOutcome> RunAsync(HttpListenerRequest request, byte[] script)
    {
        var path = request.Url!.AbsolutePath.Split('/', 3);
        var token = long.Parse(request.Headers["sched-fencing-token"]!, CultureInfo.InvariantCulture);
        var worker = Workers.Single(each => each.Name == path[1]).Worker;
        var run = _history.AddRun(new HandlerRun(worker, path[2], path[1], token, Attempt: 0, _history.Now()));
        var (outcome, duration) = Script.Choose(script, token);
        await Task.Delay(duration, Time, CancellationToken.None);
        (run.Outcome, run.End) = (outcome, _history.Now());
        return outcome;
    }
}

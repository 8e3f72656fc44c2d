using System.Text.Json.Nodes;
using Sched.Sdk;
using Spectre.Console;
using static Sched.NumberText;

namespace Sched.Cli.Jobs;

/// <summary>
/// Submits one job per line of a file or pipe. A file is validated in full before the first job is sent. Lines from a
/// pipe are sent soon after they arrive.
/// </summary>
internal sealed class JsonLinesSubmitter(CommandContext commandContext, string from, JobRecovery? recovery)
{
    private const int LinesPerRound = 4_000;
    private const int MaxWarnings = 20;

    // Lines from a pipe are batched if they arrive within this time.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(50);

    private readonly List<JobLine> _round = [];
    private readonly HashSet<string> _roundIds = [];

    // A dependent of a rejected job must not be sent in a later round: it would wait for an older job with that ID.
    private readonly HashSet<string> _rejectedIds = [];
    private readonly string _name = InputFile.NameOf(from);
    private Task _sendBy = Task.CompletedTask;
    private int _taken;
    private int _duplicates;
    private int _rejected;

    // Jobs that were not created, because their unique key is taken or already has their version.
    private int _skipped;

    // The number of jobs that got no response, so their outcome is unknown.
    private int _unknown;

    // The line of the first job that can be resubmitted. As in the SDK, it stops the call: no further round is sent.
    private int? _resumeLine;

    // Jobs after that line that were accepted in the same round.
    private int _acceptedAfterStop;

    // The line of the first job that was rejected for any reason, or whose outcome is unknown.
    private int? _firstFailedLine;

    private int Rejected => recovery?.Rejected ?? _rejected;

    public async Task<int> RunAsync(CancellationToken stop)
    {
        var total = from == "-" ? (int?)null : await CheckAsync(stop);
        try
        {
            await WithProgressAsync(total, report => SendAsync(report, stop));
        }
        catch (UsageException error)
        {
            var resume = (_firstFailedLine ?? _resumeLine) is { } line
                ? $"line {line}, the first that was rejected or not acknowledged: resubmitting lines with an ID is safe"
                : "there";
            throw new UsageException(
                $"{error.Message}{Environment.NewLine}{Count(_taken, "job")} before this line submitted. "
                + $"Correct the line and continue from {resume}.",
                error);
        }

        Summarize();
        return stop.IsCancellationRequested ? ExitCodes.Interrupted
            : _unknown > 0 ? ExitCodes.Unavailable
            : Rejected > 0 ? ExitCodes.Rejected
            : ExitCodes.Ok;
    }

    private async Task<int> CheckAsync(CancellationToken stop)
    {
        var lines = 0;
        await foreach (var _ in ReadAsync(stop))
        {
            lines++;
        }

        return lines;
    }

    private async Task SendAsync(Action<int> report, CancellationToken stop)
    {
        // The enumerator is never disposed, because at exit a read may still be blocked on the pipe and cannot be
        // cancelled.
        var lines = ReadAsync(stop).GetAsyncEnumerator(CancellationToken.None);
        try
        {
            while (await ReadNextAsync(lines, report, stop))
            {
                await AddAsync(lines.Current, report, stop);
            }
        }
        catch (UsageException)
        {
            // The error tells the user where to continue, so send all earlier lines first.
            await SendRoundAsync(report, stop);
            throw;
        }

        await SendRoundAsync(report, stop);
    }

    private async Task AddAsync(JobLine line, Action<int> report, CancellationToken stop)
    {
        var rejection = recovery is null ? WhyReject(line) : null;

        // Lines are reported in order, and a recovery must know whether a job's dependencies have copies.
        if (rejection is not null || (recovery is not null && _roundIds.Overlaps(line.Job.After?.Jobs ?? [])))
        {
            await SendRoundAsync(report, stop);
        }

        if (_resumeLine is not null)
        {
            return;
        }

        if (rejection is not null)
        {
            TallyError(line, line.FullId, rejection);
            report(1);
            return;
        }

        _sendBy = _round.Count == 0 ? Task.Delay(MaxWait, commandContext.Environment.Time, stop) : _sendBy;
        _round.Add(line);
        _roundIds.Add(line.FullId);
        _rejectedIds.Remove(line.FullId);
        if (_round.Count == LinesPerRound)
        {
            await SendRoundAsync(report, stop);
        }
    }

    /// <summary>
    /// Reads the next line. If that takes a while, sends the buffered jobs in the meantime, because input such as 'tail
    /// -f' may never fill a batch.
    /// </summary>
    private async Task<bool> ReadNextAsync(
        IAsyncEnumerator<JobLine> lines, Action<int> report, CancellationToken stop)
    {
        var next = lines.MoveNextAsync().AsTask();
        if (_round.Count > 0 && await Task.WhenAny(next, _sendBy) != next)
        {
            await SendRoundAsync(report, stop);
        }

        try
        {
            return _resumeLine is null && await next.WaitAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task SendRoundAsync(Action<int> report, CancellationToken stop)
    {
        var count = _round.Count;
        if (count == 0)
        {
            return;
        }

        try
        {
            foreach (var (line, result) in await (recovery?.SubmitAsync(_round, stop) ?? SubmitRoundAsync(stop)))
            {
                Tally(line, result);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && _round.Count > 0)
        {
            _unknown += _round.Count;
            _resumeLine ??= _round[0].Number;
        }

        report(count);
        _round.Clear();
        _roundIds.Clear();
    }

    private async Task<(JobLine Line, SubmitResult Result)[]> SubmitRoundAsync(CancellationToken stop) =>
        [.. _round.Zip(await commandContext.Client.TrySubmitManyAsync([.. _round.Select(static it => it.Job)], stop))];

    private void Tally(JobLine line, SubmitResult result)
    {
        if (result.Job is not { } job)
        {
            _resumeLine ??= result.CanResubmit ? line.Number : null;
            TallyError(line, result.Id, result.Error!);
            return;
        }

        _rejectedIds.Remove(line.FullId);
        if (job.Superseded && recovery is null && line.FullId.Length > 0)
        {
            _rejectedIds.Add(line.FullId);
        }

        var isSkipped = job.IsExisting || job.Superseded;
        _skipped += isSkipped ? 1 : 0;
        _taken += isSkipped ? 0 : 1;
        _acceptedAfterStop += _resumeLine is null ? 0 : 1;
        _duplicates += !isSkipped && job.IsDuplicate ? 1 : 0;
        if (recovery is null && commandContext.Printer.IsJson)
        {
            commandContext.Environment.Out.WriteLine(Printer.Line(SubmitCommand.ToMessage(job)));
        }
    }

    private SchedException? WhyReject(JobLine line) =>
        line.IsChild ? new(ErrorCode.FailedPrecondition, JobLine.ChildReason, line.WhyNoChild)
        : line.IsPayloadDropped
            ? new(ErrorCode.FailedPrecondition, JobLine.PayloadDroppedReason, JobLine.WhyPayloadIsMissing)
        : line.HasPredecessorResult
            ? new(ErrorCode.FailedPrecondition, JobLine.PredecessorResultReason, JobLine.WhyPredecessorResultIsMissing)
        : line.Job.After?.Jobs.FirstOrDefault(_rejectedIds.Contains) is { } dependency ? new(
            ErrorCode.NotFound,
            ErrorReasons.JobNotFound,
            $"Cannot wait for job '{dependency}', because its line created no job. Fix that line first.")
        : null;

    private void TallyError(JobLine line, string id, SchedException error)
    {
        var isFirst = ExitCodes.Of(error) == ExitCodes.Unavailable ? ++_unknown == 1 : ++_rejected <= MaxWarnings;
        _firstFailedLine ??= line.Number;

        // A recovery reports its lines itself, and looks up their dependencies.
        if (recovery is not null)
        {
            return;
        }

        _rejectedIds.Add(line.FullId);
        if (commandContext.Printer.IsJson)
        {
            commandContext.Environment.Out.WriteLine(Printer.Line(new JsonObject
            {
                ["id"] = id,
                ["line"] = line.Number,
                ["reason"] = error.Reason,
                ["message"] = error.Message,
            }));
        }
        else if (isFirst)
        {
            commandContext.Environment.Error.WriteLine(
                $"{_name}, line {line.Number}: job '{id}': {ErrorReport.Of(error)}");
        }
    }

    private JsonObject SummaryAsJson()
    {
        var summary = recovery is null
            ? new JsonObject { ["submitted"] = _taken, ["duplicates"] = _duplicates }
            : new JsonObject { ["created"] = recovery.Created };
        summary["skipped"] = recovery?.Skipped ?? _skipped;
        summary["rejected"] = Rejected;
        summary["unknown"] = _unknown;
        summary["resume_from_line"] = _resumeLine;
        summary["complete"] = _resumeLine is null;
        return summary;
    }

    private void Summarize()
    {
        var error = commandContext.Environment.Error;
        if (commandContext.Printer.IsJson)
        {
            error.WriteLine(Printer.Line(SummaryAsJson()));
            return;
        }

        if (recovery is null && _rejected > MaxWarnings)
        {
            error.WriteLine($"... and {Count(_rejected - MaxWarnings)} more.");
        }

        error.WriteLine(recovery is null
            ? $"Submitted {Count(_taken, "job")} ({Count(_duplicates)} already existed), {Count(Rejected)} rejected."
            : $"Created {Count(recovery.Created, "job")}, {Count(recovery.Skipped)} skipped, {Count(Rejected)} "
                + "rejected.");
        if (recovery is null && _skipped > 0)
        {
            error.WriteLine(
                $"Skipped {Count(_skipped, "job")} whose unique key is taken, or has the same or a higher version.");
        }

        if (_resumeLine is not null)
        {
            var cause = _unknown > 0
                ? $"{Count(_unknown)} jobs were not acknowledged."
                : "A rejected job can be submitted again, and later jobs must not overtake it.";
            error.WriteLine(
                $"Stopped early. {cause} Continue from line {_resumeLine}: resubmitting lines with an ID is safe.");
        }

        if (_acceptedAfterStop > 0)
        {
            error.WriteLine(
                $"Accepted after line {_resumeLine}: {Count(_acceptedAfterStop, "job")}. Remove those that have no ID "
                + "before you continue, or they will run twice.");
        }

        if (_firstFailedLine < _resumeLine)
        {
            error.WriteLine(
                $"Earlier lines were rejected too, starting with line {_firstFailedLine}. Fix and submit them first if "
                + "later lines depend on them.");
        }
    }

    private async IAsyncEnumerable<JobLine> ReadAsync(
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken stop)
    {
        using var file = InputFile.Open(commandContext.Environment, from, "--from");
        var line = 0;
        while (await file.ReadLineAsync(stop) is { } text)
        {
            line++;
            if (string.IsNullOrWhiteSpace(text))
            {
                continue;
            }

            yield return Parse(line, text);
        }
    }

    private JobLine Parse(int line, string text)
    {
        try
        {
            return JobJsonParser.Parse(line, text, commandContext.Namespace, isRecovery: recovery is not null);
        }
        catch (UsageException error)
        {
            throw new UsageException($"{_name}, line {line}: {error.Message}", error);
        }
    }

    private async Task WithProgressAsync(int? total, Func<Action<int>, Task> work)
    {
        // A recovery prints every line, which would tear a progress bar.
        if (!commandContext.Environment.IsErrorTerminal || commandContext.Printer.IsJson || recovery is not null)
        {
            await work(static _ => { });
            return;
        }

        await Printer.NewConsole(commandContext.Environment.Error).Progress()
            .Columns(
                new TaskDescriptionColumn(),
                new ProgressBarColumn(),
                new PercentageColumn(),
                new RemainingTimeColumn())
            .StartAsync(async context =>
            {
                var bar = context.AddTask("Submitting", maxValue: total ?? 1);
                bar.IsIndeterminate = total is null;
                await work(count => bar.Increment(count));
            });
    }
}

using System.CommandLine;
using System.CommandLine.Help;
using Sched.Cli;
using Sched.Cli.Output;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Errors in a command line give a clear message and exit code 2, and nothing is sent to the server.</summary>
public sealed class UsageTests
{
    private readonly Terminal _terminal = new();

    [Theory]
    [InlineData("TOKEN")]
    [InlineData("job submit --type t --priority TOKEN")]
    [InlineData("job submit --from TOKEN --output json")]
    public async Task An_error_does_not_echo_an_api_token(string line)
    {
        await _terminal.RunAsync(line.Replace("TOKEN", $"sched_{new string('x', 43)}", StringComparison.Ordinal));

        Assert.Contains("***", _terminal.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("xxxx", _terminal.Error + _terminal.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("job submit", "--type")]
    [InlineData("job submit --type t --due tomorrow", "--due|'tomorrow'|RFC|3339")]
    [InlineData("job submit --type t --due 2031-07-01T06:00:00", "--due|'2031-07-01T06:00:00'")]
    [InlineData("job submit --type t --priority 9", "--priority|'9'|0|7")]
    [InlineData("job submit --type t --priority high", "--priority|'high'|0|7")]
    [InlineData("job submit --type t --header nothing", "--header|'nothing'|NAME=VALUE")]
    [InlineData("job submit --type t --from jobs.jsonl", "--type|--from")]
    [InlineData("job submit --from /nowhere/jobs.jsonl", "--from")]
    [InlineData("job submit --type t --payload a --payload-file b", "--payload|--payload-file")]
    [InlineData("job submit --type t --run-timeout 10d", "--run-timeout|'10d'|1s|7d")]
    [InlineData("job submit --type t --start-deadline 0s", "1ms|365d")]
    [InlineData("job submit --type t --delivery once", "--delivery|'once'|at-least-once|at-most-once")]
    [InlineData("job submit --type t --retry-delays 1s,soon", "--retry-delays|'soon'")]
    [InlineData("job submit --type t --retry-delays 1s --backoff 1s", "--retry-delays|--backoff")]
    [InlineData("job submit --type t --unique-conflict replace", "--unique-key")]
    [InlineData("job submit --type t --on-dead {type}", "--on-dead")]
    [InlineData("job submit --type t --on-dead {\"queue\":\"q\"}", "--on-dead|\"type\"")]
    [InlineData("job submit --type t --on-success {\"typ\":\"q\"}", "\"type\"")]
    [InlineData("job reschedule a", "--due|+5m|+0s")]
    [InlineData("job reschedule a --due soon", "--due|'soon'")]
    [InlineData("queue put q --rate fast", "--rate|'fast'")]
    [InlineData("queue put q --rate 0/s", "--rate|'0/s'")]
    [InlineData("queue put q --key-rate 5/2d", "--key-rate|'5/2d'")]
    [InlineData("queue put q --burst 5", "--burst|--rate")]
    [InlineData("queue put q --max-concurrency 0", "--max-concurrency|'0'|1|1000000")]
    [InlineData("queue pause", "'schedctl queue pause --help'")]
    [InlineData("job get a --timeout 5s", "--timeout|--wait")]
    [InlineData("job get a --wait --timeout 5", "--timeout|'5'")]
    [InlineData("forecast --hours 25", "--hours|'25'|1|24")]
    [InlineData("cluster status --output xml", "--output|'xml'")]
    [InlineData("namespace put n --create-queues maybe", "--create-queues|'maybe'")]
    [InlineData("queue put q --max-attempts 0", "--max-attempts|'0'|1|1000")]
    [InlineData("completion fish", "bash|zsh")]
    [InlineData("job get", "'schedctl job get --help'")]
    [InlineData("job frobnicate", "'schedctl job frobnicate'")]
    [InlineData("jobs list", "'schedctl jobs'|'schedctl job'|'schedctl --help'")]
    [InlineData("submit -t t", "'schedctl submit'|'schedctl job submit'")]
    [InlineData("get job a", "'schedctl job get'")]
    [InlineData("job run a", "'schedctl job reschedule ID --due +0s'|'schedctl job submit'")]
    [InlineData("schedule run s1", "'schedctl schedule run'|'schedctl schedule trigger'")]
    [InlineData("apply shop.yaml", "'--file shop.yaml'")]
    [InlineData("job list --since 1h --until 2h", "--until")]
    [InlineData("job", "'schedctl job --help'")]
    [InlineData("job get a --watch", "'--watch'")]
    [InlineData("schedule delete --dry-rum s1", "'--dry-rum'")]
    [InlineData("schedule delete s1 --dry-rum", "'--dry-rum'")]
    [InlineData("schedule pause --dryrun s2", "'--dryrun'")]
    [InlineData("job cancel c1 --forec", "'--forec'")]
    [InlineData("job cancel -f c1", "'-f'")]
    [InlineData("queue put --list", "'--list'")]
    [InlineData("job get a b", "'b'")]
    [InlineData("job get a -e 7070", "'7070'|http://HOST:PORT")]
    [InlineData("job get a --endpoint ftp://x", "http://HOST:PORT")]
    [InlineData("queue put q --backoff long", "--backoff|'long'")]
    public async Task A_usage_error_is_reported_and_exits_with_2(string line, string data)
    {
        Assert.Equal(2, await _terminal.RunAsync(line));
        Golden.Check(_terminal.Error, data);
        Assert.Single(_terminal.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Empty(_terminal.Cluster.Endpoints);
    }

    [Theory]
    [InlineData("job get a --endpoint ftp://anna:s3cret@x")]
    [InlineData("job get a --endpoint sched_s3cretAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA")]
    [InlineData("worker http --allow https://anna:s3cret@shop.internal/")]
    public async Task A_usage_error_shows_no_secret(string line)
    {
        Assert.Equal(2, await _terminal.RunAsync(line));
        Assert.Contains("***", _terminal.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", _terminal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("worker run -q w --slot 4 -- echo", "'--slot'")]
    [InlineData("worker run -- true", "--queue")]
    [InlineData("worker run --queue q", "")]
    [InlineData("worker run --queue q --slots 0 -- true", "--slots|'0'|1|4096")]
    [InlineData("worker run --queue q --slots 4000 --prefetch 97 -- true", "4096")]
    [InlineData("worker run --queue q --grace never -- true", "--grace|'never'")]
    [InlineData("worker run --queue q --dead-on 0 -- true", "--dead-on|'0'|1|255")]
    [InlineData("worker run --queue q --keep-output no -- true", "--keep-output|'no'")]
    [InlineData("worker run --queue q --stop-timeout soon -- true", "--stop-timeout|'soon'")]
    public Task A_usage_error_of_a_worker_is_reported_and_exits_with_2(string line, string data) =>
        A_usage_error_is_reported_and_exits_with_2(line, data);

    [Fact]
    public async Task An_empty_value_is_detected_for_every_argument_and_option()
    {
        using var nowhere = new StringWriter();
        var root = Application.NewRoot(new GlobalOptions(), new CliEnvironment { Out = nowhere, Error = nowhere });
        var places = EmptyPlaces(root, []).ToArray();
        Assert.True(places.Length > 300, $"{places.Length} places were found.");
        var wordings = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var (words, name) in places)
        {
            var line = string.Join(' ', words);
            Assert.Equal((line, 2), (line, await _terminal.RunAsync(words)));
            Assert.Contains(name, _terminal.Error, StringComparison.Ordinal);
            wordings.Add(_terminal.Error.Split(". ")[0].Replace(name, "NAME", StringComparison.Ordinal));
            Assert.Single(_terminal.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }

        Golden.Check(string.Join('\n', wordings));
        Assert.Empty(_terminal.Cluster.Endpoints);
    }

    // The shell drops an unquoted empty variable, which leaves '--queue' or '--queue=' without a value.
    [Theory]
    [InlineData("job cancel --queue --yes", "--queue")]
    [InlineData("job cancel --queue= --failed --yes", "--queue")]
    [InlineData("job cancel --queue= a", "--queue")]
    [InlineData("job submit --payload --type t", "--payload")]
    [InlineData("job get a --endpoint -o json", "--endpoint")]
    public async Task A_missing_value_is_not_taken_from_the_next_word(string line, string option)
    {
        Assert.Equal(2, await _terminal.RunAsync(line));
        Golden.Check(_terminal.Error, option);
        Assert.Empty(_terminal.Cluster.Endpoints);
    }

    [Fact]
    public async Task A_payload_and_a_note_may_be_empty()
    {
        _terminal.Cluster.Serve = static call => call.Method == "SubmitJobs"
            ? new SubmitJobsResponse
            {
                Results =
                {
                    new SubmitResult
                    {
                        Submitted = new SubmitJobResponse
                        {
                            Id = "a",
                            DueAt = new Google.Protobuf.WellKnownTypes.Timestamp(),
                        },
                    },
                },
            }
            : new PutQueueResponse();
        Assert.Equal(0, await _terminal.RunAsync("job", "submit", "-t", "t", "--payload", ""));
        Assert.Equal(0, await _terminal.RunAsync("job submit -t t --payload="));
        Assert.Equal(0, await _terminal.RunAsync("queue", "pause", "mail", "--note", ""));
    }

    [Theory]
    [InlineData("job cancel --dry-run a", "a   READY")]
    [InlineData("job requeue a --dry-run", "a   READY")]
    [InlineData("schedule delete --dry-run s1", "s1        PAUSED")]
    public async Task A_dry_run_shows_the_state_and_changes_nothing(string line, string expected)
    {
        _terminal.Cluster.Serve = static call => call.Method switch
        {
            "GetJob" => new Job { Spec = new JobSpec { Id = "a" }, State = JobState.Ready },
            "GetSchedule" => new Schedule
            {
                Spec = new ScheduleSpec
                {
                    Name = "s1",
                    Times = new ScheduleTimes(),
                    Job = new JobSpec(),
                    Policy = new SchedulePolicy(),
                },
                State = ScheduleState.Paused,
            },
            _ => throw new InvalidOperationException($"{call.Method} was called."),
        };
        Assert.Equal(0, await _terminal.RunAsync(line));
        Assert.Contains(expected, _terminal.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("job submit --help", "schedctl job submit --from -")]
    [InlineData("worker run --help", "SCHED_FENCING_TOKEN")]
    [InlineData("cluster status --help", "schedctl cluster status")]
    [InlineData("--help", " 2    ")]
    public async Task Help_shows_examples_and_exit_codes(string line, string expected)
    {
        Assert.Equal(0, await _terminal.RunAsync(line));
        Assert.Contains(expected, _terminal.Out, StringComparison.Ordinal);
        Assert.Matches(@"(?m)^ *4 {4}\w", _terminal.Out);
    }

    [Fact]
    public void The_program_can_run_with_any_writers()
    {
        using var stdout = new StringWriter();
        using var stderr = new StringWriter();
        Assert.Equal(2, Application.Run(["job"], stdout, stderr));
        Assert.Contains("schedctl job --help", stderr.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("500ms", 500)]
    [InlineData("30s", 30_000)]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("2d", 172_800_000)]
    [InlineData("1 day 30 min", 88_200_000)]
    [InlineData("1.5h", 5_400_000)]
    [InlineData("PT1H30M", 5_400_000)]
    public void A_duration_consists_of_numbers_with_units(string text, long millis)
    {
        Assert.True(DurationFormat.TryParseLimit(text, out var span));
        Assert.Equal(millis, span.TotalMilliseconds);
    }

    [Theory]
    [InlineData("")]
    [InlineData("5")]
    [InlineData("s")]
    [InlineData("-5s")]
    [InlineData("1..5h")]
    [InlineData("PT")]
    [InlineData("5 fortnights")]
    [InlineData("99999999999999999999s")]
    public void Invalid_durations_are_rejected(string text) => Assert.False(DurationFormat.TryParseLimit(text, out _));

    [Fact]
    public void A_due_time_is_a_timestamp_with_an_offset_or_a_duration_with_a_plus()
    {
        Assert.True(TimeText.TryParseDue("2031-07-01T08:00:00.5+02:00", out var due, out var delay));
        Assert.Equal("2031-07-01T06:00:00.500Z", TimeText.Show(due));
        Assert.Null(delay);
        Assert.True(TimeText.TryParseDue("+5m", out due, out delay));
        Assert.Equal((null, TimeSpan.FromMinutes(5)), (due, delay));
        Assert.False(TimeText.TryParseDue("2031-13-01T08:00:00Z", out _, out _));
        Assert.False(TimeText.TryParseDue("+", out _, out _));
    }

    // Generates every command line with one empty value, paired with the name of that argument or option.
    private static IEnumerable<(string[] Words, string Name)> EmptyPlaces(Command command, string[] path)
    {
        if (command.Subcommands.Count > 0)
        {
            return command.Subcommands.SelectMany(below => EmptyPlaces(below, [.. path, below.Name]));
        }

        var arguments = command.Arguments.Select((argument, place) =>
            ((string[])[.. path, .. Enumerable.Repeat("x", place), ""], argument.Name));
        return command.Options.Concat(new GlobalOptions().Cluster)
            .Where(
                static option => option is not (EmptyAllowedOption or HelpOption) && option.ValueType != typeof(bool))
            .Select(option => ((string[])[.. path, option.Name, ""], option.Name))
            .Concat(arguments);
    }
}

using Sched.Calendar;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>schedule explain</c>: options, output and errors.</summary>
public sealed class ExplainTests
{
    private readonly Terminal _terminal = new();

    [Fact]
    public async Task Json_output_has_one_object_per_line()
    {
        Assert.Equal(0, await ExplainAsync(
            "--cron", "0,30 2 * * *", "--timezone", "America/New_York", "--from", "2026-03-07T12:00:00", "--to",
            "2026-03-09T07:00:00Z", "-o", "json"));
        Assert.Equal(
            """
            {"scheduled_fire_time":"2026-03-08T07:00:00.000Z","local":"2026-03-08T03:00:00-04:00",
            """ + """
            "reason":"gap_next_valid"}
            {"scheduled_fire_time":"2026-03-09T06:00:00.000Z","local":"2026-03-09T02:00:00-04:00","reason":"match"}
            {"scheduled_fire_time":"2026-03-09T06:30:00.000Z","local":"2026-03-09T02:30:00-04:00","reason":"match"}

            """,
            _terminal.Out);
    }

    [Fact]
    public async Task All_also_shows_times_that_do_not_fire()
    {
        Assert.Equal(0, await ExplainAsync(
            "--cron", "30 2 * * *", "--timezone", "America/New_York", "--from", "2026-03-08", "--to", "2026-03-10",
            "-o",
            "json", "--all", "--dst-gap", "skip", "--exclude", "2026-03-09"));
        Assert.Equal(
            """
            {"local":"2026-03-08T02:30:00-05:00","reason":"gap_skipped","fires":false}
            {"scheduled_fire_time":"2026-03-09T06:30:00.000Z","local":"2026-03-09T02:30:00-04:00",
            """ + """
            "reason":"excluded","fires":false}

            """,
            _terminal.Out);
    }

    [Theory]
    [InlineData("shift", "2026-03-08T07:30:00Z")]
    [InlineData("next-valid", "2026-03-08T07:00:00Z")]
    public async Task The_DST_gap_policy_is_applied(string gap, string fireTime)
    {
        Assert.Equal(0, await ExplainAsync(
            "--cron", "30 2 * * *", "--timezone", "America/New_York", "--from", "2026-03-08", "--to", "2026-03-09",
            "--dst-gap",
            gap));
        Assert.Contains(fireTime, Assert.Single(_terminal.Out.TrimEnd().Split('\n')[1..]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("auto", 1)]
    [InlineData("first", 1)]
    [InlineData("last", 1)]
    [InlineData("both", 2)]
    public async Task The_DST_repeat_policy_is_applied(string overlap, int rows)
    {
        Assert.Equal(0, await ExplainAsync(
            "--cron", "30 1 * * *", "--timezone", "America/New_York", "--from", "2026-11-01", "--to", "2026-11-02",
            "--dst-repeat", overlap, "-o", "json"));
        Assert.Equal(rows, _terminal.Out.TrimEnd().Split('\n').Length);
        var reason = overlap == "last" ? "overlap_second" : "overlap_first";
        Assert.Contains(reason, _terminal.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_fixed_delay_is_listed_as_the_earliest_possible_times()
    {
        Assert.Equal(0, await ExplainAsync("--fixed-delay", "7h", "--from", "2026-03-06", "--to", "2026-03-07"));
        Assert.Equal(4, _terminal.Out.TrimEnd().Split('\n').Length - 1);
        MessageAssert.Mentions(_terminal.Error, "earliest");
    }

    [Theory]
    [InlineData("--every|90m", 16)]
    [InlineData("--every|1500ms", 57_600)]
    [InlineData("--every-days|2|--at|09:00|--at|10:30", 2)]
    [InlineData("--rrule|FREQ=DAILY;BYHOUR=9", 1)]
    [InlineData("--at|2026-03-06T09:00:00", 1)]
    [InlineData("--cron|0 9 * * *|--cron|0 */12 * * *", 3)]
    [InlineData("--cron|H * * * *|--name|backup", 24)]
    public async Task Each_kind_is_explained(string options, int rows)
    {
        Assert.Equal(0, await ExplainAsync([.. options.Split('|'), "--from", "2026-03-06", "--to", "2026-03-07"]));
        Assert.Equal(rows, _terminal.Out.TrimEnd().Split('\n').Length - 1);
    }

    [Theory]
    [InlineData("--cron|/15 * * * *", "--cron|1|'/15'|*/15")]
    [InlineData("--cron|0 0 * * L", "--cron|9|'L'|6")]
    [InlineData("--cron|0 0 30 2 *", "")]
    [InlineData("--every|1d", "24")]
    [InlineData("--every-days|3", "")]
    [InlineData("--rrule|FREQ=HOURLY", "")]
    [InlineData("--cron|@daily|--timezone|utc", "--timezone|'utc'")]
    [InlineData("--cron|@daily|--dst-gap|jump", "next-valid|skip|shift")]
    [InlineData("--cron|@daily|--dst-repeat|none", "auto|first|last|both")]
    [InlineData("--cron|@daily|--exclude|yesterday", "--exclude|'yesterday'")]
    [InlineData("--cron|@daily|--zone-data|/nowhere.nzd", "/nowhere.nzd")]
    [InlineData("--file|/nowhere.yaml", "/nowhere.yaml")]
    [InlineData("--file|/nowhere.yaml|--cron|@daily", "--file|--cron")]
    [InlineData("--name|x", "")]
    public async Task A_usage_error_is_one_line_and_exits_with_2(string options, string data)
    {
        Assert.Equal(2, await ExplainAsync([.. options.Split('|'), "--from", "2026-03-06", "--to", "2026-03-07"]));
        Golden.Check(Assert.Single(_terminal.Error.TrimEnd().Split('\n')), data);
        Assert.Empty(_terminal.Cluster.Endpoints);
    }

    [Theory]
    [InlineData("soon", "2026-01-01", "--from|'soon'")]
    [InlineData("2026-01-01", "2026-13-01", "--to|'2026-13-01'")]
    public async Task An_invalid_time_is_reported(string from, string to, string data)
    {
        Assert.Equal(2, await ExplainAsync("--cron", "@daily", "--from", from, "--to", to));
        Golden.Check(_terminal.Error, data);
    }

    [Fact]
    public async Task The_difference_of_two_definitions_lists_added_and_removed_times()
    {
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(
                file, "name: x\ncron: 0 10 * * *\n", TestContext.Current.CancellationToken);
            Assert.Equal(0, await ExplainAsync(
                "--cron", "0 9,10 * * MON", "--from", "2026-03-01", "--to", "2026-03-04", "-o", "json", "--diff",
                file));
            string[] changes =
            [
                .. _terminal.Out.TrimEnd().Split('\n')
                    .Select(static line => $"{line[24..37]} {line.Split("change\":\"")[1].TrimEnd('"', '}')}"),
            ];
            Assert.Equal(["2026-03-01T10 added", "2026-03-02T09 removed", "2026-03-03T10 added"], changes);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task The_same_zone_data_has_no_differences()
    {
        var file = Path.ChangeExtension(Path.GetTempFileName(), ".nzd");
        try
        {
            await File.WriteAllBytesAsync(file, ZoneData.ReadEmbeddedBytes(), TestContext.Current.CancellationToken);
            Assert.Equal(0, await ExplainAsync(
                "--cron", "@daily", "--timezone", "Asia/Gaza", "--from", "2026-03-01", "--to", "2027-03-04", "-o",
                "json",
                "--diff", file));
            Assert.Empty(_terminal.Out);
            Assert.Equal(0, await ExplainAsync(
                "--cron", "@daily", "--from", "2026-03-01", "--to", "2026-03-02", "-o", "json", "--zone-data", file));
            Assert.NotEmpty(_terminal.Out);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task Output_stops_after_a_million_rows()
    {
        Assert.Equal(2, await ExplainAsync(
            "--cron", "* * * * * *", "--from", "2026-03-01", "--to", "2026-03-20", "-o", "json"));
        Assert.Equal(1_000_000, _terminal.Out.Count(static letter => letter == '\n'));
        MessageAssert.Mentions(_terminal.Error, "1,000,000");
    }

    [Theory]
    [InlineData("name: a\ntime_zone: UTC\nevery: 1h\nphase: 2026-01-01T00:30:00Z\n", 24)]
    [InlineData("schedules:\n- every_days: {days: 1, at: ['09:00', '21:00'], anchor: 2026-01-01}\n", 2)]
    [InlineData("cron: ['0 * * * *', '30 9 * * *']\nstart: 2026-03-06T09:00:00Z\nend: 2026-03-06T11:00:00Z\n", 3)]
    [InlineData("rrule: FREQ=DAILY\nat: 2026-03-06T05:00:00Z\nexclude: [2026-03-07]\n", 2)]
    [InlineData("manual: true\n", 0)]
    [InlineData("fixed_delay: 5h\nstart: 2026-03-06T10:00:00Z\n", 3)]
    public async Task A_file_can_use_every_key_of_a_schedule(string text, int rows)
    {
        Assert.Equal(0, await ExplainFileAsync(text));
        Assert.Equal(rows, _terminal.Out.TrimEnd().Split('\n').Length - 1);
    }

    [Theory]
    [InlineData("cron: '@daily'\ncorn: x\n", "2|\"corn\"|\"cron\"")]
    [InlineData("name: x\n", "")]
    [InlineData("- a\n", "")]
    [InlineData("cron: {a: b}\n", "1|\"cron\"")]
    [InlineData("every_days: 3\n", "1|\"every_days\"")]
    [InlineData("every_days: {at: '09:00'}\n", "every-days|0")]
    [InlineData("cron: '@daily'\nstart: today\n", "2|\"start\"")]
    [InlineData("cron: '@daily'\ncron: '@daily'\n", "2|'cron'")]
    [InlineData("cron: [\n", "")]
    [InlineData("cron: *nothing\n", "1|'*nothing'")]
    [InlineData("", "")]
    [InlineData("schedules: [{name: a, cron: '@daily'}, {name: b, cron: '@daily'}]\n", "--name|a, b")]
    public async Task An_error_in_a_file_is_reported(string text, string data)
    {
        Assert.Equal(2, await ExplainFileAsync(text));
        Golden.Check(Assert.Single(_terminal.Error.TrimEnd().Split('\n')), data);
    }

    private async Task<int> ExplainFileAsync(string text)
    {
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, text, TestContext.Current.CancellationToken);
            return await ExplainAsync("--file", file, "--from", "2026-03-06", "--to", "2026-03-07");
        }
        finally
        {
            File.Delete(file);
        }
    }

    private Task<int> ExplainAsync(params string[] options) => _terminal.RunAsync(["schedule", "explain", .. options]);
}

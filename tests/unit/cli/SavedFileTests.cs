using System.Text;
using Sched.Cli;
using Sched.Cli.Calendars;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Files with the encodings and line ends in which people save them.</summary>
public sealed class SavedFileTests
{
    private const string Calendar = """
        BEGIN:VCALENDAR
        BEGIN:VEVENT
        SUMMARY:Fête
        DTSTART;VALUE=DATE:19500714
        RRULE:FREQ=YEARLY;UNTIL=20310101T000000Z
        END:VEVENT
        END:VCALENDAR

        """;

    private static readonly (string Command, string Text)[] Files =
    [
        ("import crontab - --host h --user u --timezone UTC", "# Grüße\nA=b\n30 2 * * * echo é\n0 9 * * * b\n"),
        (
            "import kubernetes - --as-commands --timezone UTC",
            "kind: CronJob\nmetadata: {name: a}\nspec:\n  schedule: '@daily'\n"
                + "  jobTemplate: {spec: {template: {spec: {containers: [{name: a, command: [echo, é]}]}}}}\n"
        ),
        (
            "schedule explain -f - --from 2026-01-01 --to 2026-01-03",
            "# Grüße\nschedules:\n  - name: a\n    rrule: freq=daily\n    job: {type: t}\n"
        ),
    ];

    public static MatrixTheoryData<int, string, string> Forms =>
        new([0, 1, 2], ["utf-8", "utf-16", "utf-16BE"], ["\n", "\r\n"]);

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task A_byte_order_mark_and_CRLF_change_nothing(int file, string encoding, string lineEnd)
    {
        var (command, text) = Files[file];
        var plain = new Terminal { Input = text };
        var saved = new Terminal { RawInput = Save(text.ReplaceLineEndings(lineEnd), encoding) };

        Assert.Equal((0, 0), (await plain.RunAsync(command), await saved.RunAsync(command)));
        Assert.Equal(plain.Out, saved.Out);
    }

    [Fact]
    public async Task Another_encoding_is_named_as_the_cause()
    {
        var (command, text) = Files[0];
        byte[][] unreadable =
        [
            Encoding.Latin1.GetBytes(text),
            [.. Encoding.UTF8.Preamble, .. Encoding.Latin1.GetBytes(text)],
            Encoding.Unicode.GetBytes("0 9 * * * b\n"),
        ];
        foreach (var terminal in unreadable.Select(static bytes => new Terminal { RawInput = bytes }))
        {
            Assert.Equal(2, await terminal.RunAsync(command));
            Assert.Contains("UTF-8", terminal.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Lines_are_read_from_UTF16()
    {
        using var input = new MemoryStream(Save("é\r\n\uFFFD\rb", "utf-16"));
        var environment = new CliEnvironment { Out = TextWriter.Null, Error = TextWriter.Null, In = input };
        using var file = InputFile.Open(environment, "-", "--from");

        foreach (var expected in (string?[])["é", "\uFFFD", "b", null])
        {
            Assert.Equal(expected, await file.ReadLineAsync(TestContext.Current.CancellationToken));
        }
    }

    [Fact]
    public void A_calendar_may_have_CR_line_ends_and_lowercase_rules() => Assert.All(
        [Calendar, Calendar.ReplaceLineEndings("\r"), Calendar.ToLowerInvariant()],
        static text => Assert.Equal([new DateOnly(2030, 7, 14)], new IcsReader(2030, 2032).Read(text)));

    [Fact]
    public void A_filter_does_not_silently_miss_an_event_in_another_encoding()
    {
        var reader = new IcsReader(2030, 2032) { ExcludedTexts = ["Fête"] };

        var error = Assert.Throws<UsageException>(
            () => reader.Read(Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(Calendar))));

        Assert.Contains("UTF-8", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void The_error_for_a_calendar_without_a_byte_order_mark_names_the_encodings(string encoding)
    {
        var text = Encoding.UTF8.GetString(Encoding.GetEncoding(encoding).GetBytes(Calendar));

        var error = Assert.Throws<UsageException>(() => new IcsReader(2030, 2032).Read(text));

        Assert.Contains("UTF-8", error.Message, StringComparison.Ordinal);
    }

    private static byte[] Save(string text, string encoding) =>
        Encoding.GetEncoding(encoding).GetBytes($"\uFEFF{text}");
}

using System.Diagnostics;
using Ical.Net.CalendarComponents;
using Ical.Net.DataTypes;
using Ical.Net.Evaluation;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>Compares random RRULEs with Python's dateutil and with Ical.Net.</summary>
public sealed class RRuleLibraryTests
{
    /// <summary>
    /// The script lists the cases in which dateutil departs from RFC 5545, or the RFC has no answer. For each it also
    /// computes the times that Sched must then have.
    /// </summary>
    [Theory]
    [InlineData(2_000, Traits = ["Category", "Slow"])]
    [InlineData(100_000, Traits = ["Category", "Scheduled"])]
    public async Task Every_difference_from_dateutil_is_a_listed_case(int count)
    {
        var (random, token) = (new Random(count), TestContext.Current.CancellationToken);
        RRuleSample[] samples = [.. Enumerable.Range(0, count).Select(_ => RRuleSample.Create(random))];
        var script = Path.Combine(AppContext.BaseDirectory, "engine/calendar/dateutil_times.py");
        using var python = Process.Start(new ProcessStartInfo("python3", [script, $"{RRuleSample.MaxTimes}"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        var (results, wrong) = (new List<string>(), new List<string>());
        foreach (var sample in samples)
        {
            await python.StandardInput.WriteLineAsync(
                $"{RRuleSample.Format(sample.Start)} {sample.Rule} {sample.LastYear}");
            var ours = string.Join(',', sample.Expand());
            var answer = await python.StandardOutput.ReadLineAsync(token);
            Assert.True(answer is not null, $"The script failed on {sample.Text}. It needs dateutil: see .ci/install.");
            var (theirs, listedCase, corrected) = answer.Split('|') is [var a, var b, var c] ? (a, b, c) : default;
            results.Add(ours != theirs ? listedCase : ours.Length > 0 ? "equal" : "equal, without times");
            wrong.AddRange(ours == corrected ? [] : [$"{sample.Text} ({listedCase})\n  {ours}\n  {corrected}"]);
        }

        python.StandardInput.Close();
        await python.WaitForExitAsync(token);
        TestContext.Current.TestOutputHelper!.WriteLine(string.Join('\n', results.CountBy(static result => result)));
        Assert.True(wrong.Count == 0, $"{wrong.Count} rules differ:\n{string.Join('\n', wrong.Take(10))}");
        Assert.InRange(results.Count(static result => result == "equal"), count / 2, count);
    }

    /// <summary>Earlier releases expanded rules with Ical.Net, so stored rules must keep its times.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void Ical_Net_finds_the_same_times_unless_it_has_a_known_fault()
    {
        var random = new Random(1);
        var wrong = (
            from sample in Enumerable.Range(0, 1_000).Select(_ => RRuleSample.Create(random))
            where !HasFaultInIcalNet(sample)
            let times = (Ours: string.Join(',', sample.Expand()), Theirs: string.Join(',', ExpandWithIcalNet(sample)))
            where times.Ours != times.Theirs
            select $"{sample.Text}\n  {times.Ours}\n  {times.Theirs}").ToList();

        Assert.True(wrong.Count == 0, $"{wrong.Count} rules differ:\n{string.Join('\n', wrong)}");
    }

    // It does not apply BYMONTH to the days that BYYEARDAY or BYWEEKNO select. And COUNT and BYSETPOS count a time
    // twice if a list names it twice, perhaps once from each end.
    private static bool HasFaultInIcalNet(RRuleSample sample) =>
        (sample.Has("BYMONTH") && (sample.Has("BYYEARDAY") || sample.Has("BYWEEKNO")))
        || ((sample.Has("COUNT") || sample.Has("BYSETPOS")) && sample.Rule.Split(';').Any(static part =>
            part.Split('=', ',') is var values && (values.Distinct().Count() < values.Length
                || (values is ["BYWEEKNO", _, _, ..] && part.Contains('-', StringComparison.Ordinal)))));

    private static List<string> ExpandWithIcalNet(RRuleSample sample)
    {
        // It can omit the whole period that contains UNTIL, so that is applied here.
        var pattern = new RecurrencePattern(sample.Rule);
        var until = pattern.Until?.Value ?? new DateTime(sample.LastYear + 1, 1, 1).AddSeconds(-1);
        pattern.Until = null;
        var recurring = new CalendarEvent { Start = new CalDateTime(sample.Start, null), RecurrenceRule = pattern };
        var options = new EvaluationOptions { MaxUnmatchedIncrementsLimit = sample.Rule[5] is 'D' or 'W' ? 1_100 : 80 };
        var times = new List<string>();
        try
        {
            foreach (var time in recurring.GetOccurrences(null, options)
                .Select(static each => each.Period.StartTime.Value).TakeWhile(time => time <= until).Distinct()
                .Take(RRuleSample.MaxTimes))
            {
                times.Add(RRuleSample.Format(time));
            }
        }
        catch (EvaluationException)
        {
            // The rule has no further time in the compared years.
        }

        return times;
    }
}

using System.Globalization;
using System.Text;

namespace Sched.Tests.Engine;

/// <summary>
/// Runs a scenario on one engine. <c>&gt; 5000 advance; grant 1 slots=2</c> is a log entry at clock 5000 with two
/// commands; <c>&gt; 5000/0</c> is an entry from a leader that has seen no rewind. <c>&gt; look</c>, <c>&gt; schedule
/// nightly</c> and <c>&gt; audit</c> only print state. The reference model checks every entry.
/// </summary>
/// <remarks>
/// <c>&gt; batch news</c>, <c>&gt; bulk night</c> and <c>&gt; owed</c> also show state. <c>&gt; compact</c> drops the
/// records that a store would compact, and <c>&gt; restore</c> continues as a cluster that was restored from a backup.
/// <c>## name</c> starts a section with a new cluster, in which session 1 is a worker for queue <c>q</c>.
/// </remarks>
internal sealed class Scenario : IDisposable
{
    private ModelCheckedEngine _engine = new();

    public string Replay(string script)
    {
        var transcript = new StringBuilder();
        foreach (var line in script.Split('\n').Where(line => line.Length > 0 && line[0] is '>' or '#'))
        {
            if (line.StartsWith("## ", StringComparison.Ordinal))
            {
                _engine.Dispose();
                _engine = new ModelCheckedEngine();
                Apply("0 genesis; open w q");
            }

            transcript.Append(line[0] == '#' && transcript.Length > 0 ? "\n" : "").Append(line).Append('\n');
            transcript.Append(line[0] == '>' ? Answer(line[1..].Trim()) : "");
        }

        return transcript.ToString();
    }

    public void Dispose() => _engine.Dispose();

    private string Answer(string line) => line.Split(' ') switch
    {
        ["look"] => ScenarioResults.OfLook(_engine),
        ["schedule", var name] => ScenarioResults.OfSchedule(_engine, name),
        ["changes", var name] => ScenarioResults.OfChanges(_engine, name),
        ["audit"] => ScenarioResults.OfAudit(_engine.Engine),
        ["batch", var name] => ScenarioResults.OfBatch(_engine.Engine, name),
        ["bulk", var id] => ScenarioResults.OfBulkOperation(_engine.Engine, id),
        ["owed"] => ScenarioResults.OfOwed(_engine.Engine),
        ["compact"] => CheckViewsAfter(_engine.Compact),
        ["restore"] => CheckViewsAfter(_engine.RestoreAsNewCluster),
        _ => Apply(line),
    };

    private string CheckViewsAfter(Action change)
    {
        change();
        _engine.CheckViews();
        return "";
    }

    private string Apply(string line)
    {
        var clock = line[..line.IndexOf(' ', StringComparison.Ordinal)];
        var texts = line[clock.Length..].Split(';');
        var commands = Array.ConvertAll(texts, text => ScenarioLanguage.Parse(text, _engine));
        long[] times = [.. clock.Split('/').Select(text => long.Parse(text, CultureInfo.InvariantCulture))];
        var entry = _engine.NextEntry(times[0], commands);
        var results = _engine.Apply(entry with
        {
            Header = entry.Header with
            {
                ClockRewindCount = times.Length == 1 ? entry.Header.ClockRewindCount : (byte)times[1],
                Callers = Array.ConvertAll(texts, ScenarioLanguage.CallerOf),
            },
        });
        var answer = ScenarioResults.Of(commands, results, _engine.Effects);

        // Apply the next entry to an engine restored from a snapshot of this state.
        _engine.Restart();
        return answer;
    }
}

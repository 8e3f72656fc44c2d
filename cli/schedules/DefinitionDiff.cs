using Sched.Sdk;

namespace Sched.Cli.Schedules;

/// <summary>
/// A diff of two definitions in the YAML form that <c>apply</c> reads. Unchanged lines are omitted, except the parent
/// keys of a change.
/// </summary>
internal static class DefinitionDiff
{
    /// <param name="before">Null if the schedule did not exist.</param>
    /// <param name="after">Null if the schedule was deleted.</param>
    public static IEnumerable<string> Of(ScheduleRequest? before, ScheduleRequest? after)
    {
        var above = new Stack<string>();
        foreach (var (sign, line) in Compare(LinesOf(before), LinesOf(after)))
        {
            while (above.TryPeek(out var key) && DepthOf(key) >= DepthOf(line))
            {
                above.Pop();
            }

            if (sign == ' ')
            {
                above.Push(line);
                continue;
            }

            foreach (var key in above.Reverse())
            {
                yield return $"  {key}";
            }

            above.Clear();
            yield return $"{sign} {line}";
        }
    }

    /// <summary>
    /// The newest revision that differs from the current definition; null if there is none. For a deleted schedule this
    /// is its last revision.
    /// </summary>
    /// <param name="changes">The changes of one schedule, the newest first.</param>
    public static string? EarlierRevision(IReadOnlyList<ScheduleChange> changes)
    {
        var present = changes.FirstOrDefault(
            static change => change.Kind is ScheduleChangeKind.Put or ScheduleChangeKind.Delete)?.After;
        return changes.FirstOrDefault(change => change.After is not null && Of(present, change.After).Any())?.Id;
    }

    private static int DepthOf(string line) => line.Length - line.AsSpan().TrimStart(' ').Length;

    private static string[] LinesOf(ScheduleRequest? definition)
    {
        if (definition is null)
        {
            return [];
        }

        using var text = new StringWriter { NewLine = "\n" };
        var yaml = new YamlWriter(text);
        foreach (var (key, value) in ExportedSchedule.Of(definition))
        {
            yaml.Entry(key, value);
        }

        return text.ToString().TrimEnd('\n').Split('\n');
    }

    // Computes a minimal line diff, using the longest common subsequence.
    private static IEnumerable<(char Sign, string Line)> Compare(string[] before, string[] after)
    {
        int[][] common = [.. Enumerable.Range(0, before.Length + 1).Select(_ => new int[after.Length + 1])];
        for (var i = before.Length - 1; i >= 0; i--)
        {
            for (var j = after.Length - 1; j >= 0; j--)
            {
                common[i][j] = before[i] == after[j]
                    ? common[i + 1][j + 1] + 1
                    : Math.Max(common[i + 1][j], common[i][j + 1]);
            }
        }

        var (old, now) = (0, 0);
        while (old < before.Length || now < after.Length)
        {
            if (old < before.Length && now < after.Length && before[old] == after[now])
            {
                yield return (' ', before[old++]);
                now++;
            }
            else if (now == after.Length || (old < before.Length && common[old + 1][now] >= common[old][now + 1]))
            {
                yield return ('-', before[old++]);
            }
            else
            {
                yield return ('+', after[now++]);
            }
        }
    }
}

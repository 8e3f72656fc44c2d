namespace Sched.Calendar;

/// <summary>Joins words into an English list: "1, 2 and 3".</summary>
internal static class WordList
{
    public static string JoinWithAnd(IEnumerable<string> words) => words.ToArray() switch
    {
        [] => "",
        [var only] => only,
        [.. var first, var last] => $"{string.Join(", ", first)} and {last}",
    };
}

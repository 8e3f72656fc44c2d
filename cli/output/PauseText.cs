using Sched.V1;

namespace Sched.Cli.Output;

/// <summary>Formats the pauses of queues and fairness keys.</summary>
internal static class PauseText
{
    /// <summary>Formats a pause for a list: <c>paused by an application: unpaid</c>.</summary>
    public static string Short(Pause pause) =>
        pause is { Source: PauseSource.Operator, Until: null } ? $"paused{NoteOf(pause)}" : $"paused {Of(pause)}";

    /// <summary>One line per pause: <c>key, by an operator until 2031-07-01 02:10Z: maintenance</c>.</summary>
    public static string Lines(IEnumerable<Pause> pauses) =>
        string.Join('\n', pauses.Select(static pause => $"{ScopeOf(pause)}, {Of(pause)}"));

    /// <summary>After a resume, prints each pause that remains, with the command that ends it.</summary>
    public static void PrintRemaining(CommandContext context, string queue, IEnumerable<Pause> pauses)
    {
        foreach (var pause in pauses)
        {
            string[] names = pause.Key.Length == 0 ? [queue] : [queue, pause.Key];
            var command = context.CommandLine(
                context.Namespace, ScopeOf(pause), "resume", "--source", PauseDescriber.WordOf(pause.Source));
            context.Printer.Hint(PlainText.Line(
                $"The {ScopeOf(pause)} is still paused {PauseDescriber.Of(pause, ShowTime)}. To end that pause, run: "
                + $"{command} {ShellCommand.Arguments(names)}"));
        }
    }

    private static string Of(Pause pause) => PauseDescriber.Of(pause, ShowTime) + NoteOf(pause);

    private static string ShowTime(DateTimeOffset time) => TimeText.MinuteOrSecond(time);

    private static string ScopeOf(Pause pause) => pause.Key.Length == 0 ? "queue" : "key";

    private static string NoteOf(Pause pause) => pause.Note.Length == 0 ? "" : $": {PlainText.Line(pause.Note)}";
}

using Sched.V1;
using static Sched.NumberText;

namespace Sched.Cli.Jobs;

/// <summary>The steps and children in the output of <c>job get</c>. It shows only the latest, to stay short.</summary>
internal static class FamilyOutput
{
    private const int MaxSteps = 10;
    private const int MaxGroups = 10;
    private const int MaxFailures = 5;

    private static readonly Column[] GroupColumns =
        [new("CHILDREN", MayBeCut: true), new("COUNT", IsNumber: true), new("STATES")];

    private static readonly Column[] FailureColumns =
        [new("FAILED CHILD", MayBeCut: true), new("STATE"), new("ID"), new("ERROR", MayBeCut: true, MayBeBelow: true)];

    /// <summary>One line for each step.</summary>
    public static string StepsOf(Job job) => JoinLast(
        [.. job.Steps.Select(static step => $"{step.Name} ({FamilyDescriber.WordOf(step.State)})")], "earlier step");

    /// <summary>One line for each signal that the job has received.</summary>
    public static string SignalsOf(Job job) =>
        JoinLast([.. job.Signals.Select(static signal => signal.Name)], "earlier signal");

    public static void DescribeChildren(CommandContext context, Job job)
    {
        var printer = context.Printer;
        ChildGroup[] groups = [.. job.Children.TakeLast(MaxGroups)];
        if (groups.Length > 0)
        {
            printer.Gap();
            printer.Rows(GroupColumns, groups.Select(static group => new[]
            {
                group.Name, Count(group.Count), StatesOf(group),
            }));
        }

        if (job.Children.Count > MaxGroups)
        {
            printer.Hint($"Only the last {MaxGroups} groups are shown. For more, add --output json.");
        }

        DescribeFailures(printer, groups);
        if (job.HasChildren)
        {
            printer.Gap();
            printer.Facts(NextSteps(context, job));
        }
    }

    private static string StatesOf(ChildGroup group)
    {
        var states = group.States.Select(static each => $"{Count(each.Count)} {Show(each.State)}");
        var unsubmitted = FamilyDescriber.CountUnsubmitted(group);
        return string.Join(", ", unsubmitted > 0 ? states.Append($"{Count(unsubmitted)} not submitted") : states);
    }

    // The latest group comes first, because the handler has moved past the failures of the others.
    private static void DescribeFailures(Printer printer, IEnumerable<ChildGroup> groups)
    {
        string[][] rows =
        [
            .. groups.Reverse().SelectMany(static group => group.Failures, static (group, child) => new[]
            {
                FamilyDescriber.NameOf(group.Name, child.Index),
                Show(child.State),
                child.Id,
                Sdk.ErrorText.Headline(child.Error),
            }).Take(MaxFailures),
        ];
        if (rows.Length > 0)
        {
            printer.Gap();
            printer.Rows(FailureColumns, rows);
        }
    }

    private static string JoinLast(string[] all, string omittedNoun)
    {
        var (lines, omitted) = (all.TakeLast(MaxSteps).Select(PlainText.Line), all.Length - MaxSteps);
        return string.Join(
            '\n', omitted > 0 ? lines.Prepend($"{Count(omitted, omittedNoun)} (see --output json)") : lines);
    }

    private static (string Name, string Value)[] NextSteps(CommandContext context, Job job)
    {
        string List(params string[] options) =>
            context.CommandLine(context.Namespace, ["job", "list", "--parent", job.Spec.Id, .. options]);
        var waiting = job.Children.LastOrDefault(static group => group.WaitReason.Length > 0);
        var hasFailures = job.Children.SelectMany(static group => group.States)
            .Any(static each => each.State is JobState.Dead or JobState.Unknown or JobState.Expired);

        // The handler has accepted these outcomes, so a requeue would get them again.
        var needsStartOver = job is { State: JobState.Dead, Children: [.., { Uncaught: false }] } && hasFailures;
        var startOver = context.CommandLine(context.Namespace, ["job", "requeue", job.Spec.Id, "--start-over"]);
        return
        [
            ("waiting child", waiting?.WaitReason ?? ""),
            ("requeue", FamilyDescriber.ExplainRequeue(job).Replace(". ", ".\n", StringComparison.Ordinal)),
            ("start over", needsStartOver ? $"Only this runs the failed children again: {startOver}" : ""),
            ("list failures", hasFailures ? List("--failed") : ""),
            ("list family", List()),
        ];
    }

    private static string Show(JobState state) => JobOutput.Show((Sdk.JobState)state);
}

using System.Reflection;
using System.Text.RegularExpressions;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Architecture;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>An option has one name in the .NET, Python and Node.js clients, apart from casing.</summary>
public sealed partial class ClientOptionTests
{
    private static readonly Dictionary<string, Group> Groups = new()
    {
        ["client"] = new(NamesOf(typeof(SchedOptions)), "ClientOptions", "SchedOptions")
        {
            // Python takes the endpoints as a parameter, and logs through its standard library.
            NotInPython = "endpoints",
            OnlyNode = "logger",

            // These configure the host. The other clients read the token file from SCHED_TOKEN_FILE.
            OnlyDotNet = "dev_port queue queues slots run_worker json outbox client worker token_file",
        },
        ["job"] = new(
            NamesOf(typeof(JobOptions), typeof(JobAttribute)),
            "DefinitionOptions JobOptions",
            "JobOptions DueOptions UniqueOptions SetOptions")
        {
            // In .NET, JobRequest and JobBatch set these, and the outbox sets the version.
            NotInDotNet = "content_type batch",
            OnlyPython = "unique_version",

            // The other clients define one job for each type.
            OnlyDotNet = "type former_name",
        },
        ["schedule"] = new(
            NamesOf(typeof(ScheduleTimes), typeof(SchedulePolicy), typeof(ScheduleOptions), typeof(CronAttribute))
                .Except(NamesOf(typeof(JobOptions)).Except(Words("labels runbook"))),
            "ScheduleOptions",
            "ScheduleOptions")
        {
            // The attribute's argument, the container of the policies, the job's own options, and those of a put.
            OnlyDotNet = "pattern policy job_labels job_runbook set etag version",
        },
        ["schedule filter"] = new(NamesOf(typeof(ScheduleFilter)), "ScheduleFilter", "ScheduleFilter"),
        ["backfill"] = new(
            ParametersOf(typeof(IJobClient), "BackfillScheduleAsync").Except(Words("name from to")),
            "BackfillOptions",
            "BackfillOptions"),
        ["worker"] = new(
            NamesOf(typeof(JobWorkerOptions)).Except(NamesOf(typeof(SchedClientOptions))),
            "WorkerOptions",
            "WorkerOptions")
        {
            // The .NET worker has a stream, through which it prefetches jobs and learns of cancellations.
            NotInDotNet = "heartbeat_interval",
            OnlyDotNet = "prefetch prefetch_bytes strict_queue_order shutdown_grace ignore_isolation reads_saved_state "
                + "json encode_errors name version observer logger",
        },

        // The other clients have slots for each queue anyway.
        ["queue"] = new(NamesOf(typeof(QueueOptions)), "QueueOptions", "QueueOptions") { OnlyDotNet = "slots" },
        ["rate"] = new(NamesOf(typeof(RateLimit)), "RateLimit", "RateLimit"),
        ["key"] = new(NamesOf(typeof(KeyLimits)), "KeyLimits", "KeyLimits"),
        ["batch"] = new(NamesOf(typeof(BatchOptions)), "BatchOptions", "BatchOptions"),
        ["targets"] = new(NamesOf(typeof(WaitTargets)), "After", "WaitTargets"),
        ["calendar"] = new(
            NamesOf(typeof(CalendarDefinition)).Except(Words("name")), "CalendarOptions", "CalendarOptions"),
        ["pause"] = new(ParametersOf(typeof(KeyClient), "PauseAsync"), "PauseOptions", "PauseOptions"),
        ["cancel"] = new(ParametersOf(typeof(SchedClient), "CancelAsync"), "CancelOptions", "CancelOptions"),
        ["requeue"] = new(ParametersOf(typeof(SchedClient), "RequeueAsync"), "RequeueOptions", "RequeueOptions"),
        ["reschedule"] = new(ParametersOf(typeof(IJobClient), "RescheduleAsync"), "DueOptions", "DueOptions"),
    };

    public static TheoryData<string> GroupNames => [.. Groups.Keys];

    [Theory]
    [MemberData(nameof(GroupNames))]
    public void The_clients_have_the_same_options(string name)
    {
        var group = Groups[name];

        var dotNet = Shared(group.DotNet, group.OnlyDotNet, group.NotInDotNet);
        var python = Shared(InPython(group.Python), group.OnlyPython, group.NotInPython);
        var node = Shared(InNode(group.Node), group.OnlyNode, "");

        Assert.NotEmpty(dotNet);
        Assert.Equal(dotNet, python);
        Assert.Equal(dotNet, node);
    }

    [Fact]
    public void The_reference_lists_the_options_of_Python_and_Node()
    {
        var section = new MarkdownPage("docs/reference/clients.md").Text.Split("\n## Options\n")[1].Split("\n## ")[0];
        var rows = section.Split('\n').Where(static line => line.StartsWith("| `", StringComparison.Ordinal));
        var listed = rows.SelectMany(static row => Names(CodeSpan(), row.Split('|')[1])).ToArray();
        var options = Groups.Values.SelectMany(static each => InPython(each.Python).Union(InNode(each.Node))).ToArray();

        Assert.Empty(options.Except(Names(CodeSpan(), section)));
        Assert.Empty(listed.Except(options));
    }

    // An exception that no longer applies fails too.
    private static string[] Shared(IEnumerable<string> options, string extra, string missing)
    {
        string[] present = [.. options];
        Assert.Empty(Words(extra).Except(present));
        Assert.Empty(Words(missing).Intersect(present));
        return [.. present.Except(Words(extra)).Union(Words(missing)).Order(StringComparer.Ordinal)];
    }

    private static IEnumerable<string> NamesOf(params Type[] types) => types
        .SelectMany(static type =>
            type.GetProperties(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly))
        .Select(static property => Normalize(property.Name));

    private static IEnumerable<string> ParametersOf(Type type, string name) => type.GetMethods()
        .Where(method => method.Name == name)
        .SelectMany(static method => method.GetParameters(), static (_, parameter) => Normalize(parameter.Name!))
        .Except(Words("id queue key cancellation_token"));

    private static IEnumerable<string> InPython(string classes) =>
        from name in classes.Split(' ')
        let body = Declaration("clients/python/src/", ".py", $"\nclass {name}(", "\n\n\n")
        from option in Names(PythonField(), Docstring().Replace(body, ""))
        select option;

    private static IEnumerable<string> InNode(string types) =>
        from name in types.Split(' ')
        let body = Declaration("clients/node/src/", ".ts", $"\nexport type {name} =", ";\n\n")
        from option in Names(NodeField(), CommentOrInnerObject().Replace(body, ":"))
        select option;

    private static string Declaration(string directory, string extension, string start, string end) => Directory
        .GetFiles(Repository.Absolute(directory), $"*{extension}", SearchOption.AllDirectories)
        .Select(File.ReadAllText)
        .Single(text => text.Contains(start, StringComparison.Ordinal))
        .Split(start)[1].Split(end)[0];

    private static IEnumerable<string> Names(Regex pattern, string text) =>
        pattern.Matches(text).Select(static match => Normalize(match.Groups[1].Value));

    private static IEnumerable<string> Words(string names) =>
        names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Normalize);

    private static string Normalize(string name) => name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();

    [GeneratedRegex(@"^    (\w+): ", RegexOptions.Multiline)]
    private static partial Regex PythonField();

    [GeneratedRegex("\"\"\".*?\"\"\"", RegexOptions.Singleline)]
    private static partial Regex Docstring();

    [GeneratedRegex(@"(\w+)\??:")]
    private static partial Regex NodeField();

    [GeneratedRegex(@"/\*\*.*?\*/|[:|] \{[^{}]*\}", RegexOptions.Singleline)]
    private static partial Regex CommentOrInnerObject();

    [GeneratedRegex(@"`(\w+)`")]
    private static partial Regex CodeSpan();

    /// <param name="DotNet">The names of the .NET options.</param>
    /// <param name="Python">The TypedDicts with the Python options.</param>
    /// <param name="Node">The types with the Node.js options.</param>
    private sealed record Group(IEnumerable<string> DotNet, string Python, string Node)
    {
        public string OnlyDotNet { get; init; } = "";

        public string OnlyPython { get; init; } = "";

        public string OnlyNode { get; init; } = "";

        public string NotInDotNet { get; init; } = "";

        public string NotInPython { get; init; } = "";
    }
}

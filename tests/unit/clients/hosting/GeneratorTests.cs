extern alias generator;

using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Sched.Calendar;
using Sched.Hosting;
using Sched.Tests.Wording;
using Xunit;
using JobGenerator = generator::Sched.Hosting.Generator.JobGenerator;

namespace Sched.Tests.Hosting;

/// <summary>The source generator discovers an application's handlers and reports mistakes in them.</summary>
public sealed class GeneratorTests
{
    private const string Messages = """
        using System;
        using System.Threading;
        using System.Threading.Tasks;
        using Sched.Hosting;
        using Sched.Sdk;

        public record OrderPlaced(int Order);
        public record OrderPaid(int Order);

        """;

    private const string Services = """
        partial interface IBank { void Pay(); }
        partial class Till { public virtual void Open() { } }
        static class Setup
        {
            static void Run(Microsoft.Extensions.Hosting.HostApplicationBuilder builder) =>
                builder.AddSched(sched => { sched.AllowMethodCalls<IBank>(); sched.AllowMethodCalls<Till>(); });
        }

        """;

    private const string Run =
        "public Task RunAsync(JobContext job, CancellationToken stop) => Task.CompletedTask;";

    private const string RunOrder =
        "public Task RunAsync(OrderPlaced order, JobContext job, CancellationToken stop) => Task.CompletedTask;";

    private const string RunPaid =
        "public Task RunAsync(OrderPaid order, JobContext job, CancellationToken stop) => Task.CompletedTask;";

    private static readonly ImmutableArray<MetadataReference> Platform =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(static path => path != typeof(GeneratorTests).Assembly.Location)
            .Select(static path => MetadataReference.CreateFromFile(path)),
    ];

    [Fact]
    public void Handlers_and_schedules_of_an_application_and_its_libraries_are_found()
    {
        var library = Compile("Library", $$"""
            {{Messages}}
            public class Clerk : IJob<OrderPlaced>, IJob<OrderPaid> { {{RunOrder}} {{RunPaid}} }
            public abstract class Unfinished : IJob { {{Run}} }
            public record Quote : IReturns<int[]>;
            public class Quotes : IJob<Quote, int[]>
            {
                public Task<int[]> RunAsync(Quote quote, JobContext job, CancellationToken stop) => null;
            }
            """);
        var program = Compile(
            "Program",
            $$"""
            using System.Threading;
            using System.Threading.Tasks;
            using Sched.Hosting;
            using Sched.Sdk;
            namespace Shop
            {
                [Cron("30 2 * * *", "Europe/Berlin", Calendar = "bank", LateAfter = "2d")]
                [Cron("0 18 * * FRI", "Europe/Berlin", NonBusinessDay = NonBusinessDayPolicy.Skip)]
                internal partial class NightlyReport : IJob { {{Run}} }
                internal partial class NightlyReport : System.IDisposable { public void Dispose() { } }
            }
            """,
            Image(library));

        var context = new AssemblyLoadContext("shop");
        context.LoadFromStream(new MemoryStream(Bytes(library)));
        var catalog = (JobCatalog)context.LoadFromStream(new MemoryStream(Bytes(program)))
            .GetType("Sched.Hosting.DiscoveredHandlers")!
            .GetMethod("Catalog", BindingFlags.NonPublic | BindingFlags.Static)!.Invoke(null, null)!;
        Assert.Equal(
            ["nightly-report NightlyReport", "order-paid Clerk", "order-placed Clerk", "quote Quotes"],
            catalog.Entries.Select(static each => $"{each.Kind.Type} {each.Handler.Name}").Order());
        var report = Assert.Single(catalog.Entries, static each => each.Times is not null);
        Assert.Equal(["30 2 * * *", "0 18 * * FRI"], report.Times!.Cron);
        Assert.Equal("Europe/Berlin", report.Times.TimeZone);
        Assert.Equal(("bank", "Skip"), (report.Times.Calendar, $"{report.Times.NonBusinessDay}"));
        Assert.Equal(TimeSpan.FromDays(2), report.LateAfter);
    }

    [Theory]
    [InlineData(
        $"class One : IJob<OrderPlaced> {{ {RunOrder} }} class Two : IJob<OrderPlaced> {{ {RunOrder} }}",
        "SCHED001",
        "'One'|'Two'|'OrderPlaced'")]
    [InlineData($"[Cron(\"0 25 * * *\")] class Job : IJob {{ {Run} }}", "SCHED002", "3|'25'")]
    [InlineData($"[Cron(\"0 0 30 2 *\")] class Job : IJob {{ {Run} }}", "SCHED002", "")]
    [InlineData($"[FixedDelay(\"1d\")] class Job : IJob {{ {Run} }}", "SCHED002", "24h")]
    [InlineData($"[FixedDelay(\"1m\"), Cron(\"@daily\")] class Job : IJob {{ {Run} }}", "SCHED002", "[Cron]")]
    [InlineData(
        $"[Cron(\"@daily\", NonBusinessDay = NonBusinessDayPolicy.Next)] class Job : IJob {{ {Run} }}", "SCHED002",
        "Calendar")]
    [InlineData("[FixedDelay(\"1m\")] class Job;", "SCHED005", "[FixedDelay]")]
    [InlineData($"[Cron(\"@daily\", \"berlin\")] class Job : IJob {{ {Run} }}", "SCHED002", "Europe/Berlin")]
    [InlineData(
        $"[Cron(\"@daily\", \"romance standard time\")] class Job : IJob {{ {Run} }}", "SCHED002", "Europe/Paris")]
    [InlineData($"[Cron(\"@daily\", LateAfter = \"2\")] class Job : IJob {{ {Run} }}", "SCHED002", "")]
    [InlineData($"[Cron(\"@daily\")] class Job : IJob<OrderPlaced> {{ {RunOrder} }}", "SCHED003", "")]
    [InlineData($"class Outer {{ class Job : IJob {{ {Run} }} }}", "SCHED004", "'Outer.Job'")]
    [InlineData($"file class Job : IJob {{ {Run} }}", "SCHED004", "")]
    [InlineData(
        $"[Cron(\"@daily\", LateAfter = \"1h\"), Cron(\"@hourly\", LateAfter = \"2h\")] class Job : IJob {{ {Run} }}",
        "SCHED002",
        "LateAfter")]
    public void An_invalid_declaration_is_a_compiler_error(string code, string id, string data)
    {
        Generate(NewCompilation("Program", Messages + code), out var faults);

        var fault = Assert.Single(faults);
        Assert.Equal((id, DiagnosticSeverity.Error), (fault.Id, fault.Severity));
        Golden.Check(fault.GetMessage(null), data);
        Assert.True(fault.Location.GetLineSpan().Span.Start.Line > 0, "The fault has no place.");
    }

    [Theory]
    [InlineData($"[Job] class Clerk : IJob<OrderPlaced> {{ {RunOrder} }}", "[Job]|'Clerk'|'OrderPlaced'")]
    [InlineData($"class Clerk : IJob<OrderPlaced> {{ [Job] {RunOrder} }}", "Clerk.RunAsync|'OrderPlaced'")]
    [InlineData($"class Report : IJob {{ [Job] {Run} }}", "Report.RunAsync|'Report'")]
    [InlineData("class Bank : IBank { [Job] public void Pay() { } }", "'Bank.Pay()'|'IBank.Pay()'")]
    [InlineData("class Bank : IBank { [Job] void IBank.Pay() { } }", "'IBank.Pay()'")]
    [InlineData("[Job] class Bank : IBank { public void Pay() { } }", "'Bank'|'IBank'")]
    [InlineData("[Job] partial class Till;", "'Till'")]
    [InlineData("class Safe : Till { [Job] public override void Open() { } }", "'Safe.Open()'|'Till.Open()'")]
    [InlineData("partial class Till { [Job] void Close() { } }", "'Till.Close()'")]
    [InlineData("partial class Till { [Job] public static void Close() { } }", "'Till.Close()'")]
    [InlineData("partial class Till { public void Close() { [Job] void Lock() { } } }", "'Lock()'")]
    [InlineData("[Job] abstract record Payment;", "'Payment'")]
    [InlineData("[Job] record Payment<T>;", "'Payment<T>'")]
    [InlineData("[Job(MaxAttempts = 0)] record Payment;", "'Payment'|MaxAttempts = 1")]
    [InlineData("[Cron(\"@daily\")] record Payment;", "[Cron]|'Payment'|IJob")]
    [InlineData($"[Cron(\"@daily\")] abstract class Report : IJob {{ {Run} }}", "[Cron]|'Report'")]
    [InlineData($"[Cron(\"@daily\")] class Report<T> : IJob {{ {Run} }}", "[Cron]|'Report<T>'")]
    public void An_attribute_that_nothing_reads_is_a_compiler_error(string code, string data)
    {
        Generate(NewCompilation("Program", Messages + Services + code), out var faults);

        var fault = Assert.Single(faults);
        Assert.Equal(("SCHED005", DiagnosticSeverity.Error), (fault.Id, fault.Severity));
        MessageAssert.Mentions(fault.GetMessage(null), data);
        Assert.True(fault.Location.IsInSource);
    }

    [Fact]
    public void Attributes_that_are_read_compile() => Compile("Program", $$"""
        {{Messages}}{{Services}}
        [Job(MaxAttempts = 1)] record Payment;
        [Job, System.Text.Json.Serialization.JsonPolymorphic] abstract record Refund;
        [Job, Cron("@daily")] class Report : IJob { {{Run}} }
        partial interface IBank { [Job] void Refund(); }
        partial class Till : Drawer { [Job] public void Close() { } }
        abstract class Drawer { [Job] public void Count() { } }
        """);

    [Fact]
    public void An_attribute_on_an_unlisted_service_is_an_error_in_an_application_but_not_a_library()
    {
        var library = NewCompilation("Shop", Messages + "public class Mailer { [Job] public void Send() { } }");
        Generate(library, out var ofLibrary);
        Generate(library.WithOptions(library.Options.WithOutputKind(OutputKind.ConsoleApplication)), out var ofProgram);

        Assert.Empty(ofLibrary);
        Assert.Equal("SCHED005", Assert.Single(ofProgram).Id);
    }

    [Fact]
    public void An_attribute_on_a_library_implementation_fails_the_application_that_allows_it()
    {
        var library = Compile("Library", Messages + """
            public interface IMailer { void Send(); }
            internal class Mailer : IMailer { [Job(MaxAttempts = 1)] public void Send() { } }
            """);
        const string Program =
            "class Setup { void Run(Sched.Hosting.SchedOptions s) => s.AllowMethodCalls<IMailer>(); }";
        Generate(NewCompilation("Program", Program, Image(library)), out var faults);

        MessageAssert.Mentions(Assert.Single(faults).GetMessage(null), "'Mailer.Send()'|'IMailer.Send()'");
    }

    [Fact]
    public void A_schedule_on_an_internal_class_of_a_library_is_a_startup_error()
    {
        var library = Compile("Library", $$"""{{Messages}} [Cron("@daily")] class Report : IJob { {{Run}} }""");
        var catalog = new AssemblyLoadContext("shop")
            .LoadFromStream(new MemoryStream(Bytes(Compile("Program", "", Image(library)))))
            .GetType("Sched.Hosting.DiscoveredHandlers")!.GetMethod(
                "Catalog", BindingFlags.NonPublic | BindingFlags.Static)!;

        var error = Assert.Throws<InvalidOperationException>(catalog.CreateDelegate<Func<JobCatalog>>());
        MessageAssert.Mentions(error.Message, "[Cron]|Report");
    }

    [Fact]
    public void The_applications_JsonSerializerContext_is_used()
    {
        // In a real build, the System.Text.Json source generator would supply this class's members.
        var program = Compile("Program", """
            using System.Text.Json;
            using System.Text.Json.Serialization;
            using System.Text.Json.Serialization.Metadata;
            [JsonSerializable(typeof(int))]
            internal partial class ShopJson() : JsonSerializerContext(null)
            {
                public static ShopJson Default { get; } = new();
                protected override JsonSerializerOptions? GeneratedSerializerOptions => null;
                public override JsonTypeInfo? GetTypeInfo(System.Type type) => null;
            }
            """);
        Assert.Contains(program.SyntaxTrees, static tree => tree.ToString().Contains(
            "settings.Json.TypeInfoResolverChain.Insert(0, global::ShopJson.Default);", StringComparison.Ordinal));
    }

    [Fact]
    public void An_assembly_that_sees_anothers_internals_still_gets_its_own_AddSched()
    {
        var shop = Compile("Shop", $$"""
            [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("ShopTests")]
            """);
        Compile("ShopTests", """
            using Microsoft.Extensions.Hosting;
            using Sched.Hosting;
            public static class Tests
            {
                public static void Start(HostApplicationBuilder builder) => builder.AddSched();
            }
            """, Image(shop));
    }

    [Theory]
    [InlineData("job.StepAsync(\"s\", () => 1)", "catch { }", true)]
    [InlineData("job.SaveCursorAsync(1)", "catch (Exception error) { throw new Exception(null, error); }", true)]
    [InlineData("job.RunChildrenAsync(\"g\", new[] { new OrderPaid(1) })", "catch (Exception) { }", true)]
    [InlineData("job.StepAsync(\"s\", () => 1)", "catch { if (job.Attempt < 3) { throw; } }", true)]
    [InlineData("job.StepAsync(\"s\", () => 1)", "catch { Console.WriteLine(); throw; }", false)]
    [InlineData("job.StepAsync(\"s\", () => 1)", "catch (ChildFailedException) { }", false)]
    [InlineData("job.SaveCursorAsync(1)", "catch (Exception e) when (e is not OperationCanceledException) { }", false)]
    [InlineData("job.SaveCursorAsync(1)", "catch (OperationCanceledException) { throw; } catch { }", false)]
    [InlineData("job.SaveCursorAsync(1)", "catch (Exception e) { if (e is OperationCanceledException) throw; }", false)]
    [InlineData("Task.Delay(job.Attempt)", "catch { }", false)]
    public void A_catch_all_around_an_interrupting_call_must_rethrow(string call, string blocks, bool isError)
    {
        var code = $$"""class Work { async Task Run(JobContext job) { try { await {{call}}; } {{blocks}} } }""";

        Generate(NewCompilation("Shop", Messages + code), out var faults);

        Assert.Equal(isError ? ["SCHED006"] : [], faults.Select(static fault => fault.Id));
    }

    [Theory]
    [InlineData("var answer = job.WaitForSignalAsync<string>(\"a\")", true)]
    [InlineData("await job.WaitForSignalAsync<bool>(\"a\").WaitAsync(TimeSpan.Zero)", true)]
    [InlineData("await Task.WhenAny(job.SleepAsync(\"a\", TimeSpan.Zero))", true)]
    [InlineData("var answer = await job.WaitForSignalAsync<bool>(\"a\").ConfigureAwait(false)", false)]
    [InlineData("Func<Task> nap = () => job.SleepAsync(\"a\", TimeSpan.Zero)", false)]
    public void A_sleep_or_a_wait_must_be_awaited_directly(string statement, bool isError)
    {
        var code = $$"""class Work { async Task Run(JobContext job) { await Task.Yield(); {{statement}}; } }""";

        Generate(NewCompilation("Shop", Messages + code), out var faults);

        Assert.Equal(isError ? ["SCHED007"] : [], faults.Select(static fault => fault.Id));
    }

    [Fact]
    public void The_generator_has_the_same_time_zones_as_the_cluster()
    {
        Assert.Equal(ZoneData.Embedded.ZoneNames, Read("zones.txt"));
        Assert.Equal(
            ZoneData.Embedded.WindowsToIanaNames.Select(static zone => $"{zone.Key}={zone.Value}")
                .Order(StringComparer.Ordinal),
            Read("windows-zones.txt"));

        static string[] Read(string file)
        {
            using var stream = typeof(JobGenerator).Assembly.GetManifestResourceStream(file)!;
            using var reader = new StreamReader(stream);
            return reader.ReadToEnd().TrimEnd('\n').Split('\n');
        }
    }

    /// <summary>Compiles a program with the generator, and expects no error.</summary>
    private static Compilation Compile(string name, string code, params MetadataReference[] references)
    {
        var compilation = Generate(NewCompilation(name, code, references), out var faults);
        Assert.Empty(faults);
        Assert.Empty(compilation.GetDiagnostics(TestContext.Current.CancellationToken)
            .Where(static each => each.Severity == DiagnosticSeverity.Error));
        return compilation;
    }

    private static CSharpCompilation NewCompilation(string name, string code, params MetadataReference[] references) =>
        CSharpCompilation.Create(
            name,
            [CSharpSyntaxTree.ParseText(code)],
            Platform.AddRange(references),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));

    private static Compilation Generate(Compilation compilation, out ImmutableArray<Diagnostic> faults)
    {
        CSharpGeneratorDriver.Create(new JobGenerator())
            .RunGeneratorsAndUpdateCompilation(compilation, out var whole, out faults);
        return whole;
    }

    private static PortableExecutableReference Image(Compilation compilation) =>
        MetadataReference.CreateFromImage(Bytes(compilation));

    private static byte[] Bytes(Compilation compilation)
    {
        using var file = new MemoryStream();
        Assert.True(compilation.Emit(file).Success);
        return file.ToArray();
    }
}

using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <summary>Steps and children in an application, on the test host.</summary>
public sealed class TestHostStepTests : IAsyncLifetime
{
    private readonly Notes _notes = new();
    private readonly Script _script = new();
    private SchedTest _sched = null!;

    private enum Color
    {
        Red,
        Green,
    }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private IJobClient Jobs => _sched.Services.GetRequiredService<IJobClient>();

    private SchedClient Client => _sched.Services.GetRequiredService<SchedClient>();

    public async ValueTask InitializeAsync()
    {
        var application = Host.CreateEmptyApplicationBuilder(new());
        application.Services.AddSingleton(_notes).AddSingleton(_script);
        application.AddSched(
            new JobCatalog()
                .Add<Handlers, Pipeline, string>()
                .Add<Handlers, OcrPage, string>()
                .Add<Handlers, Archive>(),
            sched =>
            {
                sched.Slots = 1;
                sched.OnSubmit(static (message, job, _) => job.With("origin", $"{message?.GetType().Name}"));
            });
        _sched = await SchedTest.StartAsync(application);
    }

    public ValueTask DisposeAsync() => _sched.DisposeAsync();

    [Theory]
    [InlineData(false, 3, 2)]
    [InlineData(true, 3, 4)]
    [InlineData(false, 0, 1)]
    [InlineData(true, 0, 4)]
    public async Task A_pipeline_runs_each_step_and_child_once_on_one_slot(bool resumes, int count, int starts)
    {
        _sched.ResumeAfterEveryStep = resumes;
        var before = _sched.Now;

        var parent = await RunAsync(async (job, stop) =>
        {
            _notes.Add("start");
            var upload = await job.StepAsync("upload", () => Note("upload", (Id: "u", PageCount: count)), stop);
            var pages = Enumerable.Range(1, upload.PageCount).Select(page => new OcrPage(upload.Id, page));
            var texts = await job.RunChildrenAsync<OcrPage, string>("ocr", pages, stop);
            await job.StepAsync("index", () => _notes.Add("index"), stop);
            return string.Join(',', texts);
        });

        var expected = Enumerable.Range(1, count).Select(static page => $"u{page}").ToArray();
        var notes = _notes.Take();
        Assert.Equal((JobState.Succeeded, 1, before), (parent.State, parent.Attempts, _sched.Now));
        Assert.Equal(string.Join(',', expected), await Jobs.GetResultAsync<string>(parent.Id, Cancelled));
        Assert.Equal(["upload", .. expected, "index"], notes.Where(static note => note != "start"));
        Assert.Equal(starts, notes.Count(static note => note == "start"));
        Assert.Equal(
            Enumerable.Range(0, count).Select(index => (index + 1, parent.Id, "ocr", index)),
            from child in await _sched.ListEnqueuedAsync<OcrPage>()
            let origin = child.Job.ChildOf!
            select (child.Message.Page, origin.ParentId, origin.Group, origin.Index));
    }

    [Theory]
    [InlineData(false, "assigned")]
    [InlineData(true, "lost")]
    public async Task Resuming_after_every_step_exposes_a_variable_that_a_step_assigns(bool resumes, string expected)
    {
        _sched.ResumeAfterEveryStep = resumes;

        var done = await RunAsync(static async (job, stop) =>
        {
            var text = "lost";
            await job.StepAsync("assign", () => { text = "assigned"; }, stop);
            return text;
        });

        Assert.Equal(expected, await Jobs.GetResultAsync<string>(done.Id, Cancelled));
    }

    [Theory]
    [InlineData(true, 20)]
    [InlineData(false, 230)]
    public async Task Resuming_after_every_save_uses_no_attempt_and_exposes_an_ignored_cursor(bool reads, int rows)
    {
        _sched.ResumeAfterEveryStep = true;

        var done = await RunAsync((job, token) => job.StepAsync(
            "import",
            async stop =>
            {
                for (var row = reads ? job.GetCursor<int>() : 0; row < 20; row++)
                {
                    _notes.Add($"{row}");
                    await job.SaveCursorAsync(row + 1, stop);
                }

                return "";
            },
            token));

        Assert.Equal((JobState.Succeeded, 1, rows), (done.State, done.Attempts, _notes.Take().Length));
    }

    [Fact]
    public async Task Values_use_the_JSON_options_of_the_application_and_the_job_shows_its_steps()
    {
        var failed = await RunAsync(static async (job, stop) =>
        {
            await job.StepAsync("color", static () => new Paint(Color.Green), stop);
            return await job.StepAsync("big", static () => new string('x', 300_000), stop);
        });

        Assert.Equal((JobState.Dead, true), (failed.State, failed.HasFailedPermanently));
        var step = Assert.Single(failed.Steps);
        Assert.Equal(("color", StepState.Finished), (step.Name, step.State));
        Assert.Equal("""{"tint":"Green"}"""u8, step.Value.Span);
    }

    [Theory]
    [InlineData(0, "Green")]
    [InlineData(71, "Green")]
    [InlineData(72, "none")]
    public async Task A_job_waits_for_its_signal_or_its_timeout_and_then_sleeps(int hours, string expected)
    {
        var job = await RunAsync(async (job, stop) =>
        {
            var draft = await job.StepAsync("draft", () => Note("draft", new string('x', 200_000)), stop);
            var paint = await job.WaitForSignalAsync<Paint>("paint", TimeSpan.FromDays(3), stop);
            await job.SleepAsync("dry", TimeSpan.FromHours(1), stop);
            return $"{paint?.Color.ToString() ?? "none"}{draft}";
        });
        Assert.Equal("paint", job.WaitsForSignal);

        await _sched.AdvanceAsync(TimeSpan.FromHours(hours));
        var late = await Record.ExceptionAsync(
            () => Jobs.SignalAsync(job.Id, "paint", new Paint(Color.Green), Cancelled));
        await _sched.AdvanceAsync(TimeSpan.FromMinutes(59));
        Assert.True((await Jobs.GetAsync(job.Id, Cancelled)).IsSuspended);
        await _sched.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(expected + new string('x', 200_000), await Jobs.GetResultAsync<string>(job.Id, Cancelled));
        Assert.Equal(expected == "none" ? ErrorReasons.SignalTooLate : null, ((SchedException?)late)?.Reason);
        Assert.Equal((1, "draft"), ((await Jobs.GetAsync(job.Id, Cancelled)).Attempts, Assert.Single(_notes.Take())));
    }

    [Fact]
    public async Task A_job_with_one_attempt_fails_before_its_first_step()
    {
        var failed = await RunAsync(
            (job, stop) => job.StepAsync("a", () => Note("a", ""), stop), new() { MaxAttempts = 1 });

        Assert.Equal((JobState.Dead, true), (failed.State, failed.HasFailedPermanently));
        MessageAssert.Has(failed.Error, ErrorReasons.InvalidState, "'a'");
        Assert.Empty(_notes.Take());
    }

    [Fact]
    public async Task A_child_inherits_what_its_attribute_and_its_options_do_not_set()
    {
        var options = new JobOptions { Key = "tenant", Priority = 1, Queue = "archive" };

        await RunAsync(
            static async (job, stop) =>
            {
                await job.RunChildrenAsync("inherit", [new OcrPage("a", 1)], new JobOptions { MaxAttempts = 5 }, stop);
                await job.RunChildrenAsync(
                    "own",
                    [new OcrPage("b", 6)],
                    static page => new JobOptions { Key = page.Upload, Priority = page.Page, Queue = "default" },
                    stop);
                return "";
            },
            options);

        Assert.Equal(
            [("archive", "tenant", 1, 5, "Pipeline"), ("default", "b", 6, 2, "Pipeline")],
            from child in await _sched.ListEnqueuedAsync<OcrPage>()
            orderby child.Message.Page
            let job = child.Job
            select (job.Queue, job.Key, job.Priority, job.Request!.Retry!.MaxAttempts, job.Headers["origin"]));
    }

    [Fact]
    public async Task A_group_can_mix_message_types_and_a_result_type_is_inferred()
    {
        var parent = await RunAsync(static async (job, stop) =>
        {
            object[] mixed = [new Archive(), new OcrPage("a", 1)];
            await job.RunChildrenAsync("mixed", mixed, stop);
            return (await job.RunChildrenAsync("inferred", [new OcrPage("b", 2)], stop))[0];
        });

        Assert.Equal("b2", await Jobs.GetResultAsync<string>(parent.Id, Cancelled));
        Assert.Equal("archive", (await _sched.AssertEnqueuedAsync<Archive>()).Job.Queue);
        var family = Client.ListAsync(new JobFilter { Parent = parent.Id }, cancellationToken: Cancelled);
        Assert.Equal(3, await family.CountAsync(Cancelled));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Requeuing_a_parent_with_an_uncaught_failure_runs_only_its_dead_child_again(bool wraps)
    {
        _script.BrokenPage = 2;
        var parent = await RunAsync(async (job, stop) =>
        {
            try
            {
                return string.Concat(await job.RunChildrenAsync<OcrPage, string>("ocr", Pages(3), stop));
            }
            catch (ChildFailedException error) when (wraps)
            {
                throw new JobFailedException("The scan failed.", error);
            }
        });
        var group = Assert.Single(parent.Children);
        Assert.Equal((JobState.Dead, 1, true), (parent.State, parent.Attempts, parent.HasChildren));
        Assert.Equal(("ocr", 3, true, true), (group.Name, group.Count, group.IsFinished, group.IsUncaught));
        Assert.Equal([new(JobState.Dead, 1), new(JobState.Succeeded, 2)], group.States);
        Assert.Equal((1, JobState.Dead), (group.Failures.Single().Index, group.Failures.Single().State));
        MessageAssert.Has(parent.Error, "'ocr'", group.Failures[0].Id, group.Failures[0].Error);
        Assert.Equal(["p1", "p2", "p3"], _notes.Take());

        _script.BrokenPage = 0;
        await Client.RequeueAsync(parent.Id, cancellationToken: Cancelled);
        await _sched.RunDueAsync();

        Assert.Equal(["p2"], _notes.Take());
        Assert.Equal("p1p2p3", await Jobs.GetResultAsync<string>(parent.Id, Cancelled));
    }

    [Fact]
    public async Task A_parent_that_asks_for_the_outcomes_succeeds_despite_a_dead_child()
    {
        _script.BrokenPage = 1;

        var parent = await RunAsync(static async (job, stop) => string.Join(
            ',',
            from outcome in await job.RunChildrenWithOutcomesAsync<OcrPage, string>("ocr", Pages(2), stop)
            select outcome.IsSuccess ? outcome.Result : outcome.Error));

        Assert.Equal("Unreadable.,p2", await Jobs.GetResultAsync<string>(parent.Id, Cancelled));
    }

    [Fact]
    public async Task A_parent_whose_children_change_waits_for_another_build()
    {
        var starts = 0;

        var parent = await RunAsync(async (job, stop) =>
            (await job.RunChildrenAsync<OcrPage, string>("ocr", [new("p", ++starts), new("p", 9)], stop))[0]);

        Assert.Equal((JobState.Scheduled, AttemptOutcome.Unsupported), (parent.State, parent.History[0].Outcome));
        MessageAssert.Has(parent.History[0].Error, ErrorReasons.ChildrenChanged, "'ocr'");
        Assert.Equal(["p1", "p9"], _notes.Take().Order());
    }

    [Fact]
    public async Task A_parent_whose_children_change_only_in_a_constant_continues()
    {
        var starts = 0;

        var parent = await RunAsync(async (job, stop) => (await job.RunChildrenAsync<OcrPage, string>(
            "ocr", [new($"{++starts}", 1), new($"{starts}", 2)], stop))[1]);

        Assert.Equal("12", await Jobs.GetResultAsync<string>(parent.Id, Cancelled));
    }

    [Fact]
    public async Task Cancelling_a_parent_cancels_its_children_before_the_test_host_is_idle()
    {
        var later = new JobOptions { Delay = TimeSpan.FromHours(1) };
        var parent = await RunAsync(
            async (job, stop) => (await job.RunChildrenAsync("ocr", Pages(2_500), later, stop))[0]);
        Assert.True(parent.IsSuspended);

        await Client.CancelAsync(parent.Id, cancellationToken: Cancelled);
        await _sched.RunDueAsync();

        var children = await Client.ListAsync(new JobFilter { Parent = parent.Id }, 500, Cancelled)
            .ToListAsync(Cancelled);
        Assert.Equal(Enumerable.Repeat(JobState.Cancelled, 2_500), children.Select(static child => child.State));
    }

    [Fact]
    public async Task A_context_for_a_test_returns_an_empty_group_and_suspends_for_children()
    {
        var job = JobContext.ForTest();

        Assert.Empty(await job.RunChildrenAsync<OcrPage, string>("none", [], Cancelled));
        await Assert.ThrowsAsync<JobSuspendedException>(() => job.RunChildrenAsync("some", Pages(1), Cancelled));
    }

    private static IEnumerable<OcrPage> Pages(int count) =>
        Enumerable.Range(1, count).Select(static page => new OcrPage("p", page));

    private async Task<JobInfo> RunAsync(
        Func<JobContext, CancellationToken, Task<string>> handler, JobOptions? options = null)
    {
        _script.RunAsync = handler;
        var job = await Jobs.EnqueueAsync(new Pipeline(), options, Cancelled);
        await _sched.RunDueAsync();
        return await Jobs.GetAsync(job.Id, Cancelled);
    }

    private T Note<T>(string line, T value)
    {
        _notes.Add(line);
        return value;
    }

    private sealed record Pipeline : IReturns<string>;

    [Job(MaxAttempts = 2)]
    private sealed record OcrPage(string Upload, int Page) : IReturns<string>;

    [Job(Queue = "archive")]
    private sealed record Archive;

    private sealed record Paint([property: JsonPropertyName("tint")] Color Color);

    /// <summary>What the handlers do in one test.</summary>
    private sealed class Script
    {
        public Func<JobContext, CancellationToken, Task<string>> RunAsync { get; set; } = null!;

        public int BrokenPage { get; set; }
    }

    private sealed class Handlers(Script script, Notes notes)
        : IJob<Pipeline, string>, IJob<OcrPage, string>, IJob<Archive>
    {
        public Task<string> RunAsync(Pipeline message, JobContext job, CancellationToken cancellationToken) =>
            script.RunAsync(job, cancellationToken);

        public Task<string> RunAsync(OcrPage message, JobContext job, CancellationToken cancellationToken)
        {
            var text = $"{message.Upload}{message.Page}";
            notes.Add(text);
            return message.Page == script.BrokenPage
                ? throw new JobFailedException("Unreadable.")
                : Task.FromResult(text);
        }

        public Task RunAsync(Archive message, JobContext job, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}

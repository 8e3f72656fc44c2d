using System.Text;
using Sched.Cli;
using Sched.Cli.Schedules;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Manifests for <c>apply</c> accept the API request fields plus some shorthands.</summary>
public sealed class ManifestTests
{
    [Fact]
    public void A_queue_is_read_with_its_ordering_and_limits_and_requires_a_set()
    {
        const string Queues = "queues: [{name: hooks, ordering: block, limits: {max_concurrency: 5}}]";

        var queue = Assert.Single(ManifestFile.Read($"set: shop\n{Queues}", "n").Queues);

        Assert.Equal(("n", "shop", "hooks"), (queue.Namespace, queue.Set, queue.Spec.Name));
        Assert.Equal((V1.Ordering.Block, 5), (queue.Spec.Ordering, queue.Spec.Limits.MaxConcurrency));
        Assert.Throws<UsageException>(static () => ManifestFile.Read(Queues, "n"));
    }

    [Theory]
    [InlineData("description: 5", "labels: {description: '5'}")]
    [InlineData("dst_gap: next-valid", "dst_gap: NEXT_VALID")]
    [InlineData("cron: '@daily'", "times: {cron: ['@daily'], time_zone: UTC}")]
    [InlineData("max_runs: 9\ncatch_up: True", "policy: {max_runs: '9', catch_up: true}")]
    [InlineData("labels: {a: , b: ~}", "labels: {a: '', b: '~'}")]
    [InlineData("labels:\nmax_runs: null", "paused: false")]
    public void A_short_form_of_a_schedule_is_the_same_as_its_field(string form, string field) =>
        Assert.Equal(Read($"{field}\njob: {{type: t}}"), Read($"{form}\njob: {{type: t}}"));

    [Theory]
    [InlineData("backoff: 2s, max_age: 1d", "retry: {backoff: 2s, max_age: 1d}")]
    [InlineData("delays: [1s, 5s], max_attempts: 3", "retry: {delays: [1s, 5s], max_attempts: 3}")]
    [InlineData("retry: {backoff: 2s}, max_attempts: 3", "retry: {backoff: 2s, max_attempts: 3}")]
    [InlineData("run_timeout: none, on_dead: u", "run_timeout: none, on_dead: {type: u}")]
    [InlineData("payload: 5", "payload_base64: NQ==")]
    [InlineData("payload: {a: 1, b: '1', c: [true, ~, 1.50, 01]}",
        """payload: '{"a":1,"b":"1","c":[true,null,1.50,"01"]}'""")]
    public void A_short_form_of_a_job_is_the_same_as_its_field(string form, string field) =>
        Assert.Equal(Read($"job: {{type: t, {field}}}"), Read($"job: {{type: t, {form}}}"));

    [Theory]
    [InlineData("type: t, payload: {text: 'я\U0001F600\u3000<'}")]
    [InlineData("shell_command: 'я\U0001F600\u3000<'")]
    public void A_payload_is_UTF8_without_escapes(string job)
    {
        var schedule = Assert.Single(ManifestFile.Read($"{{name: a, every: 1h, job: {{{job}}}}}", "n").Schedules);

        Assert.Contains(
            "я\U0001F600\u3000<", Encoding.UTF8.GetString(schedule.Request.Job.Payload.Span), StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_is_a_payload()
    {
        var job = Assert.Single(ManifestFile.Read("{name: a, every: 1h, job: {shell_command: 'a | b'}}", "n").Schedules)
            .Request.Job;

        Assert.Equal((CommandJob.Type, CommandJob.ContentType), (job.Type, job.ContentType));
        Assert.Equal(["/bin/sh", "-c", "a | b"], CommandJob.TryParse(job.Payload)!.Command);
    }

    [Theory]
    [InlineData("jobs: {type: t}", "3|\"jobs\"|\"job\"")]
    [InlineData("descripton: x", "3|\"descripton\"|\"description\"")]
    [InlineData("time_zone: UTC", "1|\"job\"")]
    [InlineData("job: {queue: q}", "3|\"job.type\"")]
    [InlineData("job: t", "3|\"job\"")]
    [InlineData("job: {type: t, id: x}", "3|\"job.id\"")]
    [InlineData("job: {type: t, delay: 5s}", "3|\"job.delay\"")]
    [InlineData("job: {type: t, unique: x}", "3|\"job.unique\"")]
    [InlineData("job:\n  type: t\n  backof: 5s", "5|\"backof\"|\"backoff\"")]
    [InlineData("job:\n  type: t\n  backoff: x", "5|\"job.retry.backoff\"")]
    [InlineData("job:\n  type: t\n  retry:\n    backof: 5s", "6|\"job.retry.backof\"")]
    [InlineData("job:\n  type: t\n  delays:\n  - 5s\n  - x", "7|\"job.retry.delays[1]\"")]
    [InlineData("job:\n  type: t\n  backoff: 5s\n  retry: {backoff: 5s}", "\"job.retry.backoff\"")]
    [InlineData("job: {command: a, payload: b}", "3")]
    [InlineData("job: {type: t}\nlabels:\n  a: [b]", "5|\"labels.a\"")]
    [InlineData("job: {command: a, shell: /bin/bash}", "3|'shell'")]
    [InlineData("job: {command: a, content_type: text/plain}", "3|content_type|text/plain|'command'")]
    [InlineData("job: {type: t}\ndescription: a\nlabels: {description: b}", "5|description: b")]
    [InlineData("job: {type: t}\ntime_zone: UTC\ntimes: {time_zone: Asia/Tokyo}", "5|\"times.time_zone\"")]
    [InlineData("job: {type: t}\npolicy: {max_runs: 1}\nmax_runs: 2", "5|\"max_runs\"")]
    public void An_error_reports_the_line_and_suggests_the_correct_name(string text, string data)
    {
        var error = Assert.Throws<UsageException>(() => Read(text));

        Golden.Check(error.Message, data);
    }

    [Fact]
    public void A_schedule_that_contradicts_the_files_set_is_rejected() => MessageAssert.Mentions(
        Assert.Throws<UsageException>(static () => ManifestFile.Read(
            "{set: a, schedules: [{name: s, every: 1h, job: {type: t}, set: b}]}", "n")).Message,
        "set: b|'set'");

    [Fact]
    public void A_small_file_cannot_exhaust_memory()
    {
        var text = new StringBuilder("job:\n  type: t\n  payload:\n    a0: &a0 [x, x, x, x, x, x, x, x]\n");
        for (var i = 1; i < 30; i++)
        {
            text.Append(System.Globalization.CultureInfo.InvariantCulture, $"    a{i}: &a{i} [*a{i - 1}, *a{i - 1}]\n");
        }

        var error = Assert.Throws<UsageException>(() => Read(text.ToString()));
        Golden.Check(error.Message);
    }

    private static string Read(string text)
    {
        var schedules = ManifestFile.Read($"name: a\nevery: 1h\n{text}\n", "default").Schedules;
        return Assert.Single(schedules).Request.ToJson();
    }
}

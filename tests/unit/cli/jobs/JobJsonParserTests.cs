using System.Text;
using Sched.Cli;
using Sched.Cli.Jobs;
using Sched.Cli.Output;
using Sched.Sdk;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Lines of <c>job submit --from</c>: all fields are read, and errors name the field.</summary>
public sealed class JobJsonParserTests
{
    [Fact]
    public void Every_field_of_a_line_reaches_the_request()
    {
        var job = Parse(
            """
            {"id":"a","type":"t","queue":"q","key":"k","due":"2031-07-01T06:00:00Z","priority":0,"payload":"hé",
             "content_type":"text/plain","headers":{"h":"v"},"labels":{"l":"w"}}
            """);
        Assert.Equal(("a", "t", "q", "k"), (job.Id, job.Type, job.Queue, job.Key));
        Assert.Equal("2031-07-01T06:00:00.000Z", TimeText.Show(job.Due));
        Assert.Equal((0, "hé"), (job.Priority, Encoding.UTF8.GetString(job.Payload.Span)));
        Assert.Equal(("text/plain", "v", "w"), (job.ContentType, job.Headers!["h"], job.Labels!["l"]));
        Assert.Equal(TimeSpan.FromSeconds(90), Parse("""{"type":"t","delay":"1m30s"}""").Delay);
        Assert.Equal(TimeSpan.FromSeconds(5), Parse("""{"type":"t","due":"+5s"}""").Delay);
        Assert.Equal([1, 2], Parse("""{"type":"t","payload_base64":"AQI="}""").Payload.ToArray());
    }

    [Fact]
    public void A_line_can_contain_all_options_of_a_job()
    {
        var job = Parse(
            """
            {"type":"t","delivery":"AT_MOST_ONCE","start_deadline":"1h","run_timeout":"10m","on_success":"next",
             "on_dead":{"type":"tell","queue":"q","payload":"x","content_type":"text/plain"},
             "unique":{"key":"order-17","scope":"WHILE_PENDING","on_conflict":"REPLACE"},
             "retry":{"max_attempts":9,"backoff":"2s","backoff_max":"1m","delays":["1s","5s"],"max_age":"1d"}}
            """);
        Assert.Equal(
            (Delivery.AtMostOnce, TimeSpan.FromHours(1), TimeSpan.FromMinutes(10)),
            (job.Delivery, job.StartDeadline, job.RunTimeout));
        Assert.Equal(("next", "tell", "q"), (job.OnSuccess!.Type, job.OnDead!.Type, job.OnDead.Queue));
        Assert.Equal("x", Encoding.UTF8.GetString(job.OnDead.Payload.Span));
        Assert.Equal(
            new UniqueKey
            {
                Key = "order-17",
                Scope = UniqueScope.WhilePending,
                OnConflict = UniqueConflict.Replace,
            },
            job.Unique);
        Assert.Equal((9, 2, 1), (job.Retry!.MaxAttempts, job.Retry.Backoff?.Seconds, job.Retry.BackoffMax?.Minutes));
        Assert.Equal([1, 5], job.Retry.Delays.Select(static pause => pause.Seconds));
        Assert.Equal(TimeSpan.FromDays(1), job.Retry.MaxAge);
        Assert.Equal("k", Parse("""{"type":"t","unique":"k"}""").Unique!.Key);
    }

    [Fact]
    public void A_payload_can_be_an_object_that_is_kept_byte_for_byte()
    {
        var job = Parse(
            """{"type":"t","payload":{"n": 1.10, "n": 1e400},"on_dead":{"type":"t","payload":[1 ]}}""");

        Assert.Equal("""{"n": 1.10, "n": 1e400}""", Encoding.UTF8.GetString(job.Payload.Span));
        Assert.Equal("[1 ]", Encoding.UTF8.GetString(job.OnDead!.Payload.Span));
    }

    [Theory]
    [InlineData(""" "due_at":"2031-07-01T06:00:00Z","due":"+5m" """, 5)]
    [InlineData(""" "due_at":"2031-07-01T06:00:00Z","delay":"6m" """, 6)]
    [InlineData(""" "due":"+5m","due_at":"2031-07-01T06:00:00Z" """, null)]
    public void A_listed_job_can_get_another_due_time_at_the_end_of_its_line(string times, int? minutes)
    {
        var job = Parse($$"""{"state":"SCHEDULED","type":"t","key":null,{{times}}}""");

        Assert.Equal((minutes is null, minutes), (job.Due is not null, job.Delay?.Minutes));
    }

    [Fact]
    public void An_empty_field_of_a_listed_job_is_left_out()
    {
        var job = Parse("""{"state":"DEAD","type":"t","due_at":null,"retry":null,"key":""}""");

        Assert.Equal(new JobRequest { Type = "t" }.ToJson(), job.ToJson());
    }

    [Theory]
    [InlineData("""{"type":"t","retry":5}""", "\"retry\"")]
    [InlineData("""{"type":"t","retry":{"attempts":5}}""", "\"retry.attempts\"|max_attempts")]
    [InlineData("""{"type":"t","retry":{"max_atempts":5}}""", "\"max_attempts\"")]
    [InlineData("""{"type":"t","retry":{"max_attempts":-1}}""", "\"retry.max_attempts\"|1")]
    [InlineData("""{"type":"t","retry":{"delays":"x"}}""", "\"retry.delays\"|500ms")]
    [InlineData("""{"type":"t","delivery":"once"}""", "AT_LEAST_ONCE|AT_MOST_ONCE|'once'")]
    [InlineData("""{"type":"t","on_dead":{}}""", "\"on_dead.type\"")]
    [InlineData("""{"type":"t","unique":{"scope":"WHILE_ACTIVE"}}""", "\"unique.key\"")]
    [InlineData("""{"type":"t","unique":{"key":"k","key":"l"}}""", "\"unique.key\"")]
    [InlineData("""{"type":"t",}""", "13")]
    [InlineData("""["t"]""", "")]
    [InlineData("""{"queue":"q"}""", "\"type\"")]
    [InlineData("""{"type":7}""", "\"type\"")]
    [InlineData("""{"type":"t","paylod":"x"}""", "\"paylod\"|\"payload\"")]
    [InlineData("""{"type":"t","state":"DEAD","paylod":"x"}""", "\"payload\"")]
    [InlineData("""{"type":"t","type":"u"}""", "\"type\"")]
    [InlineData("""{"type":"t","due":"noon"}""", "\"due\"")]
    [InlineData("""{"type":"t","due":""}""", "\"due\"")]
    [InlineData("""{"type":"t","delay":"+5s"}""", "\"delay\"|500ms")]
    [InlineData("""{"type":"t","due":"+5s","delay":"5s"}""", "")]
    [InlineData("""{"type":"t","due_at":"+5s","delay":"6s"}""", "\"due_at\"|\"delay\"")]
    [InlineData("""{"type":"t","priority":"high"}""", "\"priority\"|0")]
    [InlineData("""{"type":"t","payload_base64":"?"}""", "base64")]
    [InlineData("""{"type":"t","headers":{"h":1}}""", "\"headers.h\"")]
    [InlineData("""{"type":"t","labels":[]}""", "\"labels\"")]
    [InlineData("""{"type":"t","id":"\ud800"}""", "")]
    [InlineData("""{"type":"t","namespace":5}""", "'5'")]
    public void An_error_names_the_field_and_the_expected_value(string line, string data)
    {
        var error = Assert.Throws<UsageException>(() => Parse(line));
        Golden.Check(error.Message, data);
    }

    private static JobRequest Parse(string line) => JobJsonParser.Parse(1, line, "default", isRecovery: false).Job;
}

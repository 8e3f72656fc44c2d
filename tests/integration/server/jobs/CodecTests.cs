using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>The payload codec, with a real node and the .NET client and worker.</summary>
[Collection(nameof(OneNode))]
public sealed class CodecTests(OneNode fixture)
{
    private static readonly string Old = NewKey(), New = NewKey(), Fingerprint = NewKey();
    private static readonly byte[] Secret = "anna@secret.example"u8.ToArray();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string[] Endpoints => [$"http://{fixture.Node.Address}"];

    [Fact]
    public async Task The_shared_test_vectors_are_read()
    {
        var vectors = JsonNode.Parse(
            await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "tests/conformance/aes-gcm.json"), Stop))!;
        var keys = vectors["keys"]!.AsObject().ToDictionary(static key => key.Key, static key => (string?)key.Value);
        var codec = new AesGcmCodec(keys, "2026", (string)vectors["fingerprintKey"]!);

        await Assert.AllAsync(vectors["values"]!.AsArray(), async vector =>
        {
            var (key, scope, value) = ((string)vector!["key"]!, (string)vector["scope"]!, (string)vector["value"]!);
            var fields = ((string)vector["encoded"]!).Split(':');
            var data = Convert.FromBase64String(fields[4]);
            var fingerprint = await codec.FingerprintAsync(Encoding.UTF8.GetBytes($"{scope}\0{value}"), key, Stop);
            Assert.Equal(value, Encoding.UTF8.GetString(await codec.DecodeAsync(data, key, Stop)));
            Assert.Equal(fields[3], scope.Length == 0 ? "" : Convert.ToBase64String(fingerprint, 0, 16));
            await Assert.ThrowsAsync<CryptographicException>(async () => await codec.DecodeAsync(data, "other", Stop));
        });
    }

    [Fact]
    public async Task A_repeat_with_a_rotated_key_is_a_duplicate_but_another_payload_is_not()
    {
        using var before = ClientWith(Aes());
        using var after = ClientWith(Aes(("old", Old), ("new", New)));
        var job = new JobRequest { Id = "codec-repeat", Type = "t", Queue = "codec-repeat", Payload = Secret };
        await before.SubmitAsync(job, Stop);

        Assert.True((await after.SubmitAsync(job, Stop)).IsDuplicate);
        var error = await Assert.ThrowsAsync<SchedException>(
            () => after.SubmitAsync(job with { Payload = Secret.AsMemory(1) }, Stop));
        Assert.Equal(ErrorReasons.JobIdReused, error.Reason);
    }

    [Fact]
    public async Task A_put_changes_a_schedule_once_after_a_rotation()
    {
        var etags = new List<string>();
        foreach (var codec in new[] { Aes(), Aes(), Aes(("old", Old), ("new", New)), Aes(("old", Old), ("new", New)) })
        {
            using var client = ClientWith(codec);
            var job = new JobRequest { Type = "t", Payload = Secret };
            await client.Schedules.PutAsync(
                new ScheduleRequest { Name = "codec-rotated", Times = new() { Manual = true }, Job = job }, Stop);
            etags.Add((await client.Schedules.GetAsync("codec-rotated", Stop)).Proto.Etag);
        }

        Assert.Equal([2, 2], etags.CountBy(static etag => etag).Select(static each => each.Value));
    }

    [Theory]
    [InlineData(false, "CODEC_MISSING")]
    [InlineData(true, "The key 'old' is unknown")]
    public async Task A_job_that_may_run_only_once_waits_for_a_worker_with_its_key(bool hasCodec, string reason)
    {
        var id = $"codec-lacking-{hasCodec}";
        using var client = ClientWith(Aes());
        await client.SubmitAsync(
            new() { Id = id, Type = "t", Queue = id, Payload = Secret, Delivery = Delivery.AtMostOnce }, Stop);

        await EchoAsync(id, hasCodec ? Aes(("new", New)) : null, () => Eventually.HoldsAsync(
            async () => (await client.GetAsync(id, Stop)).WaitReason.Contains(reason, StringComparison.Ordinal),
            "the wait reason"));
        await EchoAsync(id, Aes(), () => client.WaitAsync(id, cancellationToken: Stop));

        var job = await client.GetAsync(id, Stop);
        Assert.Equal((JobState.Succeeded, 1), (job.State, job.Attempts));
        Assert.Equal(Secret, job.Result.ToArray());
        using var plain = ClientWith(null);
        await Assert.ThrowsAsync<JobResultException>(() => plain.GetResultAsync(id, Stop));
    }

    [Fact]
    public async Task A_job_whose_key_was_deleted_is_dead_at_once()
    {
        const string Id = "codec-deleted";
        using var client = ClientWith(Aes());
        await client.SubmitAsync(new() { Id = Id, Type = "t", Queue = Id, Payload = Secret }, Stop);

        await EchoAsync(Id, Aes(("old", null), ("new", New)), () => client.WaitAsync(Id, cancellationToken: Stop));

        var job = await client.GetAsync(Id, Stop);
        Assert.Equal((JobState.Dead, 1), (job.State, job.Attempts));
        Assert.Matches("^CODEC_FAILED.*'old' was deleted", job.Error);
    }

    [Theory]
    [InlineData("codec-empty", "")]
    [InlineData("codec-prefix", "sched-encoded:aes-gcm:::secret")]
    public async Task An_empty_payload_and_one_that_looks_encoded_are_encoded_too(string id, string text)
    {
        using var client = ClientWith(Aes());
        using var plain = ClientWith(null);
        var payload = Encoding.UTF8.GetBytes(text);

        await client.SubmitAsync(new() { Id = id, Type = "t", Queue = id, Payload = payload }, Stop);

        var stored = (await plain.GetAsync(id, Stop)).Payload.ToArray();
        Assert.True(EncodedValue.IsEncoded(stored));
        Assert.NotEqual(payload, stored);
        await EchoAsync(id, Aes(), () => client.WaitAsync(id, cancellationToken: Stop));
        Assert.Equal(payload, (await client.GetAsync(id, Stop)).Result.ToArray());
    }

    [Fact]
    public async Task A_copy_of_a_job_that_could_not_be_decoded_is_not_encoded_twice()
    {
        const string Id = "codec-original";
        using var client = ClientWith(Aes());
        using var lacking = ClientWith(Aes(("new", New)));
        await client.SubmitAsync(new() { Id = Id, Type = "t", Queue = Id, Payload = Secret }, Stop);

        var copy = await lacking.SubmitAsync((await lacking.GetAsync(Id, Stop)).Request! with { Id = null }, Stop);

        Assert.Equal(Secret, (await client.GetAsync(copy.Id, Stop)).Payload.ToArray());
    }

    [Fact]
    public async Task An_error_of_a_handler_that_looks_like_the_codecs_is_encoded_too()
    {
        const string Id = "codec-error", Error = "CODEC_FAILED: secret";
        using var client = ClientWith(Aes());
        using var plain = ClientWith(null);
        await client.SubmitAsync(new() { Id = Id, Type = "t", Queue = Id }, Stop);

        await WorkAsync(
            new() { Endpoints = Endpoints, Queues = [Id], Codec = Aes(), EncodeErrors = true },
            static (_, _) => ValueTask.FromResult(JobResult.Fail(Error)),
            () => client.WaitAsync(Id, cancellationToken: Stop));

        Assert.Equal(Error, (await client.GetAsync(Id, Stop)).Error);
        Assert.DoesNotContain("secret", (await plain.GetAsync(Id, Stop)).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("payload", "trsecret")]
    [InlineData("message", """{"counts": {"secret": "x"}}""")]
    [InlineData("signal", """{"counts": {}}""")]
    public async Task The_clients_errors_do_not_store_a_value_in_the_clear(string unreadable, string payload)
    {
        var id = $"codec-unreadable-{unreadable}";
        using var client = ClientWith(Aes());
        using var plain = ClientWith(null);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration["Sched:Endpoints"] = Endpoints[0];
        builder.AddSched(new JobCatalog().Add<Counter, Tally>(), static sched => sched.Codec = Aes());
        using var host = builder.Build();
        await client.SubmitAsync(
            new() { Id = id, Type = "tally", Queue = "codec-tally", Payload = Encoding.UTF8.GetBytes(payload) }, Stop);
        await client.SignalAsync(id, "tally", """{"counts": {"secret": "x"}}"""u8.ToArray(), Stop);

        await host.StartAsync(Stop);
        var shown = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                var job = await plain.GetAsync(id, Stop);
                shown = job.Error + job.WaitReason;
                return Regex.IsMatch(shown, "not valid JSON|cannot read|is encoded");
            },
            "the error");
        await host.StopAsync(Stop);
        await client.CancelAsync(id, cancellationToken: Stop);

        Assert.DoesNotContain("secret", shown, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/jobs", "{'type': 't', 'payload': 'sched-encoded:c:::AA=='}")]
    [InlineData("/v1/jobs", "{'type': 't', 'on_dead': {'type': 't', 'payload': 'sched-encoded:c:::AA=='}}")]
    public async Task Encoded_jobs_need_feature_level_3(string path, string body)
    {
        await using var node = await FamilyNode.StartAsync(featureLevel: 2);

        Assert.Equal("FEATURE_NOT_ENABLED", await node.App.ReasonAsync($"POST {path}", body));
    }

    /// <summary>Returns a codec whose last key is current. By default, it has only the key <c>old</c>.</summary>
    internal static AesGcmCodec Aes(params (string Id, string? Key)[] keys) => keys.Length == 0
        ? Aes(("old", Old))
        : new(keys.ToDictionary(), keys[^1].Id, Fingerprint);

    private static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    private SchedClient ClientWith(IPayloadCodec? codec) => new(new() { Endpoints = Endpoints, Codec = codec });

    private Task EchoAsync(string queue, IPayloadCodec? codec, Func<Task> until) => WorkAsync(
        new() { Endpoints = Endpoints, Queues = [queue], Codec = codec, EncodeErrors = codec is not null },
        static (job, _) => ValueTask.FromResult(JobResult.Success(job.Payload.Span)),
        until);

    private static async Task WorkAsync(JobWorkerOptions options, JobHandler handler, Func<Task> until)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = new JobWorker(options, handler).RunAsync(stopping.Token);
        try
        {
            await until();
        }
        finally
        {
            await stopping.CancelAsync();
            await working;
        }
    }

    [Job(Queue = "codec-tally")]
    private sealed record Tally(Dictionary<string, int> Counts);

    private sealed class Counter : IJob<Tally>
    {
        public Task RunAsync(Tally message, JobContext job, CancellationToken cancellationToken) =>
            job.WaitForSignalAsync<Tally>("tally", cancellationToken: cancellationToken);
    }
}

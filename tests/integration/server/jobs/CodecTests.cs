using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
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

    private async Task EchoAsync(string queue, IPayloadCodec? codec, Func<Task> until)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = new JobWorker(
            new() { Endpoints = Endpoints, Queues = [queue], Codec = codec },
            static (job, _) => ValueTask.FromResult(JobResult.Success(job.Payload.Span))).RunAsync(stopping.Token);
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
}

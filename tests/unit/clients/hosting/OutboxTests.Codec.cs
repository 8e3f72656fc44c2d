using Microsoft.Data.Sqlite;
using Sched.Hosting;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Hosting;

public sealed partial class OutboxTests
{
    [Fact]
    public void A_job_of_an_application_with_a_codec_is_only_sent_encoded()
    {
        var key = Convert.ToBase64String(new byte[32]);
        using var shop = StartWith(new AesGcmCodec(new Dictionary<string, string?> { ["a"] = key }, "a", key));
        using var plain = Start();
        Place(shop, 7);

        Assert.Equal(ErrorReasons.NotSupported, Assert.Throws<SchedException>(() => Relay(plain)).Reason);
        Assert.Empty(_submitted);

        Assert.Equal(1, Relay(shop));
        Assert.StartsWith("order-placed sched-encoded:aes-gcm:", Assert.Single(_submitted), StringComparison.Ordinal);
    }

    [Fact]
    public void A_job_whose_key_was_deleted_is_rejected_instead_of_retried()
    {
        using var shop = StartWith(new DeletedKey());
        Place(shop, 7);

        Relay(shop);

        Assert.Empty(_submitted);
        Assert.Equal(1, Count("sched_outbox WHERE rejected LIKE '%CODEC_FAILED%'"));
    }

    private FakeApplication StartWith(IPayloadCodec codec)
    {
        var shop = new FakeApplication(
            new JobCatalog(),
            null,
            sched => (sched.Outbox, sched.Codec) = (_ => new SqliteConnection(_database), codec),
            ("Namespace", "default"));
        shop.Cluster.Serve = Accept;
        return shop;
    }

    private sealed class DeletedKey : IPayloadCodec
    {
        public string Name => "deleted";

        public ValueTask<byte[]> EncodeAsync(
            ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken) =>
            throw new KeyDeletedException();

        public ValueTask<byte[]> DecodeAsync(
            ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken) =>
            throw new KeyDeletedException();

        public ValueTask<byte[]> FingerprintAsync(
            ReadOnlyMemory<byte> data, string key, CancellationToken cancellationToken) =>
            throw new KeyDeletedException();
    }
}

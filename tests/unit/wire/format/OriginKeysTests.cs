using System.Buffers;
using System.Text;
using Sched.Engine;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Format;

public sealed class OriginKeysTests
{
    [Theory]
    [InlineData("a a a", "")]
    [InlineData("- a a", "")]
    [InlineData("a b b", "a")]
    [InlineData("a b c", "a b")]
    [InlineData("a b a b a", "b")]
    public void A_job_has_each_other_key_of_its_chain_once(string chain, string origins) =>
        Assert.Equal(HashAll(origins.Split(' ', StringSplitOptions.RemoveEmptyEntries)), Follow(chain.Split(' ')));

    [Fact]
    public void A_long_chain_keeps_its_first_and_last_keys()
    {
        string[] keys = [.. Enumerable.Range(0, 100).Select(static i => $"k{i}")];

        Assert.Equal(HashAll([.. keys[..16], .. keys[^17..^1]]), Follow(keys));
    }

    [Fact]
    public void They_have_a_fixed_layout_and_outlive_a_large_payload()
    {
        var body = new JobBody("t", "", [], [], default) { OriginKeys = HashAll(["abc"]) };
        Assert.Equal("8101ba7816bf8f01cfea" + "017400000000", Convert.ToHexStringLower(Write(body).Span));

        var large = Write(body with { Payload = new byte[JobBody.MaxKeptPayload + 1] });
        Assert.Equal(body.OriginKeys, JobBody.Read(JobBody.Kept(large)).OriginKeys);
    }

    private static long[] HashAll(string[] keys) =>
        Array.ConvertAll(keys, static key => OriginKeys.Hash(Encoding.UTF8.GetBytes(key)));

    // Each job is the origin of the next. A dash stands for a job without a key.
    private static long[] Follow(string[] keys)
    {
        var body = new JobBody("t", "", [], [], default);
        var job = new JobSpec { Body = Write(body) };
        foreach (var key in keys.Select(static key => Encoding.UTF8.GetBytes(key.Trim('-'))))
        {
            job = new JobSpec { Key = key, Body = Write(body with { OriginKeys = OriginKeys.Inherit(in job, key) }) };
        }

        return JobBody.Read(job.Body).OriginKeys;
    }

    private static ReadOnlyMemory<byte> Write(JobBody body)
    {
        var bytes = new ArrayBufferWriter<byte>();
        body.Write(bytes);
        return bytes.WrittenMemory;
    }
}

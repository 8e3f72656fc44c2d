using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Sched.ClusterBench;
using Sched.ClusterBench.Peers;

namespace Sched.Drivers;

/// <summary>A benchmark job. Its payload starts with its due time, from which handlers compute the latency.</summary>
/// <param name="Number">Makes the payload unique.</param>
/// <param name="IsDelayed">If false, the job is submitted without a due time, so that it is ready immediately.</param>
internal readonly record struct Job(long Number, DateTimeOffset Due, bool IsDelayed)
{
    private const int TicksDigits = 18;

    /// <summary>The fairness key, or null. Of the compared schedulers, only Sched has keys.</summary>
    public string? Key { get; init; }

    public string PayloadText => Encoding.ASCII.GetString(Payload());

    public static Job[] Range(long first, int count, long dueMs)
    {
        var due = dueMs == 0 ? TimeProvider.System.GetUtcNow() : DateTimeOffset.FromUnixTimeMilliseconds(dueMs);
        return [.. Enumerable.Range(0, count).Select(i => new Job(first + i, due, IsDelayed: dueMs != 0))];
    }

    public static DateTimeOffset DueOf(ReadOnlySpan<byte> payload) =>
        new(long.Parse(payload[..TicksDigits], CultureInfo.InvariantCulture), TimeSpan.Zero);

    public static DateTimeOffset DueOf(string payload) => DueOf(Encoding.ASCII.GetBytes(payload));

    /// <summary>Adds the key and the delay that a load specifies, if any.</summary>
    public Job WithKeyAndDelay(Submission load) => this with
    {
        Key = load.Keys == 0 ? null : $"key-{Number % load.Keys}",
        Due = Due.AddMilliseconds(StartTimeRecorder.DelayMsOf(Number, load.DueWithinMs)),
        IsDelayed = IsDelayed || load.DueWithinMs > 0,
    };

    public byte[] Payload()
    {
        var payload = new byte[Submission.PayloadBytes];
        Array.Fill(payload, (byte)'x');
        Utf8.TryWrite(payload, CultureInfo.InvariantCulture, $"{Due.UtcTicks} {Number}", out _);
        return payload;
    }
}

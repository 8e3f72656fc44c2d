using System.Globalization;
using System.Text;
using Sched.Engine;
using Sched.Sdk;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <summary>
/// The jobs that clients submit, by number. Each number maps to the same request for all clients, including the same
/// due time in every retry.
/// </summary>
internal sealed class JobRegistry(Plan.Options options)
{
    private const ulong SeriesHigh = 0x0197f1b2_3c4d_75b1;
    private const ulong SeriesLow = 0x8a6b_0000_0000_0000;
    private const string DependentPrefix = "dependent-";

    // Dependencies and targets are among this many newest jobs, because older jobs have usually finished.
    private const int RecentJobs = 20;

    private static readonly RetryPolicy Impatient = new()
    {
        MaxAttempts = 2,
        Backoff = TimeSpan.FromMilliseconds(1),
    };

    // The minimum number of jobs that the server stores as one block. Smaller groups are always split into individual
    // jobs.
    private const int MinAlike = 64;

    // The UUIDs of jobs submitted as a block, by job number. They are consecutive, like the SDK's. All other jobs have
    // text IDs.
    private readonly Dictionary<int, string> _ids = [];
    private readonly Dictionary<string, JobRequest> _requests = new(StringComparer.Ordinal);
    private readonly HashSet<string> _acknowledged = new(StringComparer.Ordinal);

    /// <summary>The ID of the parent whose handler ran last in the default namespace; null before the first.</summary>
    public string? LastParent { get; set; }

    public string IdOf(int job) =>
        _ids.GetValueOrDefault(job) ?? string.Create(CultureInfo.InvariantCulture, $"job-{job}");

    /// <summary>Returns whether the job was ever submitted.</summary>
    public bool Knows(string id) => _requests.ContainsKey(id);

    /// <summary>Returns whether the job's submit was acknowledged to a client.</summary>
    public bool IsAcknowledged(string id) => _acknowledged.Contains(id);

    public void Acknowledge(string id) => _acknowledged.Add(id);

    /// <param name="now">The current time. Used only for the first submit.</param>
    public JobRequest RequestOf(int job, DateTimeOffset now)
    {
        var id = IdOf(job);
        if (!_requests.TryGetValue(id, out var request))
        {
            _requests.Add(id, request = Draw(id, now));
        }

        return request;
    }

    /// <summary>A job without special options that is due two seconds after its first submit.</summary>
    public JobRequest DatedRequestOf(int job, DateTimeOffset now)
    {
        var id = IdOf(job);
        _requests.TryAdd(
            id, new JobRequest { Id = id, Type = "simulated", Queue = World.Queues[0], Due = now.AddSeconds(2) });
        return _requests[id];
    }

    /// <summary>Returns the ID of one of the newest jobs. The cluster may not have accepted it.</summary>
    public string PickRecentId(SeededRandom random)
    {
        string[] recent = [.. _requests.Keys.TakeLast(RecentJobs).DefaultIfEmpty("missing")];
        return recent[random.Below(recent.Length)];
    }

    public static bool IsDependent(string id) => id.StartsWith(DependentPrefix, StringComparison.Ordinal);

    /// <summary>A job with dependencies. Some of them may not exist, so that the job is rejected.</summary>
    /// <param name="number">Selects the job.</param>
    /// <param name="followsPrevious">Whether the dependent with the previous number is a dependency.</param>
    /// <param name="now">The current time. Used only for the first submit.</param>
    public JobRequest DependentOf(int number, bool followsPrevious, DateTimeOffset now)
    {
        var id = DependentIdOf(number);
        if (!_requests.TryGetValue(id, out var request))
        {
            var random = new SeededRandom(options.Seed, $"dependencies of {id}");
            var dependencies = Enumerable.Range(0, random.Below(3) + 1).Select(
                i => i == 0 && followsPrevious ? DependentIdOf(number - 1) : PickRecentId(random));
            request = Draw(id, now) with
            {
                After = WaitTargets.ForJobs(dependencies.Distinct().ToArray()),
                OnDependencyFailure = (DependencyFailure)random.Below(3),
            };
            _requests.Add(id, request);
        }

        return request;
    }

    /// <summary>The unique key of the operation with this version.</summary>
    public static string KeyOf(int version) => string.Create(CultureInfo.InvariantCulture, $"reminder-{version % 2}");

    /// <summary>The job that the set with this version submits. Half of these jobs are due immediately.</summary>
    public JobRequest SetOf(int version)
    {
        var id = string.Create(CultureInfo.InvariantCulture, $"set-{version}");
        var random = new SeededRandom(options.Seed, id);
        return new JobRequest
        {
            Id = id,
            Type = "simulated",
            Queue = World.Queues[random.Below(World.Queues.Length)],
            Delay = TimeSpan.FromMilliseconds(random.Happens(1, 2) ? 0 : random.Below(3_000)),
            Unique = new UniqueKey { Key = KeyOf(version), OnConflict = Sdk.UniqueConflict.Latest, Version = version },
        };
    }

    /// <summary>
    /// Returns the requests for a range of job numbers. Most large ranges consist of nearly identical jobs, as in a
    /// real application.
    /// </summary>
    public IEnumerable<JobRequest> RequestsOf(int first, int count, DateTimeOffset now)
    {
        if (count >= MinAlike && !Knows(IdOf(first)) && new SeededRandom(options.Seed, $"block-{first}").Happens(2, 3))
        {
            // A large block with one ordered key would take too long, because its jobs run one at a time.
            var drawn = Draw(IdOf(first), now);
            var common = drawn with { Unique = null, Key = options.IsOrdered && count > 100 ? null : drawn.Key };
            for (var i = 0; i < count; i++)
            {
                var id =
                    Encoding.UTF8.GetString(JobIds.FormatUuid(SeriesHigh, SeriesLow + ((ulong)first << 10) + (uint)i));
                _ids.Add(first + i, id);
                _requests.Add(id, common with { Id = id, Payload = new byte[i % 60] });
            }
        }

        return Enumerable.Range(first, count).Select(job => RequestOf(job, now));
    }

    private static string DependentIdOf(int number) =>
        string.Create(CultureInfo.InvariantCulture, $"{DependentPrefix}{number}");

    private JobRequest Draw(string id, DateTimeOffset now)
    {
        var random = new SeededRandom(options.Seed, id);
        var delayMs = random.Happens(options.FarDuesPerMille, 1_000) ? random.Between(55_000, 130_000)
            : random.Happens(1, 3) ? 0
            : random.Happens(options.OddDuesPerMille, 1_000) ? random.Between(1, random.Happens(1, 6) ? 8_000 : 2_500)
            : 500 * random.Between(1, 6); // Most users choose round times, so many jobs are due at once.
        var delay = TimeSpan.FromMilliseconds(delayMs);
        DateTimeOffset? due = delayMs > 0 && random.Happens(1, 2) ? now + delay : null;
        var payload = new byte[random.Happens(1, 300) ? 30_000 : random.Below(60)];
        payload.AsSpan().Fill((byte)'x');
        var request = new JobRequest
        {
            Id = id,
            Type = "simulated",
            Queue = World.Queues[random.Below(World.Queues.Length)],
            Key = random.Happens(1, 4) ? $"key-{random.Below(options.IsOrdered ? 8 : 3)}" : null,
            Due = due,
            Delay = due is null && delayMs > 0 ? delay : null,
            Priority = random.Happens(1, 2) ? random.Below(8) : null,
            Payload = payload,
            Retry = random.Happens(1, 8) ? Impatient : null,
        };
        return random.Happens(options.RulesPerMille, 1_000) ? RareJobOptions.Add(request, random) : request;
    }
}

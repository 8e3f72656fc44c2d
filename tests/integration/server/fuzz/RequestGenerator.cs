using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections;
using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Enum = System.Enum;

namespace Sched.Tests.Integration.Fuzz;

/// <summary>
/// Generates well-formed requests from their descriptors. IDs, names and hashes come from small pools of equal and
/// nearly equal values, so that requests refer to each other's objects. Some fields get boundary values.
/// </summary>
internal sealed class RequestGenerator(int seed)
{
    public const string Namespace = "tenant";

    private static readonly string Long = new('a', 99);

    private static readonly string[] OddTexts =
    [
        "", " ", "a/b", "/", "ping/a", "ping/", "..", new('語', 100), new('語', 128), "a\nb", "\0", "{0}", "<b>'\"\\",
        "a/trigger-a", "a/backfill-a", "\uffff", "\u2028", new('x', 5_000), "batch", "a (b)", "%",
        "9999-99-99T99:99:99Z", "a" + string.Concat(Enumerable.Repeat("😀", 63)),
        "a" + string.Concat(Enumerable.Repeat("😀", 600)),
    ];

    private static readonly int[] OddInts = [-1, 0, 255, 256, 1_000, 1_001, 65_536, int.MaxValue, int.MinValue];

    private static readonly string[] Usual =
    [
        "namespace", "namespaces", "id", "ids", "name", "names", "type", "queue", "job", "jobs", "schedule",
        "schedules", "times", "lease", "key", "set", "build", "operation_id", "calendar", "channel", "filter", "from",
        "to", "wait", "changes", "hash", "grants", "role", "success", "unique_key",
    ];

    private static readonly string[] Rare =
    [
        "block", "update_mask", "batch", "held_leases", "progress", "etag", "validate_only", "versions", "email",
        "slack", "webhook", "heartbeat",
    ];

    private static readonly string[] Recurrences =
        ["cron", "cron", "every", "every", "rrule", "at", "manual", "fixed_delay", "every_days"];

    private readonly Random _random = new(seed);
    private double _oddness;

    /// <summary>Names that differ only in case, normalization, spacing or their last character.</summary>
    public static IReadOnlyList<string> Names { get; } =
        ["a", "a", "a", "b", "b", "A", "a ", "\u00e9", "e\u0301", Long + "1", Long + "2"];

    /// <summary>The leases that polls have returned.</summary>
    public Stack<string> Leases { get; } = [];

    /// <summary>The sequence number of the newest job. Generated IDs and cursors stay near it.</summary>
    public long LastSeq { get; set; } = 20;

    public T Pick<T>(params IReadOnlyList<T> values) => values[_random.Next(values.Count)];

    public IMessage Next(MethodDescriptor method)
    {
        _oddness = Pick(0, 0, 0.05, 0.15, 0.4);
        return NewMessage(method.InputType, depth: 0);
    }

    private bool IsOdd() => _random.NextDouble() < _oddness;

    private IMessage NewMessage(MessageDescriptor type, int depth)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        var (recurrence, chance) = (Pick(Recurrences), Pick(0.02, 0.1, 0.3));
        foreach (var field in type.Fields.InFieldNumberOrder())
        {
            var isUsual = message switch
            {
                ScheduleTimes => field.Name == recurrence,
                JobFilter => false,
                CreateLoginRequest => field.Name == "hash",
                JobSpec when depth > 1 && field.Name is "id" or "key" => false,
                _ => Usual.Contains(field.Name),
            };
            if (depth < 5 && (isUsual || _random.NextDouble() < (Rare.Contains(field.Name) ? chance / 3 : chance)))
            {
                Set(message, field, depth);
            }
        }

        return message;
    }

    private void Set(IMessage message, FieldDescriptor field, int depth)
    {
        if (field.IsMap)
        {
            var key = Pick("a", "A", "sched/set", "sched-parent", "sched-parent-state", "traceparent");
            ((IDictionary)field.Accessor.GetValue(message))[key] = NewText("value");
        }
        else if (field.IsRepeated)
        {
            for (var left = Pick(1, 1, 2, 4); left > 0; left--)
            {
                ((IList)field.Accessor.GetValue(message)).Add(NewValue(field, depth));
            }
        }
        else
        {
            field.Accessor.SetValue(message, NewValue(field, depth));
        }
    }

    private object NewValue(FieldDescriptor field, int depth) => field.FieldType switch
    {
        FieldType.String => NewText(field.Name),
        FieldType.Bytes => ByteString.CopyFrom(NewBytes(field.Name)),
        FieldType.Bool => true,
        FieldType.Int32 or FieldType.SInt32 => IsOdd() ? Pick(OddInts) : Pick(1, 1, 2, 3),
        FieldType.Int64 => IsOdd() ? Pick(Pick(OddInts), 1L << 40, long.MaxValue, long.MinValue) : Pick(1L, 2, 3),
        FieldType.Fixed64 => 1UL,
        FieldType.Enum => Enum.ToObject(
            field.EnumType.ClrType, IsOdd() ? Pick(-1, 99, 256) : _random.Next(field.EnumType.Values.Count)),
        _ when field.MessageType == Duration.Descriptor => field.Name == "wait" ? new Duration() : NewDuration(),
        _ when field.MessageType == Timestamp.Descriptor => NewTime(field.Name),
        _ when field.MessageType == FieldMask.Descriptor => new FieldMask
        {
            Paths = { Pick("job", "times.cron", "job.on_success.type", "labels", "policy", "job.due.seconds") },
        },
        _ => NewMessage(field.MessageType, depth + 1),
    };

    private string NewText(string field) => field switch
    {
        "namespace" or "namespaces" => Namespace,
        _ when IsOdd() => Pick(OddTexts),
        "id" or "ids" => Pick(Pick(Names), $"job-{NewSeq()}", "a/a", Engine.JobIds.FromSeq(NewSeq()).ToString()),
        "page_token" => NewCursor(),
        "etag" => Pick("", "none", NewChange()),
        "changes" or "revision" => NewChange(),
        "session" => Pick(new string('1', 32), new string('1', 31) + "2"),
        "lease" or "held_leases" => Leases.TryPop(out var lease) ? lease : "",
        "time_zone" => Pick("UTC", "Europe/Berlin", "America/New_York", "Pacific/Apia", "Australia/Lord_Howe"),
        "cron" => Pick("* * * * * *", "0 0 29 2 *", "H H * * *", "@daily", "0 0 L * *", "0 0 1 1 * ? 2199"),
        "every" or "fixed_delay" => Pick("1s", "1h", "1001ms", "12000d", "36600d"),
        "rrule" => Pick("DTSTART:19700101T000000;FREQ=DAILY", "DTSTART:21991231T235959;FREQ=YEARLY"),
        "at" => Pick("2199-12-31T23:59:59Z", "1970-01-01T00:00:00Z", "02:30"),
        "exclude" or "dates" or "anchor" => Pick("2199-12-31", "1970-01-01", "12-25", "0001-01-01", "9999-12-31"),
        "weekend" => Pick("SAT", "SUN", "MON"),
        "content_type" => Pick("application/json", "text/plain", "application/vnd.sched.call+json"),
        _ => Pick(Names),
    };

    private byte[] NewBytes(string field)
    {
        if (field != "hash")
        {
            return !IsOdd() ? "{}"u8.ToArray() : Pick(
                Enumerable.Repeat((byte)0xff, 65_536).ToArray(), [.. Enumerable.Repeat((byte)'[', 4_097)],
                "[\"\\ud800\"]"u8.ToArray());
        }

        var hash = new byte[Engine.Token.HashBytes];
        hash[_random.Next(hash.Length)] = 1;
        return hash;
    }

    private Duration NewDuration() => new()
    {
        Seconds = IsOdd()
            ? Pick(0, -1, 86_400, 31_536_000, 1_040_000_000, 315_576_000_000, long.MaxValue)
            : Pick(1, 1, 5, 60, 3_600),
        Nanos = NewNanos(),
    };

    private Timestamp NewTime(string field) => new()
    {
        Seconds = IsOdd()
            ? Pick(0, -62_135_596_800, 7_258_118_399, 253_402_300_799, long.MaxValue)
            : TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()
                + field switch { "from" => -60, "to" => -1, _ => Pick(-5, 2, 600) },
        Nanos = NewNanos(),
    };

    private int NewNanos() => IsOdd() ? Pick(999_999_999, 1, -1, 1_000_000_000) : 0;

    private long NewSeq() => _random.NextInt64(1, LastSeq + 10);

    private string NewChange() => NewSeq().ToString("x", CultureInfo.InvariantCulture);

    private string NewCursor()
    {
        var cursor = new byte[25];
        cursor[0] = (byte)Pick(0, 1);
        for (var at = 1; at < cursor.Length; at += sizeof(long))
        {
            BinaryPrimitives.WriteInt64LittleEndian(
                cursor.AsSpan(at), Pick(0, 1, NewSeq(), 1L << 31, 1L << 32, 1L << 47, long.MaxValue));
        }

        return Base64Url.EncodeToString(cursor);
    }
}

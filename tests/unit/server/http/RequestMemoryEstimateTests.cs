using System.Buffers;
using FsCheck.Xunit;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sched.Server.Http;
using Sched.V1;
using Xunit;
using static Google.Protobuf.WireFormat;

namespace Sched.Tests.Server;

/// <summary>Compares the estimate with what the protobuf parser really allocates.</summary>
public sealed class RequestMemoryEstimateTests
{
    private const int Repeats = 2_000;

    // The parser's exception, with its stack trace.
    private const int SlackBytes = 16 * 1024;

    private static readonly MethodDescriptor[] Methods =
    [
        .. PublicCalls.All, .. Grpc.Health.V1.Health.Descriptor.Methods,
        .. Grpc.Reflection.V1.ServerReflection.Descriptor.Methods,
    ];

    private static readonly MethodDescriptor SubmitJobs = JobService.Descriptor.FindMethodByName("SubmitJobs");

    [Theory]
    [InlineData("0A8080808010", "0B0C")] // A length of 2^32, which the parser reads as 0, hides groups.
    [InlineData("0A8080808010", "1200")] // The same length hides jobs.
    [InlineData("", "928080801000")] // The parser reads the tag 2^32 + 0x12 as that of a job.
    [InlineData("", "0800")] // A known number with another wire type is an unknown field.
    public void An_unusual_encoding_does_not_hide_memory(string prefix, string repeated) =>
        AssertIsCovered(SubmitJobs, [.. Convert.FromHexString(prefix), .. Repeat(Convert.FromHexString(repeated))]);

    [Fact]
    public void Each_field_of_each_request_is_covered_however_often_it_occurs()
    {
        foreach (var method in Methods)
        {
            foreach (var path in ListFieldPaths(method.InputType, []))
            {
                var tag = Varint(MakeTag(path[^1].FieldNumber, WireType.LengthDelimited));
                AssertIsCovered(method, Nest(path[..^1], Repeat([.. tag, 0])));
                AssertIsCovered(method, Nest(path, Repeat([1])));
            }
        }
    }

    [Property(MaxTest = 1_000)]
    public void Random_and_damaged_requests_are_covered(int seed)
    {
        var random = new Random(seed);
        var method = random.Next(2) == 0 ? SubmitJobs : Methods[random.Next(Methods.Length)];
        var request = CreateFields(random, method.InputType, depth: 0);
        if (request.Length > 0 && random.Next(4) == 0)
        {
            request[random.Next(Math.Min(request.Length, 40))] = (byte)random.Next(256);
        }

        AssertIsCovered(method, request);
    }

    [Fact]
    public void An_ordinary_request_is_not_counted_as_the_worst_case()
    {
        var job = new JobSpec { Id = "id", Type = "t", Payload = ByteString.CopyFrom(new byte[5_000]) };
        job.Headers.Add("name", "value");
        var request = new SubmitJobsRequest { Jobs = { Enumerable.Repeat(job, 1_000) } }.ToByteArray();

        Assert.InRange(Estimate(SubmitJobs, request), 500_000, 1_000_000);
    }

    // The allocations include the arrays that a growing list discards, and strings have two bytes per character.
    private static void AssertIsCovered(MethodDescriptor method, byte[] request)
    {
        var limit = (2 * (request.Length + Estimate(method, request))) + SlackBytes;

        // The first parse of a type also initializes it.
        Assert.True(
            MeasureParse(method, request) <= limit || MeasureParse(method, request) <= limit,
            $"{method.Name} allocates over {limit} bytes for {Convert.ToHexString([.. request.Take(60)])}.");
    }

    private static long Estimate(MethodDescriptor method, byte[] request) => RequestMemoryEstimate.EstimateBytes(
        $"/{method.Service.FullName}/{method.Name}", new ReadOnlySequence<byte>(request), isJson: false);

    private static long MeasureParse(MethodDescriptor method, byte[] request)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            method.InputType.Parser.ParseFrom(new ReadOnlySequence<byte>(request));
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidOperationException)
        {
            // What the parser has allocated up to the error counts too.
        }

        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    // A field that occurs in its own message type is followed only once.
    private static IEnumerable<FieldDescriptor[]> ListFieldPaths(MessageDescriptor type, FieldDescriptor[] outer) =>
        type.Fields.InFieldNumberOrder().SelectMany(field =>
            field.FieldType == FieldType.Message && outer.All(each => each.MessageType != field.MessageType)
                ? ListFieldPaths(field.MessageType, [.. outer, field]).Prepend([.. outer, field])
                : [[.. outer, field]]);

    private static byte[] Nest(FieldDescriptor[] path, byte[] contents) => Enumerable.Reverse(path).Aggregate(
        contents, static (inner, field) =>
            [.. Varint(MakeTag(field.FieldNumber, WireType.LengthDelimited)), .. Varint(inner.Length), .. inner]);

    private static byte[] CreateFields(Random random, MessageDescriptor? type, int depth) =>
    [
        .. Enumerable.Range(0, random.Next(depth < 3 ? 4 : 1)).SelectMany(_ =>
            CreateField(random, type, depth) is var field && field.Length < 40 && random.Next(3) == 0
                ? Repeat(field)
                : field),
    ];

    private static byte[] CreateField(Random random, MessageDescriptor? type, int depth)
    {
        var fields = type?.Fields.InFieldNumberOrder() ?? [];
        var field = fields.Count > 0 && random.Next(8) > 0 ? fields[random.Next(fields.Count)] : null;
        var number = field?.FieldNumber ?? random.Next(1, 100);
        var wireType = random.Next(3) > 0 ? WireType.LengthDelimited : (WireType)random.Next(6);
        var tag = Varint(Distort(random, MakeTag(number, wireType)));
        var inner = field?.FieldType == FieldType.Message ? field.MessageType : null;
        var contents = CreateFields(random, inner, depth + 1);
        return wireType switch
        {
            WireType.LengthDelimited => [.. tag, .. Varint(Distort(random, contents.Length)), .. contents],
            WireType.StartGroup => [.. tag, .. contents, .. Varint(MakeTag(number, WireType.EndGroup))],
            WireType.Fixed64 => [.. tag, .. new byte[sizeof(long)]],
            WireType.Fixed32 => [.. tag, .. new byte[sizeof(int)]],
            _ => [.. tag, .. Varint(random.Next(300))],
        };
    }

    private static long Distort(Random random, long number) => random.Next(24) switch
    {
        0 => number | (1L << random.Next(31, 64)),
        1 => number | (1L << 32),
        2 => number + random.Next(1, 9),
        _ => number,
    };

    private static byte[] Repeat(byte[] bytes) =>
        [.. Enumerable.Repeat(bytes, Repeats).SelectMany(static each => each)];

    private static byte[] Varint(long number) =>
        (ulong)number < 0x80 ? [(byte)number] : [(byte)(number | 0x80), .. Varint(number >>> 7)];
}

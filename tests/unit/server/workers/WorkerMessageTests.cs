using System.Text;
using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Workers;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

public sealed class WorkerMessageTests
{
    [Fact]
    public void A_Python_traceback_is_prefixed_with_its_exception_line()
    {
        const string Traceback = "Traceback (most recent call last):\n  File \"a.py\", line 4\nValueError: bill 17";
        var ack = new AckBlock { Items = { new V1.AckItem { Kind = AckKind.AckRetry, Error = Traceback } } };

        var item = Assert.Single(WorkerMapper.ToAckItems(ack, static _ => null));

        Assert.Equal($"ValueError: bill 17\n{Traceback}", Encoding.UTF8.GetString(item.Detail.Span));
    }

    [Theory]
    [InlineData(Limits.MaxInlineResultBytes, false)]
    [InlineData(Limits.MaxResultBytes + 1, true)]
    [InlineData(1 << 20, true)]
    public void An_oversized_result_is_truncated_and_the_success_counts(int bytes, bool isCut)
    {
        var ack = new AckBlock
        {
            Items =
            {
                new V1.AckItem
                {
                    JobSeq = 1,
                    FencingToken = 1,
                    Kind = AckKind.AckSuccess,
                    Result = ByteString.CopyFromUtf8(new string('r', bytes)),
                },
            },
        };

        Assert.Null(WorkerMapper.Validate(ack));
        var item = Assert.Single(WorkerMapper.ToAckItems(ack, static _ => null));

        Assert.Equal(AckType.Success, item.AckType);
        var (result, isTruncated) = Sched.Server.Jobs.StoredResult.Decode(item.Detail);
        Assert.Equal((Limits.MaxInlineResultBytes, isCut), (result.Length, isTruncated));
    }
}

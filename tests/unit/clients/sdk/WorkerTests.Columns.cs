using Google.Protobuf;
using Sched.Sdk;
using Sched.V1;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <content>Leases in columnar format.</content>
public sealed partial class WorkerTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_columnar_lease_has_the_key_at_its_position(bool hasKeyColumn)
    {
        string[] keys = hasKeyColumn ? ["eu", "", "us"] : ["", "", ""];
        var received = new string?[keys.Length];
        var worker = Run((job, _) =>
        {
            received[job.FencingToken - 100] = job.Key;
            return ValueTask.FromResult(JobResult.Success());
        });
        var stream = _cluster.NextStream();
        Assert.Contains("key_column", stream.Welcome().Capabilities);
        stream.Next(Kind.Credit);
        var columns = new LeaseColumns
        {
            Type = "t",
            JobSeqs = ByteString.CopyFrom(new byte[keys.Length * sizeof(long)]),
            Ids = ByteString.CopyFrom(new byte[keys.Length * 16]),
            Lengths = ByteString.CopyFrom(new byte[keys.Length * sizeof(int)]),
            Keys = { keys.Where(_ => hasKeyColumn) },
        };

        stream.Send(new ServerMessage
        {
            Leases = new LeaseBlock { FirstToken = 100, Queue = "q", Namespace = "ns", Columns = columns },
        });
        stream.Next(Kind.Started);
        _pump.RunAll();

        Assert.Equal(string.Join(',', keys), string.Join(',', received.Select(static key => key ?? "not run")));
        Kill(worker);
    }
}

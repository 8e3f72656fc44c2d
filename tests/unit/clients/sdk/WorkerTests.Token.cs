using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Sdk;

/// <content>The token file.</content>
public sealed partial class WorkerTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_worker_resumes_with_its_previous_token_while_the_file_is_being_replaced(bool isMissing)
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "old");
            var sent = new List<string?>();
            var worker = RunWithTokenFile(file, sent);
            var stream = _cluster.NextStream();
            stream.Welcome();

            File.WriteAllText(file, "");
            if (isMissing)
            {
                File.Delete(file);
            }

            stream = ReconnectAfterReread(stream);
            File.WriteAllText(file, "new");
            stream = ReconnectAfterReread(stream);

            Assert.Equal(["Bearer old", "Bearer old", "Bearer new"], sent);
            Stop(worker, stream);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void A_worker_fails_if_its_token_file_stays_unreadable_for_a_minute()
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, "old");
        var worker = RunWithTokenFile(file, []);
        var stream = _cluster.NextStream();
        stream.Welcome();
        File.Delete(file);
        stream = ReconnectAfterReread(stream);

        stream.AcknowledgesKeepAlives = true;
        Pass(60);
        stream.Break(FakeCluster.Error(StatusCode.Unavailable, ""));
        _time.AdvanceUntil(_pump, () => worker.IsCompleted || _cluster.HasStream);

        Assert.False(_cluster.HasStream);
        var error = Assert.Throws<SchedException>(() => _pump.Run(worker));
        Assert.Equal(ErrorCode.Unauthenticated, error.Code);
        Assert.Contains(file, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_worker_whose_token_file_does_not_exist_fails()
    {
        var worker = RunWithTokenFile(Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()), []);

        Assert.Equal(ErrorCode.Unauthenticated, Assert.Throws<SchedException>(() => _pump.Run(worker)).Code);
    }

    [Theory]
    [InlineData("utf-8", "secret", "Bearer secret")]
    [InlineData("utf-16", "secret", "Bearer secret")]
    [InlineData("utf-8", "", null)]
    public void A_byte_order_mark_and_a_line_end_are_no_part_of_the_token(string encoding, string token, string? header)
    {
        var (file, sent) = (Path.GetTempFileName(), new List<string?>());
        File.WriteAllText(file, $"{token}\r\n", System.Text.Encoding.GetEncoding(encoding));

        var worker = RunWithTokenFile(file, sent);
        var stream = _cluster.NextStream();
        stream.Welcome();
        File.Delete(file);

        Assert.Equal([header], sent);
        Stop(worker, stream);
    }

    [Theory]
    [InlineData("secret\nsecond")]
    [InlineData("secret\u00a0\u200b")]
    [InlineData("secret\0")]
    public void A_token_that_is_no_header_value_is_rejected_without_being_shown(string content)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, content);

        var error = Assert.Throws<SchedException>(() => _pump.Run(RunWithTokenFile(file, [])));
        File.Delete(file);

        Assert.Contains("UTF-8", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_in_place_of_the_file_name_is_not_shown()
    {
        var token = V1.IssuedToken.NewSecret();

        var error = Assert.Throws<SchedException>(() => _pump.Run(RunWithTokenFile(token, [])));

        Assert.DoesNotContain(token, error.ToString(), StringComparison.Ordinal);
    }

    private Task RunWithTokenFile(string file, List<string?> sent) => Run(
        static (_, _) => ValueTask.FromResult(JobResult.Success()),
        options => options with
        {
            TokenFile = file,
            Connect = endpoint => _cluster.Connect(endpoint).Intercept(headers =>
            {
                sent.Add(headers.GetValue("authorization"));
                return headers;
            }),
        });

    private FakeWorkerStream ReconnectAfterReread(FakeWorkerStream stream)
    {
        stream.AcknowledgesKeepAlives = true;
        Pass(6);
        stream.Break(FakeCluster.Error(StatusCode.Unavailable, ""));
        var next = NextStreamInTime();
        Assert.Equal("s-1", next.Welcome().ResumeSession);
        return next;
    }
}

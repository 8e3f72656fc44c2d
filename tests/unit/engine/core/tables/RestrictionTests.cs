using Sched.Engine;
using Sched.Tests.Fuzz;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>A command applies only within its restrictions. Each one passes through the log's format.</summary>
public sealed class RestrictionTests : IDisposable
{
    private const string Space = JobEngine.DefaultNamespace;

    private readonly FuzzedEngine _engine = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_job_is_found_only_up_to_the_checked_sequence_number(bool hasOwnId)
    {
        var job = new NewJob { Id = hasOwnId ? "j"u8.ToArray() : default, DueMs = 60_000 };
        var seq = _engine.Apply(new SubmitJobs(Space, ["q"], [job])).Items[0].RunSeq;
        JobRef[] jobs = [new(hasOwnId ? job.Id : System.Text.Encoding.UTF8.GetBytes(JobIds.FromSeq(seq).ToString()))];
        Command[] commands =
        [
            new RequeueJobs(Space, jobs, false), new RescheduleJobs(Space, jobs, 0, true, false),
            new MoveJobs(Space, jobs, "other"), new CancelJobs(Space, jobs, false), new DeleteJobs(Space, jobs),
        ];

        Assert.All(commands, command => Assert.Equal(
            (ResultCode.JobNotFound, ResultCode.Done),
            (Apply(command, seq - 1).Items[0].Code, Apply(command, seq).Items[0].Code)));
    }

    [Fact]
    public void A_batch_is_found_only_up_to_the_checked_sequence_number()
    {
        var number = _engine.Apply(new OpenBatch(Space, new NewJob { Id = "b"u8.ToArray() })).ReturnValue;

        Assert.Equal(ResultCode.BatchNotFound, Apply(new CloseBatch(Space, "b"), number - 1).Code);
        Assert.Equal(ResultCode.BatchNotFound, Apply(new AcceptBatch(Space, "b"), number - 1).Code);
        Assert.Equal(ResultCode.Done, Apply(new CloseBatch(Space, "b"), number).Code);
    }

    [Fact]
    public void A_command_of_a_revoked_token_is_rejected()
    {
        var put =
            new PutSetting("a", "b"u8.ToArray()) { Restrictions = new() { ApiTokenId = Create(0, null).ReturnValue } };
        Assert.Equal(ResultCode.Done, _engine.Apply(put).Code);

        _engine.Apply(new RevokeTokens("user-0", 0));

        Assert.Equal(ResultCode.TokenRevoked, _engine.Apply(put).Code);
    }

    [Fact, Trait("Category", "Scheduled")]
    public void An_API_token_evicts_the_oldest_login_from_a_full_table()
    {
        for (var i = 0; i < Limits.MaxApiTokens; i++)
        {
            Create(i, openedBy: 0);
        }

        Assert.Equal(ResultCode.TooManyTokens, Create(-1, openedBy: 0).Code);
        Assert.Equal(ResultCode.Done, Create(-1, openedBy: null).Code);
        var tokens = _engine.Host.Read(static engine => engine.Cluster.ApiTokens);
        Assert.Equal((Limits.MaxApiTokens, "user-1"), (tokens.Count, tokens[0].Name));
    }

    public void Dispose() => _engine.Dispose();

    private Result Create(int user, long? openedBy)
    {
        var hash = new byte[Token.HashBytes];
        BitConverter.TryWriteBytes(hash, user);
        return _engine.Apply(new CreateToken($"user-{user}", hash, default) { OpenedBy = openedBy });
    }

    private Result Apply(Command command, long checkedSeq) =>
        _engine.Apply(command with { Restrictions = new() { MaxAuthorizedSeq = checkedSeq } });
}

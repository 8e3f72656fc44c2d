using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Tests.Model;
using Sched.Tests.Simulation.Fakes;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// Some requests make the leader fail while it builds their log entry. Other requests must not be affected.
/// </summary>
public sealed class FailingPumpTests : IDisposable
{
    private const string Poison = "poison";

    private readonly VirtualTime _time = new(DateTimeOffset.UnixEpoch);
    private readonly SerialScheduler _scheduler = new(usesThreadPool: false);
    private readonly EngineHost _host = new(new InMemoryJobStore());
    private readonly List<Exception> _errors = [];
    private readonly ProposalLanes _lanes;

    public FailingPumpTests()
    {
        var options = new LeaderOptions();
        var log = new FakeLog(_time, _host, new Random(1), new Transcript(_time)) { HasFaults = false };
        _lanes = new ProposalLanes(
            log, new BackgroundTasks(_scheduler, _time, _errors.Add), new LeaderClock(_time), options,
            NullLogger.Instance)
        {
            RecentWrites = new RecentWrites(_time),
        };
        _lanes.SetCommandSources(new PoisonedSource());
        _host.EntryApplied += applied => _lanes.CompleteEntry((PendingEntry)applied.ProposerContext!, applied);
        log.Elect();
        _lanes.OpenTerm(log.LeaderTerm);
        _lanes.StartProposing(level: 1, Rules.Initial);
    }

    public void Dispose()
    {
        _lanes.Dispose();
        _host.Dispose();
    }

    [Fact]
    public void A_request_that_fails_the_leader_gets_the_error_and_later_ones_are_proposed()
    {
        // Fail more times than the limit on in-flight entries, so that the test would block if each failure leaked one
        // in-flight slot.
        for (var tries = 1; tries <= 10; tries++)
        {
            Assert.Throws<TimeZoneNotFoundException>(() => Propose(Poison));
            Assert.Equal(tries, _errors.Count);
        }

        Propose("good");
    }

    private void Propose(string space)
    {
        var answer = _scheduler.RunAsync(() => _lanes.ProposeAsync("test", new PutNamespace(space, null)));
        while (!answer.IsCompleted)
        {
            Assert.True(_scheduler.TryRunNextTask() || _time.RunNext(), "The request was forgotten.");
        }

        answer.GetAwaiter().GetResult();
    }

    private sealed class PoisonedSource : ICommandSource
    {
        public void AddLeadingCommands(PendingEntry entry)
        {
        }

        public void AddTrailingCommands(PendingEntry entry)
        {
            if (entry.Proposals.Any(static proposal => proposal.Command is PutNamespace { Name: Poison }))
            {
                throw new TimeZoneNotFoundException(Poison);
            }
        }

        public void OnEntryFinished(PendingEntry entry)
        {
        }
    }
}

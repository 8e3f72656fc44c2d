using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Reads a log entry's effects in order as its commands are checked.</summary>
internal sealed class EffectsReader(Effects effects)
{
    private int _blocks;
    private int _notices;
    private int _closed;
    private int _recalled;
    private int _recalledKeys;

    public LeaseBlock NextBlock()
    {
        Expect(_blocks < effects.GrantedLeases.Count, "The answer counts more grants than there are blocks.");
        return effects.GrantedLeases[_blocks++];
    }

    public void ExpectNotice(LeaseNotice expected)
    {
        Expect(_notices < effects.LeaseNotices.Count, $"Missing notice {expected}.");
        var notice = effects.LeaseNotices[_notices++];
        Expect(notice == expected, $"Notice {notice} instead of {expected}.");
    }

    /// <summary>Checks that the given lease notices are the next ones in the entry's effects, in any order.</summary>
    public void ExpectNotices(IReadOnlyCollection<LeaseNotice> expected)
    {
        var told = effects.LeaseNotices.Skip(_notices).Take(expected.Count).ToList();
        Expect(
            told.Count == expected.Count && !told.Except(expected).Any(),
            $"Notices [{string.Join(", ", told)}] instead of [{string.Join(", ", expected)}].");
        _notices += expected.Count;
    }

    public void ExpectRecalled(uint? queue)
    {
        Expect(_recalled < effects.PausedQueues.Count, "A paused queue's leases are not recalled.");
        Expect(
            effects.PausedQueues[_recalled] == (queue ?? effects.PausedQueues[_recalled]),
            "Another queue is recalled.");
        _recalled++;
    }

    public void ExpectKeyRecalled(uint? queue)
    {
        Expect(_recalledKeys < effects.PausedKeys.Count, "A paused key's leases are not recalled.");
        var recalled = effects.PausedKeys[_recalledKeys++].Queue;
        Expect(recalled == (queue ?? recalled), "A key of another queue is recalled.");
    }

    /// <summary>
    /// Checks the follow-up jobs triggered by runs that finished in this entry. If a run finished twice, only the last
    /// outcome counts.
    /// </summary>
    public void ExpectFollowUps(int count, IEnumerable<FollowUp> last)
    {
        Expect(
            effects.FollowUpsToSubmit.Count == count,
            $"{effects.FollowUpsToSubmit.Count} jobs became owed instead of {count}.");
        foreach (var owed in last)
        {
            Expect(effects.FollowUpsToSubmit.Contains(owed), $"{owed} is missing.");
        }
    }

    public void ExpectClosed(uint session)
    {
        Expect(_closed < effects.ClosedSessions.Count, $"Session {session} is not reported as closed.");
        Expect(
            effects.ClosedSessions[_closed] == session,
            $"Session {effects.ClosedSessions[_closed]} closed instead of {session}.");
        _closed++;
    }

    public void ExpectEnd()
    {
        Expect(_blocks == effects.GrantedLeases.Count, "There are more blocks than the answers count.");
        Expect(_notices == effects.LeaseNotices.Count, "There are notices that nothing asked for.");
        Expect(_closed == effects.ClosedSessions.Count, "There are closed sessions that nothing ended.");
        Expect(_recalled == effects.PausedQueues.Count, "Leases are recalled that nobody wants back.");
        Expect(_recalledKeys == effects.PausedKeys.Count, "A key is recalled that did not become paused.");
    }

    private static void Expect(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new ModelMismatchException(otherwise);
        }
    }
}

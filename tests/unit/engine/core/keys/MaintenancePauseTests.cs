using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>A maintenance pause stops grants and nothing else. Each step also passes through a snapshot.</summary>
public sealed class MaintenancePauseTests : IDisposable
{
    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Jobs_become_ready_and_are_acked_but_none_is_leased_until_the_resume()
    {
        _cluster.Submit("a", "b");
        var running = _cluster.Lease(1);

        Pause("disk");
        _cluster.Submit(KeyedEngine.Job("") with { DueMs = 500 });
        _cluster.Advance(500);

        Assert.Equal(ResultCode.Done, Assert.Single(_cluster.Ack(AckType.Success, running)).Code);
        Assert.Empty(_cluster.LeaseSeqs(prefetch: 10));
        Assert.Equal((2, 1), (_cluster.QueueView.ReadyCount, _cluster.QueueView.SucceededCount));
        Assert.Equal(
            new BlockedRun(BlockReason.MaintenancePause) { MaintenanceNote = "disk" },
            _cluster.Engine.Backlogs.GetRunBlocker(2, KeyedEngine.Queue));
        Resume();
        Assert.Equal([2, 3], _cluster.LeaseSeqs().Order());
    }

    [Fact]
    public void The_pauses_of_keys_and_queues_are_independent_of_it()
    {
        _cluster.Submit("a", "b");
        _cluster.Pause("a");
        _cluster.Pause("", untilMs: _cluster.ClockMs + 1_000);

        Pause();
        _cluster.Advance(1_000);

        Assert.False(_cluster.QueueView.IsPaused);
        Assert.Empty(_cluster.LeaseSeqs());
        Resume();
        Assert.Equal([2], _cluster.LeaseSeqs());
    }

    [Fact]
    public void It_survives_a_new_term_a_restart_and_a_restore()
    {
        _cluster.Submit("a");
        Pause("disk");

        _cluster.Apply(new NewTerm());
        _cluster.Restart();
        _cluster.RestoreBackup(afterMs: 60_000);

        Assert.Equal(new MaintenancePause(1_000, "disk"), _cluster.Engine.MaintenancePause);
        Assert.Empty(_cluster.LeaseSeqs());
        Resume();
        Assert.Single(_cluster.LeaseSeqs());
    }

    [Fact]
    public void A_repeat_changes_only_the_note_and_only_changes_are_audited()
    {
        Pause("first");
        _cluster.Advance(1_000);
        Pause("second");
        Pause();
        Assert.Equal(new MaintenancePause(1_000, "second"), _cluster.Engine.MaintenancePause);
        Resume();
        Resume();

        AuditRow[] rows = [.. _cluster.Engine.Cluster.ListAuditEvents("", long.MaxValue, 100).Reverse()];
        Assert.Equal(
            [AuditAction.StartMaintenancePause, AuditAction.StartMaintenancePause, AuditAction.EndMaintenancePause],
            rows.Select(static row => row.Action));
        Assert.Equal([new AuditSetting("note", "second")], rows[1].NewSettings);
    }

    [Theory]
    [InlineData(FeatureLevels.Initial, 0, ResultCode.OutOfBounds)]
    [InlineData(FeatureLevels.Version1, Limits.MaxPauseNoteChars, ResultCode.Done)]
    [InlineData(FeatureLevels.Version1, Limits.MaxPauseNoteChars + 1, ResultCode.OutOfBounds)]
    public void It_requires_level_2_and_a_short_note(int level, int noteLength, ResultCode expected)
    {
        using var cluster = new KeyedEngine(level);

        var result = cluster.Apply(new SetMaintenancePause(true) { Note = new string('x', noteLength) });

        Assert.Equal(expected, result.Code);
        Assert.Equal(expected == ResultCode.Done, cluster.Engine.MaintenancePause is not null);
    }

    private void Pause(string note = "") => _cluster.Apply(new SetMaintenancePause(true) { Note = note });

    private void Resume() => _cluster.Apply(new SetMaintenancePause(false));
}

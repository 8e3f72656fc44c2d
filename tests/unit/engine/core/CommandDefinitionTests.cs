using System.Reflection;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// The optional members of <see cref="Command"/> do nothing by default, so a forgotten override would be silent. A new
/// command needs a row here: check each member before you add it. <see cref="AuditTests"/> covers the audit event.
/// </summary>
public sealed class CommandDefinitionTests
{
    private const string Splits = nameof(Command.Slice);
    private const string ExpandsLeases = nameof(Command.ExpandLeaseBlocks);
    private const string Prefetches = nameof(Command.Prefetch);
    private const string ReadsJobs = nameof(Command.PrefetchJobs);
    private const string HasSettings = nameof(Command.CaptureSettings);
    private const string RejectedWhilePaused = nameof(Command.IsRejectedWhilePaused);

    private static readonly string[] OptionalMembers =
        [Splits, ExpandsLeases, Prefetches, ReadsJobs, HasSettings, RejectedWhilePaused];

    private static readonly Dictionary<Type, string[]> Overrides = new()
    {
        [typeof(Genesis)] = [],
        [typeof(NewTerm)] = [ExpandsLeases],
        [typeof(PutNamespace)] = [HasSettings],
        [typeof(PutQueue)] = [HasSettings],
        [typeof(PauseQueue)] = [HasSettings],
        [typeof(SetKeyOverride)] = [HasSettings],
        [typeof(SetPause)] = [HasSettings],
        [typeof(SetMaintenancePause)] = [HasSettings],
        [typeof(DrainSession)] = [],
        [typeof(RecordCaughtInterruption)] = [Prefetches],
        [typeof(DeleteQueue)] = [ExpandsLeases],
        [typeof(DeleteNamespace)] = [ExpandsLeases],
        [typeof(SubmitJobs)] = [Splits, ExpandsLeases, Prefetches, ReadsJobs],
        [typeof(SubmitBlock)] = [Splits, Prefetches, ReadsJobs],
        [typeof(CancelJobs)] = [Splits, ExpandsLeases, Prefetches, ReadsJobs],
        [typeof(CancelByKey)] = [Prefetches, ReadsJobs],
        [typeof(RequeueJobs)] = [Splits, ExpandsLeases, Prefetches, ReadsJobs],
        [typeof(RescheduleJobs)] = [Splits, ExpandsLeases, Prefetches, ReadsJobs],
        [typeof(MoveJobs)] = [Splits, ExpandsLeases, Prefetches, ReadsJobs],
        [typeof(DeleteJobs)] = [Splits, ExpandsLeases, Prefetches, ReadsJobs],
        [typeof(StartBulkOperation)] = [ExpandsLeases, HasSettings],
        [typeof(BulkStep)] = [ExpandsLeases, ReadsJobs],
        [typeof(StopBulkOperation)] = [HasSettings],
        [typeof(OpenBatch)] = [],
        [typeof(CloseBatch)] = [ExpandsLeases],
        [typeof(AcceptBatch)] = [],
        [typeof(RecordAuditEvent)] = [],
        [typeof(PutSchedules)] = [Splits],
        [typeof(ChangeSchedules)] = [Splits],
        [typeof(PlanOccurrences)] = [Splits],
        [typeof(PutCalendar)] = [],
        [typeof(DeleteCalendar)] = [],
        [typeof(InstallTimeZoneData)] = [Splits, HasSettings],
        [typeof(ClaimScheduleSet)] = [],
        [typeof(CreateToken)] = [],
        [typeof(RevokeTokens)] = [],
        [typeof(PutSetting)] = [],
        [typeof(ChangeAlerts)] = [],
        [typeof(AckNotifications)] = [],
        [typeof(SilenceAlert)] = [],
        [typeof(AdvanceTime)] = [],
        [typeof(StepTime)] = [ExpandsLeases, HasSettings, RejectedWhilePaused],
        [typeof(RewindTime)] = [ExpandsLeases, HasSettings, RejectedWhilePaused],
        [typeof(ResumeCluster)] = [ExpandsLeases, HasSettings],
        [typeof(OpenSession)] = [RejectedWhilePaused],
        [typeof(ExpireSession)] = [ExpandsLeases],
        [typeof(GrantLeases)] = [],
        [typeof(GrantResumableLeases)] = [],
        [typeof(SaveState)] = [ExpandsLeases, Prefetches],
        [typeof(SaveStep)] = [ExpandsLeases, Prefetches],
        [typeof(DeferRun)] = [ExpandsLeases],
        [typeof(SendSignal)] = [],
        [typeof(GrantCapableLeases)] = [],
        [typeof(RunChildren)] = [ExpandsLeases],
        [typeof(ChildStep)] = [ExpandsLeases, ReadsJobs],
        [typeof(AckRuns)] = [Splits, ExpandsLeases, Prefetches],
        [typeof(ReleaseRuns)] = [Splits, ExpandsLeases, Prefetches],
    };

    [Fact]
    public void Each_command_overrides_exactly_the_listed_members() => Assert.All(
        typeof(Command).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Command)) && !type.IsAbstract),
        static type =>
        {
            Assert.True(Overrides.ContainsKey(type), $"{type.Name} is not listed");
            Assert.Equal(Overrides[type], OptionalMembers.Where(member => IsOverridden(type, member)).ToArray());
            Assert.Equal(IsOverridden(type, Splits), IsOverridden(type, nameof(Command.CountItems)));
        });

    private static bool IsOverridden(Type type, string member) =>
        type.GetMember(member, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Any(static found => found.DeclaringType != typeof(Command));
}

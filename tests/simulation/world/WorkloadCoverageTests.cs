using Google.Protobuf.Reflection;
using Sched.Tests.Simulator.Plan;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Simulation.World;

/// <summary>The black-box workload calls every RPC that changes something, unless a reason is written here.</summary>
public sealed class WorkloadCoverageTests
{
    private const ulong MaxSeeds = 40;

    private static readonly (string Reason, string[] Methods)[] Omissions =
    [
        ("The feeds' workers call it, and the history has their handlers instead.",
            [
                "Work", "PollJobs", "AckLease", "AckLeases", "SaveState", "SaveStep", "RunChildren", "RenewSession",
                "SendOutput",
            ]),
        ("It only carries other calls. The clients of the process feed send their concurrent calls this way.",
            ["Multicall"]),
        ("The SDK sends the workload's SubmitJobs calls with one job this way.", ["SubmitJob"]),
        ("It is a submission with LATEST, which the workload makes through SubmitJobs.", ["SetJobByUniqueKey"]),
        ("It shares its code and its commands with CancelByUniqueKey, which the workload calls.",
            ["CancelByUniqueKeys"]),
        ("The feeds call it as a fault or a procedure, while the workload runs.",
            [
                "InitCluster", "AddMember", "RemoveMember", "TransferLeadership", "AcceptTime", "ResumeCluster",
                "SkipEntry", "FinalizeUpgrade", "RewriteStores", "Backup", "ReadLog",
            ]),
        ("It changes no job or schedule, so no guarantee depends on it.",
            [
                "CreateToken", "CreateLogin", "Logout", "RevokeTokens", "PutDashboardSettings", "SilenceAlert",
                "ClearAlert", "PutNotificationChannel", "DeleteNotificationChannel", "TestNotificationChannel",
                "PutSmtpServer", "ReportCaughtInterruption",
            ]),
        ("A stopped operation promises nothing, and the workload's operations finish in one step.",
            ["StopBulkOperation"]),
        ("A queue's pause has no version, so a late copy could undo a resume. Its pauses end at a time instead.",
            ["ResumeQueue"]),
        ("It has neither a version nor an end. The simulator's operator calls it, and the reference model checks it.",
            ["PauseCluster"]),
        ("The rules assume that a queue's ordering is fixed, and PutQueue sets it.", ["DeclareQueueOrdering"]),
        ("It stops a worker, which the feeds do with signals.", ["DrainWorker"]),
        ("It restores definitions as RevertSchedules does, which the workload calls.", ["UndoScheduleChanges"]),
        ("It creates a separate schedule for past times, whose occurrences the rules do not compute.",
            ["BackfillSchedule"]),
        ("It is rejected while a schedule uses the calendar, and otherwise affects none.", ["DeleteCalendar"]),
        ("The workload's schedules use UTC.", ["InstallTimeZoneData"]),
    ];

    [Fact]
    public void Each_mutating_RPC_is_either_called_or_omitted_for_a_reason()
    {
        string[] mutating = [.. PublicCalls.All.Where(IsMutating).Select(static method => method.Name)];
        string[] omitted = [.. Omissions.SelectMany(static omission => omission.Methods)];
        var called = new HashSet<string>();
        for (var seed = 1UL; seed <= MaxSeeds && !called.IsSupersetOf(mutating.Except(omitted)); seed++)
        {
            called.UnionWith(Simulator.Simulation.Run(Case.BlackBoxOf(seed)).CalledMethods);
        }

        Assert.Equal(mutating.Except(called).Order(), omitted.Order());
    }

    private static bool IsMutating(MethodDescriptor method) =>
        method.GetOptions()?.IdempotencyLevel != MethodOptions.Types.IdempotencyLevel.NoSideEffects;
}

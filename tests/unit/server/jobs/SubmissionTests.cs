using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine.Applier;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Settings;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A request's jobs are validated on the leader's scheduler, which all namespaces share.</summary>
public sealed class SubmissionTests
{
    [Fact]
    public void Validation_yields_after_a_few_invalid_jobs()
    {
        var scheduler = new SerialScheduler(usesThreadPool: false);

        // Validation uses nothing of a node but its scheduler.
        var node = new Replica(new LocalNode(null!, "1", TimeProvider.System, NullLoggerFactory.Instance), null!)
        {
            Scheduler = scheduler,
            Host = null!,
            RecordReader = null!,
        };
        var submission = new Submission(
            node, "default", AnyCaller.Anna, 0, featureLevel: 3, [.. Enumerable.Repeat(new V1.JobSpec(), 1_000)]);

        var validating = scheduler.RunAsync(() => submission.ValidateAsync(Submission.ListFields).AsTask());
        var found = 0;
        while (scheduler.TryRunNextTask())
        {
            var before = found;
            found = submission.Jobs.Count - submission.FindOpen(static _ => true).Count;
            Assert.InRange(found - before, 0, 10);
        }

        Assert.Equal((true, 1_000), (validating.IsCompletedSuccessfully, found));
    }
}

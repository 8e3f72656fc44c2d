using System.Text;
using Sched.Engine;
using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Simulation.Histories;

/// <summary>A client that sends one request at a time. Some requests get no response.</summary>
internal sealed class GeneratedClient(GeneratedCluster cluster)
{
    public void Next()
    {
        if (cluster.OperationsLeft-- <= 0)
        {
            return;
        }

        var known = cluster.Jobs.Count == 0 ? -1 : cluster.Random.Next(cluster.Jobs.Count);
        switch (known < 0 ? 0 : cluster.Random.Next(20))
        {
            case < 9:
                cluster.Jobs.Add(NewJob());
                Submit(cluster.Jobs[^1], "first");
                break;
            case < 11:
                Submit(cluster.Jobs[known], "first");
                break;
            case 11 when cluster.StateOf(NameOf(cluster.Jobs[known])) != RunState.None:
                Submit(cluster.Jobs[known] with { ContentHash = 2 }, "second");
                break;
            case < 14:
                Cancel(cluster.Jobs[known], isForced: cluster.Random.Next(2) == 0);
                break;
            case < 18:
                Get(NameOf(cluster.Jobs[known]));
                break;
            case 18:
                ListJobs($"{GeneratedCluster.Space}/{GeneratedCluster.Queues[cluster.Random.Next(2)]}");
                break;
            default:
                ListQueues();
                break;
        }
    }

    private static string NameOf(in NewJob job) => $"{GeneratedCluster.Space}/{Encoding.UTF8.GetString(job.Id.Span)}";

    private NewJob NewJob()
    {
        var isDelay = cluster.Random.Next(2) == 0;
        var waitMs = cluster.Random.Next(3) == 0 ? 0 : cluster.Random.Next(300);
        return new NewJob
        {
            Id = Encoding.UTF8.GetBytes($"job-{cluster.Jobs.Count}"),
            ContentHash = 1,
            QueueIndex = cluster.Random.Next(2),
            DueIsDelay = isDelay,
            DueMs = isDelay ? waitMs : (cluster.Now / TimeSpan.TicksPerMillisecond) + waitMs,
            Spec = new JobSpec { Priority = (byte)cluster.Random.Next(8) },
        };
    }

    private void Submit(NewJob job, string content)
    {
        var name = NameOf(job);
        var dueAt = job.DueIsDelay ? (long?)null : job.DueMs * TimeSpan.TicksPerMillisecond;
        var call = cluster.Ask(name, dueAt, content);
        cluster.Propose(name, new SubmitJobs(GeneratedCluster.Space, GeneratedCluster.Queues, [job]), entry =>
        {
            var code = entry.Facts.OfType<JobSubmitted>().Single(fact => fact.Job == name).Code;
            var revision = code == ResultCode.JobIdReused ? 0 : entry.Index;
            Answer(() => new SubmitCompleted(cluster.Now, call, name, code, revision));
        });
    }

    private void Cancel(NewJob job, bool isForced)
    {
        var (call, name) = (cluster.Ask(), NameOf(job));
        cluster.Propose(name, new CancelJobs(GeneratedCluster.Space, [new JobRef(job.Id)], isForced), entry =>
        {
            var fact = entry.Facts.OfType<JobCancelled>().Single(fact => fact.Job == name);
            var state = fact.Code == ResultCode.Done ? fact.State : RunState.None;
            Answer(() => new CancelCompleted(cluster.Now, call, name, fact.Code, state));
        });
    }

    private void Get(string name)
    {
        var call = cluster.Ask();
        cluster.Soon(() =>
        {
            var (state, index) = (cluster.StateOf(name), cluster.Last.Index);
            Answer(() => new JobRead(cluster.Now, call, name, state, state == RunState.None ? 0 : index));
        });
    }

    private void ListJobs(string queue)
    {
        var call = cluster.Ask();
        cluster.Soon(() =>
        {
            var index = cluster.Last.Index;
            JobSeen[] jobs = [.. cluster.LiveJobs().Where(job => job.Queue == queue)
                .Select(static job => new JobSeen(job.Job, job.State))];
            Answer(() => new JobsListed(cluster.Now, call, queue, jobs, index));
        });
    }

    private void ListQueues()
    {
        var call = cluster.Ask();
        cluster.Soon(() =>
        {
            var last = cluster.Last;
            Answer(() => new QueuesListed(cluster.Now, call, GeneratedCluster.Space, last.Queues, last.Index));
        });
    }

    private void Answer(Func<Event> answer) => cluster.Soon(() =>
    {
        if (cluster.Random.Next(20) > 0)
        {
            cluster.Saw(answer());
        }

        cluster.Soon(Next);
    });
}

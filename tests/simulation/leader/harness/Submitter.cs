using System.Globalization;
using System.Text;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Submits jobs, and retries with the same IDs until each is acknowledged.</summary>
internal sealed class Submitter(World world, int number)
{
    private const int Blocks = 8;
    private const int MaxJobsPerBlock = 6;

    public async Task RunAsync()
    {
        for (var block = 0; block < Blocks; block++)
        {
            await world.PauseAsync(0, 400);
            var command = NewBlock(block);
            while (!await TrySubmitAsync(command))
            {
                await world.PauseAsync(5, 100);
            }
        }
    }

    private SubmitJobs NewBlock(int block)
    {
        var jobs = new NewJob[world.Random.Next(1, MaxJobsPerBlock + 1)];
        for (var i = 0; i < jobs.Length; i++)
        {
            jobs[i] = NewJob(string.Create(CultureInfo.InvariantCulture, $"{number}-{block}-{i}"));
        }

        return new SubmitJobs("default", World.Queues, jobs);
    }

    // The body contains the earliest time at which the job may run, so that the worker can check it.
    private NewJob NewJob(string id)
    {
        var delayMs = world.Random.Next(3) == 0 ? 0 : world.Random.Next(2_500);
        var dueUnixMs = world.Time.UnixMs + delayMs;
        var isDelay = world.Random.Next(2) == 0;
        return new NewJob
        {
            Id = Encoding.UTF8.GetBytes(id),
            ContentHash = (ulong)delayMs,
            QueueIndex = world.Random.Next(World.Queues.Length),
            DueMs = isDelay ? delayMs : dueUnixMs - world.EpochUnixMs,
            DueIsDelay = isDelay,
            Spec = new JobSpec
            {
                Priority = (byte)world.Random.Next(Limits.PriorityCount),
                OnSuccess = world.Random.Next(4) == 0 ? World.FollowUp : default,
                Body = World.BodyOf(dueUnixMs.ToString(CultureInfo.InvariantCulture)),
            },
        };
    }

    private async Task<bool> TrySubmitAsync(SubmitJobs command)
    {
        try
        {
            var applied = await world.Runtime.ProposeAsync("submitter", command);
            foreach (var result in applied.Result.Items)
            {
                world.Transcript.Add($"submitter {number}: {result.Code} {result.RunSeq}");
                world.History.Acknowledge(result.RunSeq);
            }

            return true;
        }
        catch (Exception error) when (error is NotLeaderException or CommitUnknownException or OverloadedException)
        {
            world.Transcript.Add($"submitter {number}: {error.GetType().Name}");
            return false;
        }
    }
}

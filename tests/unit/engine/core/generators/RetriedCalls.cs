using Sched.Engine;

namespace Sched.Tests.Engine;

/// <summary>Numbers some submissions, and later sends them again, as a client does after a lost response.</summary>
internal sealed class RetriedCalls(Random random)
{
    private readonly List<Command> _sent = [];

    public Command[] Vary(Command[] commands)
    {
        Command[] retries = _sent.Count > 0 && random.Next(10) == 0 ? [_sent[^random.Next(1, _sent.Count + 1)]] : [];
        _sent.RemoveRange(0, Math.Max(0, _sent.Count - 4));
        return [.. commands.Select(Number), .. retries];
    }

    private Command Number(Command command)
    {
        if (command is SubmitBlock block && random.Next(2) == 0)
        {
            _sent.Add(block with { Call = random.Next(1, 50) });
            return _sent[^1];
        }

        if (command is not SubmitJobs { Jobs.Length: < 20 } submit || random.Next(2) == 0
            || Array.Exists(submit.Jobs, static job => job.Child is not null || job.Dependencies is not null))
        {
            return command;
        }

        _sent.Add(submit with { Call = random.Next(1, 50) });
        return _sent[^1];
    }
}

namespace Sched.Sdk.Internal;

/// <summary>
/// Runs the steps and groups of children of one attempt, and fails the job if a resume could not repeat their sequence.
/// </summary>
internal sealed class StepSequence(JobContext job)
{
    private static readonly int MaxNameChars = FieldRanges.RunChildrenRequest.NameLength.Max;

    // Protects the other fields, because a faulty handler may start steps on several threads.
    private readonly Lock _lock = new();
    private readonly HashSet<string> _reached = new(StringComparer.Ordinal);
    private string? _running;
    private (string Name, Exception Error)? _thrown;

    public bool HasReached(string name)
    {
        lock (_lock)
        {
            return _reached.Contains(name);
        }
    }

    /// <summary>Runs a step or a group. If it throws, only the same name can follow.</summary>
    public async Task<T> RunAsync<T>(string name, Func<Task<T>> run)
    {
        await job.ThrowIfEndedOrStoppedAsync();
        Begin(name);
        try
        {
            var value = await run();
            Finish(thrown: null);
            return value;
        }
        catch (Exception error)
        {
            Finish((name, error));
            await (error is OperationCanceledException ? job.ThrowIfEndedOrStoppedAsync() : Task.CompletedTask);
            throw;
        }
    }

    /// <summary>Fails the job if its handler has returned without awaiting a step or group.</summary>
    public async Task ThrowIfRunningAsync()
    {
        if (Volatile.Read(ref _running) is { } name)
        {
            await job.ThrowIfEndedOrStoppedAsync();
            throw job.Fail($"The handler returned while '{name}' was running. Await each step and group of children.");
        }
    }

    private void Begin(string name)
    {
        lock (_lock)
        {
            if (FindMistake(name) is { } mistake)
            {
                throw job.Fail(mistake);
            }

            _running = name;
            _reached.Add(name);
        }
    }

    private void Finish((string Name, Exception Error)? thrown)
    {
        lock (_lock)
        {
            (_running, _thrown) = (null, thrown);
        }
    }

    private string? FindMistake(string name)
    {
        if (name.EnumerateRunes().Count() is var length && (length == 0 || length > MaxNameChars))
        {
            return $"The name '{name}' has {length} characters. Give each step and group 1 to {MaxNameChars}.";
        }

        if (_running is not null)
        {
            return $"'{name}' started while '{_running}' was running. Await each step and group of children before "
                + "the next one, and do not nest them. For parallel work, pass all jobs to one RunChildrenAsync call.";
        }

        if (_thrown is var (other, error))
        {
            return other == name ? null
                : $"'{name}' started after '{other}' had thrown, so a resume would run '{other}' again. Catch the "
                    + $"exception inside the step, and return a value. It was {error.GetType().Name}: {error.Message}";
        }

        return _reached.Contains(name)
            ? $"The name '{name}' is used twice. Give each step and group of children its own name. In a loop, add "
                + "the item's ID to it."
            : null;
    }
}

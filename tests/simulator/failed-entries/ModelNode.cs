using Sched.Raft;

namespace Sched.Tests.Simulator.FailedEntries;

/// <summary>A node's on-disk state, and its in-memory state, which is lost when the process exits.</summary>
internal sealed class ModelNode(int id, int groupSize)
{
    public int Id => id;

    public string Name { get; } = $"n{id}";

    public List<ModelEntry> Log { get; } = [];

    /// <summary>
    /// The last flushed log index. A leader may apply later entries if the followers that have stored them form a
    /// majority.
    /// </summary>
    public int Flushed { get; set; }

    public int Term { get; set; }

    public ModelState Newest { get; set; } = ModelState.Empty;

    /// <summary>
    /// The older of the node's two checkpoints, which is the one sent to lagging nodes. The log starts after it.
    /// </summary>
    public ModelState Shown { get; set; } = ModelState.Empty;

    public FailedEntry? Failed { get; set; }

    public int Build { get; set; }

    /// <summary>True if its disk is lost. The node never returns.</summary>
    public bool IsLost { get; set; }

    public bool IsUp { get; set; }

    public int Life { get; set; }

    /// <summary>True if this process has corrupt memory and so fails to apply valid entries.</summary>
    public bool IsBroken { get; set; }

    public ModelState State { get; set; } = ModelState.Empty;

    /// <summary>Index of the checkpoint with which the process started.</summary>
    public int Loaded { get; private set; }

    /// <summary>Entries that this process has skipped, each with the index of its skip record.</summary>
    public Dictionary<ModelEntry, int> LeftOut { get; } = [];

    public int Commit { get; set; }

    /// <summary>The term in which this node believes it is the leader; 0 for none.</summary>
    public int Leads { get; set; }

    public bool IsServing { get; set; }

    public bool IsTryingAgain { get; set; }

    /// <summary>Leader only: each follower's match index.</summary>
    public int[] Match { get; } = new int[groupSize];

    /// <summary>The last status report received from each other node.</summary>
    public MemberStatus?[] Heard { get; } = new MemberStatus?[groupSize];

    public int LastIndex => Log.Count;

    public ModelEntry At(int index) => Log[index - 1];

    public MemberStatus Status => new(Name, $"b{Build}", State.Index, IsServing, Failed);

    public bool IsStopped => IsUp && Status.IsBlockedOnFailedEntry;

    public void Follow(int term)
    {
        Term = Math.Max(Term, term);
        if (Leads < Term)
        {
            (Leads, IsServing) = (0, false);
        }
    }

    /// <summary>Kills the process. All in-memory state is lost.</summary>
    public void End()
    {
        (IsUp, Leads, IsServing, IsTryingAgain) = (false, 0, false, false);
        Log.RemoveRange(Flushed, LastIndex - Flushed);
    }

    public void Start(int knownCommit, bool isBroken)
    {
        (IsUp, IsBroken) = (true, isBroken);
        Life++;
        Load();
        Commit = Math.Max(State.Index, knownCommit);
        Array.Clear(Heard);
    }

    public void Load()
    {
        State = Newest;
        Loaded = State.Index;
        LeftOut.Clear();
    }
}

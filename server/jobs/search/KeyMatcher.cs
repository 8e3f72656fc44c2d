using System.Text;
using Sched.Engine;

namespace Sched.Server.Jobs;

/// <summary>Rules out the jobs of other fairness keys by their key tags, without reading their records.</summary>
internal sealed class KeyMatcher(string key, HashKey hashKey)
{
    private readonly byte[] _name = Encoding.UTF8.GetBytes(key);
    private readonly Dictionary<uint, int> _tagByQueue = [];
    private uint _lastQueue;
    private int _lastTag;

    /// <summary>Whether a live run may have the key.</summary>
    public bool MayMatch(long seq, JobEngine engine) =>
        engine.Runs.GetKeyTag(seq) is var (queue, tag) && HasTag(queue, tag);

    /// <summary>Whether a finished run may have the key.</summary>
    public bool MayMatch(OutcomeRef outcome) => outcome.KeyTag is not { } tag || HasTag(outcome.QueueNumber, tag);

    private bool HasTag(uint queue, int tag)
    {
        if (tag == KeyTags.None)
        {
            return false;
        }

        // Adjacent runs usually share a queue, and a lookup for each would dominate the scan.
        if (queue != _lastQueue && !_tagByQueue.TryGetValue(queue, out _lastTag))
        {
            _tagByQueue[queue] = _lastTag = KeyTags.FromHash(JobIds.ComputeKeyHash(hashKey, queue, _name));
        }

        _lastQueue = queue;
        return tag == _lastTag;
    }
}

using System.Net;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Raft;

/// <summary>
/// Tests the log, framing and commit rule together, over a network that delays, duplicates and truncates messages, and
/// disks that lose power. A committed entry must exist on every later leader.
/// </summary>
public sealed class ReplicationModelTests
{
    [Theory]
    [InlineData(3, Fault.None)]
    [InlineData(5, Fault.None)]
    public void Committed_entries_are_never_lost(int nodes, Fault fault)
    {
        var committed = 0L;
        for (var seed = 0; seed < 300; seed++)
        {
            var cluster = new ModelCluster(nodes, seed, fault);
            Assert.Null(cluster.Play(steps: 600));
            committed += cluster.CommittedCount;
        }

        Assert.InRange(committed, 3_000, long.MaxValue);
    }

    // Tests the checker itself: with part of the commit rule disabled, it must detect a lost entry.
    [Theory]
    [InlineData(3, Fault.AnswersBeforeFlush)]
    [InlineData(3, Fault.CommitsEarlierTerms)]
    [InlineData(5, Fault.CountsAnswersOnly)]
    public void If_any_part_of_the_rule_is_missing_an_entry_is_lost(int nodes, Fault fault) => Assert.Contains(
        Enumerable.Range(0, 20_000), seed => new ModelCluster(nodes, seed, fault).Play(steps: 600) is not null);

    public enum Fault
    {
        None,
        AnswersBeforeFlush,
        CommitsEarlierTerms,
        CountsAnswersOnly,
    }

    private sealed class ModelCluster
    {
        private readonly Random _random;
        private readonly Fault _fault;
        private readonly Node[] _nodes;
        private readonly List<Message> _network = [];
        private readonly Dictionary<long, (long Term, byte Value)> _committed = [];

        // Higher values make elections and power failures less frequent.
        private readonly int _calm;
        private string? _loss;

        public ModelCluster(int nodes, int seed, Fault fault)
        {
            (_random, _fault) = (new Random(seed), fault);
            _calm = _random.Next(10, 300);
            _nodes = [.. Enumerable.Range(0, nodes).Select(static id => new Node(id).Started())];
        }

        public int CommittedCount => _committed.Count;

        private IPEndPoint[] Members => [.. _nodes.Select(static node => node.Address)];

        /// <summary>Returns a description of the loss; null if nothing was lost.</summary>
        public string? Play(int steps)
        {
            for (var i = 0; i < steps && _loss is null; i++)
            {
                var node = _nodes[_random.Next(_nodes.Length)];
                try
                {
                    Step(node);
                }
                catch (InvalidDataException e)
                {
                    // A leader tried to overwrite a committed entry.
                    return e.Message;
                }
            }

            return _loss;
        }

        private void Step(Node node)
        {
            if (_random.Next(_calm) == 0)
            {
                Elect(node);
                return;
            }

            if (_random.Next(_calm) == 0)
            {
                node.LosePower(_random);
                return;
            }

            var leader = _nodes.Where(static it => it.IsLeader).MaxBy(static it => it.Term);
            switch (_random.Next(10))
            {
                case < 2 when leader is not null:
                    leader.Append(RecordKind.Commands, (byte)_random.Next(256));
                    break;
                case < 3 when leader is not null:
                    leader.Flush();
                    Commit(leader);
                    break;
                case < 6 when leader is not null:
                    Send(leader, _nodes[_random.Next(_nodes.Length)]);
                    break;
                default:
                    Deliver();
                    break;
            }
        }

        private void Elect(Node candidate)
        {
            var term = candidate.Term + 1;
            var voters = _nodes.Where(node => node == candidate || _random.Next(3) > 0)
                .Where(node => node.Term < term && candidate.Log.LastEntry.CompareByTerm(node.Log.LastEntry) >= 0)
                .ToArray();
            if (!voters.Contains(candidate))
            {
                return;
            }

            Array.ForEach(voters, voter => voter.Follow(term));
            if (voters.Length <= _nodes.Length / 2)
            {
                return;
            }

            foreach (var (index, (itsTerm, _)) in _committed)
            {
                if (candidate.Log.GetTermAt(index) != itsTerm)
                {
                    _loss = $"Node {candidate.Id} leads term {term} without entry {index}, which was committed.";
                }
            }

            candidate.Lead(term);
        }

        private void Send(Node leader, Node follower)
        {
            if (follower == leader)
            {
                return;
            }

            var last = leader.Log.LastEntry.Index;
            var previous = Math.Min(leader.NextOf(follower), last + 1) - 1;
            var entries = previous < last ? leader.Log.Read(previous + 1, last, _random.Next(1, 5), 1 << 20) : [];
            var message = new Message(
                leader.Id, follower.Id, leader.Term, previous, leader.Log.GetTermAt(previous)!.Value,
                leader.Log.CommitIndex, entries);
            _network.Add(message);
            if (_random.Next(10) == 0)
            {
                _network.Add(message);
            }
        }

        private void Deliver()
        {
            if (_network.Count == 0)
            {
                return;
            }

            // Messages may be reordered.
            var place = _random.Next(10) == 0 ? _random.Next(_network.Count) : 0;
            var sent = _network[place];
            _network.RemoveAt(place);
            if (Message.Carry(sent, _random) is not { } message)
            {
                return;
            }

            var (leader, follower) = (_nodes[message.From], _nodes[message.To]);
            if (message.Term < follower.Term)
            {
                return;
            }

            var stored = follower.Take(message, _fault);
            if (leader.IsLeader && leader.Term == message.Term)
            {
                leader.Note(follower, stored);
                Commit(leader);
            }
        }

        private void Commit(Node leader)
        {
            var members = _fault == Fault.CountsAnswersOnly ? leader.Answered(Members) : Members;
            var stored = leader.Progress.GetMajorityMatchIndex(members);
            if (!leader.IsLeader || (stored < leader.TermStart && _fault != Fault.CommitsEarlierTerms)
                || !leader.Log.TryCommit(stored))
            {
                return;
            }

            for (var index = leader.Log.LastCompacted.Index + 1; index <= leader.Log.CommitIndex; index++)
            {
                var entry = leader.Log.Read(index);
                var now = (entry.Term, entry.Bytes.Span[0]);
                if (!_committed.TryAdd(index, now) && _committed[index] != now)
                {
                    _loss = $"Entry {index} was committed as {_committed[index]}, and now as {now}.";
                }
            }
        }
    }

    private sealed class Node(int id)
    {
        private readonly CrashableDirectory _directory = new();
        private readonly Dictionary<Node, long> _next = [];
        private readonly HashSet<IPEndPoint> _answered = [];

        public int Id => id;

        public IPEndPoint Address { get; } = new(IPAddress.Loopback, 1 + id);

        public EntryLog Log { get; private set; } = null!;

        public MemberProgress Progress { get; } = new();

        public long Term { get; private set; }

        public bool IsLeader { get; private set; }

        public long TermStart { get; private set; }

        public long NextOf(Node follower) => _next.GetValueOrDefault(follower, Log.LastEntry.Index + 1);

        public IPEndPoint[] Answered(IPEndPoint[] members) => [.. members.Where(_answered.Contains)];

        public void Follow(long term) => (Term, IsLeader) = (term, false);

        public void Lead(long term)
        {
            (Term, IsLeader) = (term, true);
            _next.Clear();
            _answered.Clear();
            Progress.BeginTerm(term);
            TermStart = Append(RecordKind.TermStartNoOp, 0);
        }

        public long Append(RecordKind kind, byte value) => Log.Append(kind, Term, [value]);

        public void Flush()
        {
            Log.Flush();
            _answered.Add(Address);
            Progress.RecordResponse(Address, Term, Log.FlushedIndex, sentAt: 0);
        }

        public void Note(Node follower, long? stored)
        {
            if (stored is null)
            {
                _next[follower] = Math.Max(NextOf(follower) - 1, 1);
                return;
            }

            _next[follower] = stored.Value + 1;
            _answered.Add(follower.Address);
            Progress.RecordResponse(follower.Address, Term, stored.Value, sentAt: 0);
        }

        /// <summary>
        /// Handles a message. Returns the index up to which the log now equals the leader's; null if it does not match.
        /// </summary>
        public long? Take(Message message, Fault fault)
        {
            Follow(message.Term);
            if (Log.GetTermAt(message.PreviousIndex) != message.PreviousTerm)
            {
                return null;
            }

            var last = message.PreviousIndex + message.Entries.Length;
            Log.StoreReplicatedEntries(message.Entries);
            if (fault != Fault.AnswersBeforeFlush)
            {
                Log.Flush();
            }

            Log.TryCommit(Math.Min(message.Commit, last));
            return last;
        }

        public void LosePower(Random random)
        {
            _directory.LosePower(random);
            Start();
        }

        public Node Started()
        {
            Start();
            return this;
        }

        private void Start()
        {
            Log = new EntryLog(_directory, fileBytes: 2048);
            Log.SyncRecoveredEntries();
            IsLeader = false;
        }
    }

    private sealed record Message(
        int From, int To, long Term, long PreviousIndex, long PreviousTerm, long Commit, LogEntry[] Entries)
    {
        /// <summary>
        /// Sends a message as a frame, in pieces. Returns null if the connection ended before the message was complete.
        /// </summary>
        public static Message? Carry(Message message, Random random)
        {
            var writer = new FrameWriter();
            writer.Write(message.ToBytes());
            var frame = writer.CompleteFrame();
            var length = random.Next(10) == 0 ? random.Next(frame.Length) : frame.Length;
            var reader = new FrameReader { MaxMessageBytes = 1 << 20 };
            for (var at = 0; at < length;)
            {
                var count = Math.Min(Math.Min(random.Next(1, 200), length - at), reader.UnfilledBuffer.Length);
                frame.Slice(at, count).CopyTo(reader.UnfilledBuffer);
                at += count;
                if (reader.TryReadMessage(count, out var bytes))
                {
                    return Read(bytes.ToArray());
                }
            }

            return null;
        }

        private byte[] ToBytes()
        {
            using var stream = new MemoryStream();
            using var writer = new BinaryWriter(stream);
            writer.Write(From);
            writer.Write(To);
            Array.ForEach([Term, PreviousIndex, PreviousTerm, Commit, Entries.Length], writer.Write);
            foreach (var entry in Entries)
            {
                writer.Write((byte)entry.Kind);
                writer.Write(entry.Term);
                writer.Write(entry.Bytes.Span[0]);
            }

            return stream.ToArray();
        }

        private static Message Read(byte[] bytes)
        {
            using var reader = new BinaryReader(new MemoryStream(bytes));
            var (from, to) = (reader.ReadInt32(), reader.ReadInt32());
            var (term, previous, previousTerm) = (reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64());
            var (commit, count) = (reader.ReadInt64(), reader.ReadInt64());
            var entries = new LogEntry[count];
            for (var i = 0; i < count; i++)
            {
                var kind = (RecordKind)reader.ReadByte();
                entries[i] = new LogEntry(kind, previous + 1 + i, reader.ReadInt64(), new[] { reader.ReadByte() });
            }

            return new Message(from, to, term, previous, previousTerm, commit, entries);
        }
    }
}

file static class Positions
{
    /// <summary>Compares which log is more up to date (Raft, section 5.4.1).</summary>
    public static int CompareByTerm(this (long Index, long Term) one, (long Index, long Term) other) =>
        (one.Term, one.Index).CompareTo((other.Term, other.Index));
}

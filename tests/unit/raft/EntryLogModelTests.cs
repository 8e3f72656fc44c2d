using Sched.Raft;
using Xunit;

namespace Sched.Tests.Raft;

/// <summary>
/// Checks the log against an in-memory list under random appends, conflicts, checkpoints and power failures. After each
/// restart, the log must contain all flushed entries, and no entries that were never written.
/// </summary>
public sealed class EntryLogModelTests
{
    private const int FileBytes = 4096;
    private const int SameBytes = 400;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void After_each_power_failure_the_log_equals_the_list(int part)
    {
        for (var seed = part * 1_000_000; seed < (part * 1_000_000) + 500; seed++)
        {
            new Run(seed).Play(steps: 120);
        }
    }

    [Fact]
    public void One_corrupt_bit_is_detected_or_harmless()
    {
        var found = 0;
        for (var seed = 0; seed < 2_000; seed++)
        {
            found += new Run(seed).FindsCorruption() ? 1 : 0;
        }

        // Only some of the flipped bits are detected, because most of each log file is unused space.
        Assert.InRange(found, 200, 2_000);
    }

    private sealed class Run(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly CrashableDirectory _directory = new();

        // All states of the log since the last flush, oldest first. After a power failure it may be in any of them.
        private readonly List<State> _states = [new State(0, [])];
        private EntryLog _log = null!;

        // The end position of the log files, as recorded in the vote file.
        private long _filesEnd;
        private long _checkpoint;
        private long _term = 1;

        private State Now => _states[^1];

        public void Play(int steps)
        {
            Open();
            for (var i = 0; i < steps; i++)
            {
                try
                {
                    Step();
                }
                catch (PowerFailedException)
                {
                    StartAgain();
                }
            }

            _directory.StepsLeft = null;
            Flush();
            StartAgain();
            Assert.Single(_states);
        }

        public bool FindsCorruption()
        {
            _log = new EntryLog(_directory, FileBytes);
            for (var i = 0; i < 20; i++)
            {
                Append();
            }

            Flush();
            Assert.True(_log.TryWriteFlushMarker());
            _directory.Flip(_random);
            try
            {
                using var log = new EntryLog(_directory, FileBytes);
                Assert.True(Now.Matches(log, 0), $"Seed {seed}: damage was not found.");
                return false;
            }
            catch (InvalidDataException)
            {
                return true;
            }
        }

        private void Step()
        {
            switch (_random.Next(20))
            {
                case < 9:
                    Append();
                    break;
                case < 12:
                    Replace();
                    break;
                case < 16:
                    Flush();
                    break;
                case 16:
                    _log.TryWriteFlushMarker();
                    break;
                case 17:
                    TakeCheckpoint();
                    break;
                case 18:
                    Install();
                    break;
                default:
                    _directory.StepsLeft ??= _random.Next(12);
                    break;
            }

            Assert.True(Now.Matches(_log, _checkpoint), $"Seed {seed}: the log differs from the list.");
        }

        private void Append()
        {
            var bytes = MakeBytes();
            _log.Append(RecordKind.Commands, _term, bytes);
            _states.Add(Now with { Entries = [.. Now.Entries, (_term, bytes)] });
        }

        // Simulates a new leader, whose entry overwrites up to three uncommitted entries.
        private void Replace()
        {
            var known = (int)Math.Min(_random.Next(4), Now.Last - Math.Max(_log.CommitIndex, Now.Base));
            _term++;
            var bytes = MakeBytes();
            var conflict = Now.Last - known + 1;
            _log.StoreReplicatedEntries([new LogEntry(RecordKind.Commands, conflict, _term, bytes)]);
            _states.Add(Now with { Entries = [.. Now.Entries[..^known], (_term, bytes)] });
        }

        private void Flush()
        {
            _log.Flush();
            Assert.Equal(Now.Last, _log.FlushedIndex);
            _states.RemoveRange(0, _states.Count - 1);
        }

        private void TakeCheckpoint()
        {
            Flush();
            var index = _random.NextInt64(_checkpoint, Now.Last + 1);
            _log.TryCommit(index);
            _checkpoint = Math.Max(index, Now.Base);
            _log.CompactThrough(_checkpoint, Now.TermAt(_checkpoint));
        }

        private void Install()
        {
            Flush();
            var index = Now.Last + 1 + _random.Next(5);
            _term++;
            _log.ResetToCheckpoint(index, _term);
            _states.Add(new State(index, []) { BaseTerm = _term });
            Flush();
            _checkpoint = index;
        }

        private void StartAgain()
        {
            if (_random.Next(3) > 0)
            {
                _directory.LosePower(_random);
            }

            // Without a power failure only the process dies, and the OS still has everything it wrote.
            _directory.StepsLeft = null;
            Open();
            Assert.True(_log.AllocatedEndPosition >= _filesEnd, $"Seed {seed}: the newest file seems to be missing.");
            var found = _states.FindLast(state => state.Matches(_log, _checkpoint));
            Assert.True(found is not null, $"Seed {seed}: after a power failure the log is as it never was.");
            _log.SyncRecoveredEntries();
            _states.Clear();
            _states.Add(found);
            if (_checkpoint > 0 && _checkpoint <= found.Last)
            {
                _log.CompactThrough(_checkpoint, found.TermAt(_checkpoint));
            }
        }

        private void Open()
        {
            _log = new EntryLog(_directory, FileBytes);
            _log.FileCreated += end =>
            {
                _directory.Step();
                _filesEnd = end;
            };
        }

        private byte[] MakeBytes()
        {
            // Give many entries the same length, so that a new record can end exactly where the remains of a torn write
            // begin.
            var bytes = new byte[_random.Next(10) switch
            {
                0 => _random.Next(3 * FileBytes),
                < 4 => _random.Next(200),
                _ => SameBytes,
            }];
            _random.NextBytes(bytes);
            return bytes;
        }
    }

    /// <summary>The expected contents of the log.</summary>
    private sealed record State(long Base, (long Term, byte[] Bytes)[] Entries)
    {
        public long BaseTerm { get; init; }

        public long Last => Base + Entries.Length;

        public long TermAt(long index) => index <= Base ? BaseTerm : Entries[index - Base - 1].Term;

        /// <summary>True if the log contains these entries, at least those after the checkpoint.</summary>
        public bool Matches(EntryLog log, long checkpoint)
        {
            var first = Math.Max(Math.Max(Base, checkpoint), log.LastCompacted.Index) + 1;
            if (log.LastEntry.Index != Last || log.LastCompacted.Index > Math.Max(Base, checkpoint))
            {
                return false;
            }

            for (var index = first; index <= Last; index++)
            {
                var (term, bytes) = Entries[index - Base - 1];
                var entry = log.Read(index);
                if (entry.Term != term || !entry.Bytes.Span.SequenceEqual(bytes))
                {
                    return false;
                }
            }

            return true;
        }
    }
}

using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;

namespace Predastore.Actors.Raft.Repair;

/// <summary>Rebuilds a lost state from the <see cref="IMetadataCopies"/>, if the journal has every later entry.</summary>
internal static class StateRebuild
{
    private const int BufferBytes = 256 << 10;

    /// <summary>Receives the first usable state of the copy as a snapshot; null if there is none.</summary>
    /// <param name="copy">The copy.</param>
    /// <param name="machine">Receives the snapshot.</param>
    /// <param name="log">The journal.</param>
    /// <param name="failures">Gets the reason for each state that could not be used.</param>
    /// <param name="progress">Is told of each step.</param>
    /// <exception cref="JournalDamagedException">The copy has entries that the journal of a sole voter has lost.</exception>
    public static SnapshotMeta? TryReceive(
        IMetadataCopies copy, IStateMachine machine, RaftLog log, List<string> failures, RebuildProgress progress)
    {
        progress.Advance();
        return Try(() => copy.Rebuild(new(log.BaseIndex, log.BaseTerm), new(log.LastIndex, log.LastTerm), progress.Advance)
            .Select(source => Try(() => Receive(source, machine, log, progress)))
            .FirstOrDefault(received => received is not null));

        SnapshotMeta? Try(Func<SnapshotMeta?> step)
        {
            try
            {
                return step();
            }
            catch (Exception error) when (error is (IOException and not JournalDamagedException) or InvalidDataException)
            {
                failures.Add($"the copy on the data disks cannot be used: {error.Message}");
                return null;
            }
        }
    }

    private static SnapshotMeta Receive(ISnapshotSource source, IStateMachine machine, RaftLog log, RebuildProgress progress)
    {
        using (source)
        {
            (ulong index, ulong term) = source.Position;
            if (index > log.LastIndex && log.Membership.All.Count() == 1)
                throw new JournalDamagedException($"its last entry is {log.LastIndex}, but the data disks have entry {index}");
            if (log.TermOf(index) != term)
                throw new InvalidDataException($"the journal does not continue it after entry {index} of term {term}");
            using ISnapshotSink sink = machine.ReceiveSnapshot(source.Position);
            byte[] buffer = new byte[BufferBytes];
            while (source.Read(buffer) is > 0 and int count)
            {
                sink.Write(buffer.AsSpan(0, count));
                progress.Advance();
            }

            Configuration members = log.MembershipAt(index).ToWire();
            return new SnapshotMeta { Index = index, Term = term, Configuration = members, Folder = sink.Complete() };
        }
    }
}

/// <summary>The only voter has lost its state, and cannot rebuild it without loss.</summary>
public sealed class StateLostException(string message) : IOException(message);

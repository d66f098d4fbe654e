using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>A backup of the metadata of a running store, which the production <see cref="ReplicaSeed"/> restores.</summary>
internal sealed class MetadataBackup
{
    private readonly RecoverySimulation _store;
    private readonly AcknowledgedWrite[] _known;
    private readonly List<byte> _rows = [];

    public MetadataBackup(RecoverySimulation store)
    {
        using ISnapshotSource source = store.Newest()!.Machine.TakeSnapshot();
        (_store, _known, Position) = (store, [.. store.Ledger.Known], source.Position);
        byte[] buffer = new byte[4096];
        for (int read; (read = source.Read(buffer)) > 0;)
            _rows.AddRange(buffer.AsSpan(0, read));
    }

    public LogPosition Position { get; }

    public ISnapshotSource Open() => new Source(Position, [.. _rows]);

    /// <summary>Replaces the metadata of the stopped store. Every replica gets the result, as if it had rejoined.</summary>
    public void Restore()
    {
        (MemoryDisk disk, MemoryKvFactory databases, string path) = (new(), new(), SimHost.ReplicaPath);

        // The seed waits for the thread of its journal, so that thread changes nothing in the order of the run.
        using (ExecutionContext.SuppressFlow())
        using (ISnapshotSource source = Open())
            ReplicaSeed.Make(disk, databases, path, 1, source, _store.TrueTimeMs);
        using IOrderedKv journal = databases.Open(ReplicaFolder.JournalOf(path), new OrderedKvOptions(WriteAheadLog: true));
        using IKvView view = journal.View();
        JournalEvent first = JournalEvent.Parser.ParseFrom(new JournalReader(view).Events(RaftActor.JournalId).Single().Payload);

        // The restore has barred the replicas that the backup knows.
        ulong incarnation = 1 + ReplicaSeed.RestoresBefore(first.Installed.Index);
        first.Installed.Configuration
            = new Membership(_store.Founding.Voters.Select(voter => new ReplicaId(voter.Node, incarnation)), []).ToWire();
        var state = new DirectoryImage(disk, databases, ReplicaFolder.StateOf(path));
        foreach (SimHost host in _store.Hosts.Where(host => host.HasReplica))
        {
            DirectoryImage.Remove(host.ReplicaDisk, host.Databases, path);
            state.WriteTo(host.ReplicaDisk, host.Databases);
            host.RestoredJournal = first;
        }

        _store.ObserveMetadata(_known);
    }

    private sealed class Source(LogPosition position, byte[] rows) : MemoryStream(rows), ISnapshotSource
    {
        LogPosition ISnapshotSource.Position => position;
    }
}

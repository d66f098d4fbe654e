using Google.Protobuf;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Serialization;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Recovery;

/// <summary>
/// Makes the folder of a metadata replica that begins a group of its own with the rows of a snapshot: from a backup, or from what is left of a
/// group that lost its majority. The identity is written last, so a folder that was not finished is no replica.
/// </summary>
public static class ReplicaSeed
{
    /// <summary>A new file system has this folder, and counts as empty.</summary>
    public const string MountPointEntry = "lost+found";

    /// <summary>
    /// The history after the snapshot is lost, and what it gave out is still in use: positions are the ids of buckets and versions. The new history
    /// begins so far behind it that none is given out again.
    /// </summary>
    private const ulong IndexLeap = 1UL << 40;

    /// <summary>How many restores lie before a log index.</summary>
    public static ulong RestoresBefore(ulong index) => index / IndexLeap;

    /// <summary>Raft's order of log positions. A group that a restore has replaced may have reached higher terms.</summary>
    public static (ulong Restores, ulong Term, ulong Index) Order(LogPosition position)
        => (RestoresBefore(position.Index), position.Term, position.Index);

    /// <summary>Makes the folder.</summary>
    /// <param name="disk">Its files.</param>
    /// <param name="databases">Its databases.</param>
    /// <param name="path">Missing or empty.</param>
    /// <param name="node">The node that will have the replica: the only voter of the group.</param>
    /// <param name="source">The rows.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="untilMs">Up to when the rows know all changes; 0 if that is not known.</param>
    /// <param name="hasHistoryData">True if the disks are known to have the data of the rewind history.</param>
    /// <exception cref="IOException">The folder has something in it, or the disk fails.</exception>
    /// <exception cref="InvalidDataException">The snapshot is damaged or is of a newer program.</exception>
    public static ReplicaIdentity Make(
        IDisk disk, IOrderedKvFactory databases, string path, uint node, ISnapshotSource source, long nowMs, long untilMs = 0,
        bool hasHistoryData = false)
    {
        if (disk.Exists(path) && disk.List(path).Any(name => name != MountPointEntry))
            throw new IOException($"{path} is not empty: move its contents elsewhere first");
        ReplicaFolder folder = ReplicaFolder.Open(disk, databases, path, node);
        string root = ReplicaFolder.StateOf(path), name = Receive(disk, databases, root, source);
        (Guid cluster, LogPosition begin) =
            BeginAnew(databases, Path.Combine(root, name), source.Position, nowMs, untilMs, hasHistoryData);
        var members = new Membership([folder.Self], []);
        disk.CreateDurableDirectory(folder.JournalPath);
        using (var journal = new JournalStore(databases, folder.JournalPath, disk))
        {
            var first = new JournalEvent
            {
                Term = begin.Term, VotedFor = ReplicaId.None.ToWire(),
                Installed = new SnapshotMeta { Index = begin.Index, Term = begin.Term, Configuration = members.ToWire(), Folder = name },
            };
            journal.WriteAsync(RaftActor.JournalId, [new JournalRecord(1, ProtobufSerializer.WireIdentifier, RaftProtocol.EventManifest, first.ToByteArray())])
                .GetAwaiter().GetResult();
        }

        return folder.Join(cluster, members);
    }

    private static string Receive(IDisk disk, IOrderedKvFactory databases, string root, ISnapshotSource source)
    {
        disk.CreateDurableDirectory(root);
        using var machine = new MetadataMachine(root, disk, databases);
        using ISnapshotSink sink = machine.ReceiveSnapshot(source.Position);
        byte[] buffer = new byte[SnapshotFormat.ChunkBytes];
        for (int count; (count = source.Read(buffer)) > 0;)
            sink.Write(buffer.AsSpan(0, count));
        return sink.Complete();
    }

    private static (Guid Cluster, LogPosition Begin) BeginAnew(
        IOrderedKvFactory databases, string state, LogPosition from, long nowMs, long untilMs, bool hasHistoryData)
    {
        using IOrderedKv database = databases.Open(state, new OrderedKvOptions(WriteAheadLog: false));
        var begin = new LogPosition(from.Index + IndexLeap, from.Term + 1);
        Guid id;
        using (IKvView view = database.View())
        {
            var rows = new MetadataWriter(view);
            ClusterRow cluster = rows.Cluster() ?? throw new InvalidDataException(
                "the snapshot was taken before the cluster was created");
            id = new Guid(cluster.ClusterId.Span, bigEndian: true);

            StampClock.Renew(rows.Counters());

            // The replicas of the lost group must never speak in this one.
            foreach (ReplicaRow replica in rows.Replicas())
            {
                replica.Boots = ulong.MaxValue;
                rows.Put(KeySchema.Replica(replica.Node, replica.Incarnation), replica);
            }

            foreach (StorageRow storage in rows.Storages())
            {
                (storage.Boots, storage.Nonce) = (0, ByteString.Empty);

                // The disk may have been replaced since, and the shards with it: the one that comes with this id is it.
                if (cluster.FeatureLevel >= Feature.RestoredDisks && storage.State != StorageState.StorageRemoved)
                    storage.DiskUuid = ByteString.Empty;
                rows.PutStorage(storage);
            }

            HistoryFork.RetireSessions(rows, nowMs);
            RestoreJobs.AfterRecovery(rows, begin.Index, nowMs);
            if (hasHistoryData)
                rows.Counters().Rewind?.RecoveredIndex = 0;
            HistoryFork.Begin(rows, HoldRows.Restored, nowMs, untilMs);
            foreach (ReplicationStreamRow stream in rows.Streams())
            {
                HistoryFork.Pause(rows, stream);
                rows.PutStream(stream);
            }

            database.Write(rows.Seal(begin.Index, begin.Term).Sorted(), sync: false);
        }

        database.Flush();
        return (id, begin);
    }
}

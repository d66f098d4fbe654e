using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Shards.Crypto;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using Ring = Predastore.Shards.Placement.Ring;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>The cluster row, the ring, the starts of the replicas, and the recorded clock.</summary>
internal readonly struct ClusterCommands(ApplyContext context)
{
    public const int ShardsMax = 32;

    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Init(InitCluster init)
    {
        if (_rows.Cluster() is { } cluster) return Compare(cluster, init);
        if (init.ClusterId.Length != 16) return Refuse(ResultCode.ResultInvalidArgument, "a cluster id has 16 bytes");
        if (CheckRing(init.Ring) is { } wrong) return wrong;
        RingRow ring = Normal(init.Ring, 1);
        cluster = new ClusterRow
        {
            ClusterId = init.ClusterId,
            Region = init.Region,
            FeatureLevel = context.Command.FeatureLevel,
            Epoch = 1,
            FileDigest = init.FileDigest,
            KeyFingerprint = init.KeyFingerprint,
        };
        _rows.PutCluster(cluster);
        _rows.PutRing(ring);
        return new CommandResult { Cluster = cluster, Ring = ring };
    }

    public CommandResult Set(SetRing set)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (set.ExpectedEpoch != cluster.Epoch)
            return Refuse(ResultCode.ResultConflict, $"the ring is at epoch {cluster.Epoch}, not {set.ExpectedEpoch}");
        if (CheckRing(set.Ring) is { } wrong) return wrong;
        RingRow ring = Normal(set.Ring, cluster.Epoch + 1);
        RingRow before = _rows.Ring(cluster.Epoch)!;
        new DiskCommands(context).Follow(before, ring);
        RecountIfRegrouped(before, ring);
        var former = new CodeRow { DataShards = before.DataShards, ParityShards = before.ParityShards };
        bool recoded = (before.DataShards, before.ParityShards) != (ring.DataShards, ring.ParityShards);
        if (recoded && cluster.FeatureLevel >= Feature.NewCodes && !cluster.FormerCodes.Contains(former))
            cluster.FormerCodes.Add(former);
        cluster.Epoch = ring.Epoch;
        _rows.PutCluster(cluster);
        _rows.PutRing(ring);
        return new CommandResult { Cluster = cluster, Ring = ring };
    }

    public CommandResult Register(RegisterReplica register)
    {
        ReplicaRow? row = _rows.Replica(register.Node, register.Incarnation);
        ulong process = ReplicaStart.ProcessOf(register.Nonce.Span);
        var mark = new LogMark(row?.Held ?? 0, row?.HeldBy ?? 0);
        if (mark.Exposes(process, register.Opened))
        {
            return Refuse(ResultCode.ResultRefused,
                $"the replica of node {register.Node} started with a log that ends at entry {register.Opened}, and it has held "
                + $"entry {mark.Index}: its directory is a copy or a restored backup");
        }

        mark = mark.Furthest(new LogMark(register.Held, process));
        if (row is not null)
        {
            bool retry = row.Boots == register.Boots && row.Nonce == register.Nonce && !register.Nonce.IsEmpty;
            if (retry) return Ok();
            if (register.Boots <= row.Boots)
            {
                return Refuse(ResultCode.ResultRefused,
                    $"the replica of node {register.Node} has boot count {register.Boots}, and {row.Boots} is recorded: "
                    + "its folder is a copy or a restored backup");
            }
        }

        _rows.Put(KeySchema.Replica(register.Node, register.Incarnation), new ReplicaRow
        {
            Node = register.Node,
            Incarnation = register.Incarnation,
            Boots = register.Boots,
            Nonce = register.Nonce,
            Held = mark.Index,
            HeldBy = mark.Process,
        });
        return Ok();
    }

    public CommandResult Record(RecordClock record)
    {
        Counters counters = _rows.Counters();
        long nowMs = context.TimeMs;
        counters.Clock = record.Accept || counters.Clock is null ? ClockRecord.At(nowMs) : counters.Clock.After(nowMs);
        if (record.ResetStamps)
            StampClock.Reset(counters);
        return Ok();
    }

    private CommandResult Compare(ClusterRow cluster, InitCluster init)
    {
        if (init.ClusterId != cluster.ClusterId)
        {
            return Refuse(ResultCode.ResultRefused,
                $"this node's data belongs to cluster {Hex(init.ClusterId)}, not to {Hex(cluster.ClusterId)}");
        }

        if (init.KeyFingerprint != cluster.KeyFingerprint)
        {
            MasterKeyRow? current = cluster.MasterKeys.FirstOrDefault(key => key.Fingerprint == cluster.KeyFingerprint);
            return Refuse(ResultCode.ResultRefused, current is null
                ? "the master key of this node is not the cluster's: give it the same key file"
                : $"this node does not have the cluster's master key {MasterKey.NameOf(current.Id)}: "
                    + "give it the key file that the other nodes have");
        }

        // The file is bootstrap input only: a difference is reported, and what stands in Raft holds.
        string message = init.FileDigest == cluster.FileDigest
            ? ""
            : "the cluster file differs from the one the cluster was made with; the difference is ignored";
        return new CommandResult { Cluster = cluster, Ring = _rows.Ring(cluster.Epoch), Message = message };
    }

    // A disk that is on another host now changes the shape of every row that names it.
    private void RecountIfRegrouped(RingRow before, RingRow ring)
    {
        Dictionary<uint, RingMember> was = before.Members.ToDictionary(member => member.StorageId);
        bool regrouped = ring.Members.Any(
            member => was.TryGetValue(member.StorageId, out RingMember? old)
                && (old.Zone, old.Host) != (member.Zone, member.Host));
        if (regrouped && !_rows.Counters().ShapesCounted.IsEmpty)
            _rows.Counters().ShapesCounted = ByteString.CopyFrom(KeySchema.DataTable);
    }

    private CommandResult? CheckRing(RingRow? ring)
    {
        if (ring is null || ring.DataShards == 0 || ring.DataShards + ring.ParityShards > ShardsMax)
            return Refuse(ResultCode.ResultInvalidArgument, $"a ring has at least one data shard and at most {ShardsMax} shards");
        if (ring.Members.Select(m => m.StorageId).Distinct().Count() != ring.Members.Count)
            return Refuse(ResultCode.ResultInvalidArgument, "a storage id is in the ring twice");
        if (ring.Members.Count < ring.DataShards + ring.ParityShards)
            return Refuse(ResultCode.ResultInvalidArgument, "the ring has fewer storage ids than an object has shards");
        if (ring.Members.Sum(m => (long)m.Weight) > Ring.WeightSumMax)
            return Refuse(ResultCode.ResultInvalidArgument, $"the weights of a ring sum to at most {Ring.WeightSumMax}");
        foreach (RingMember member in ring.Members)
        {
            if (_rows.Storage(member.StorageId)?.State == StorageState.StorageRemoved)
                return Refuse(ResultCode.ResultInvalidArgument, $"storage id {member.StorageId} was removed");
        }

        return null;
    }

    private static RingRow Normal(RingRow ring, ulong epoch)
    {
        RingRow normal = new() { Epoch = epoch, DataShards = ring.DataShards, ParityShards = ring.ParityShards };
        normal.Members.AddRange(ring.Members.OrderBy(m => m.StorageId));
        return normal;
    }

    private static string Hex(ByteString bytes) => Convert.ToHexStringLower(bytes.Span);
}

using System.Buffers.Binary;
using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Keys of the metadata database. One ordered map holds every table; the first byte names the table. All numbers are big-endian,
/// so that byte order is number order. Values are protobuf rows of metadata.proto unless the table says otherwise.
/// </summary>
/// <remarks>
/// <code>
/// 00 01                                             schema version   -> 4 B
/// 00 02                                             applied          -> index 8, term 8
/// 00 03                                             counters         -> Counters
/// 00 04                                             cluster          -> ClusterRow
/// 00 05                                             identities       -> log index of their last change 8, audit rows ever written 8
/// 00 06 name                                        cursor of a job  -> text, UTF-8
/// 00 07                                             site             -> SiteRow (A0 to A5: see KeySchema.Sites.cs)
/// 00 08                                             hosts, settings  -> DefinitionRow
/// 00 09                                             replica hashes   -> ReplicaComparisonRow
/// 10 name                                           bucket           -> BucketRow
/// 11 bucket 8                                       bucket by id     -> name, UTF-8
/// 12 bucket 8                                       bucket usage     -> UsageRow
/// 13 account                                        account usage    -> UsageRow
/// 14 01 owner, 00, name                             bucket by owner  -> the key of the row, as up to 14 0D (see IndexEntries)
/// 14 02 target bucket, 00, name                     bucket by target
/// 14 03 owner, 00, target of events, 00, name       bucket by events
/// 14 04 00 link 8                                   busy link (see ReplicationStreamRow.IsQuiet)
/// 14 05 target bucket, 00, link 8                   link of a rule, by target
/// 14 06 bucket name, 00, link 8                     link by bucket
/// 14 07 remote, 00, link 8                          link by remote
/// 14 08 remote, 00, started_ms 8, link 8            link of a site, by the start of its last comparison
/// 14 09 remote, 00, ended_ms 8, link 8              the same, by the end
/// 14 0A key id, 00, bucket 8, key id, source bucket inlet by key
/// 14 0B remote, 00, bucket 8                        running move
/// 14 0C 00 seconds 8, bucket 8                      rewind state by window
/// 14 0D 00 until_ms 8, bucket 8                     rewind state that the status must look at
/// 14 20 00                                          users            -> Sums, as all that follow
/// 14 21 00                                          running moves
/// 14 22 remote, 00                                  links of a site
/// 14 23 key id, 00                                  inlets
/// 14 24 00                                          rewind states
/// 20 bucket 8, key*, position 12 inverted           version          -> VersionRow (newest of a key first)
/// 20 bucket 8, key*, 12 times FF                    sole version     -> VersionRow (see VersionRows)
/// 21 bucket 8, key*                                 null version     -> position 12
/// 22 upload id 16                                   upload           -> UploadRow
/// 23 bucket 8, key*, upload id 16                   open upload      -> created_ms 8
/// 24 upload id 16, part number 4                    part             -> PartRow
/// 25 upload id 16, offset 8, part number 4          part by offset   -> empty (completed uploads only)
/// 26 bucket 8, key*, foreign id                     foreign id       -> position 12
/// 27 bucket 8, key*, version id                     tombstone        -> ListedVersion (while the bucket is moved in)
/// 28 00                                             rename tokens    -> how many were ever stored 8
/// 28 01 number modulo TokensMax, 4                  token by age     -> token id
/// 28 02 token id                                    rename token     -> RenameTokenRow
/// 29 bucket 8, key*                                 sampled versions -> count 8 (see StoreLimits)
/// 30 data id 32                                     data             -> DataRow
/// 31 object hash 32                                 alias            -> data id 32 (only where the hash is not the data id)
/// 32 partition 1, index 8, id                       garbage          -> GarbageRow
/// 33 object hash 32                                 garbage by hash  -> the garbage key
/// 34 data id 32                                     heal             -> HealRow
/// 35 shape                                          shape            -> ShapeRow
/// 40 session 4                                      session          -> SessionRow
/// 41 session 4, counter 4                           result           -> CommandResult
/// 42 slot 2                                         latest changes   -> FenceRow
/// 50 epoch 8                                        ring             -> RingRow
/// 51 storage id 4                                   storage          -> StorageRow
/// 52 storage id 4                                   storage use      -> data rows that name it, 8 B
/// 53 node 4, incarnation 8                          replica          -> ReplicaRow
/// 54 storage id / 32, 4                             storage use      -> 8 B for each of 32 ids, which replace their rows in 52
/// 60 kind 1, id                                     identity         -> IdentityRow
/// 61 account, 00, kind 1, folded name               identity by name -> id, UTF-8
/// 62 account                                        account changed  -> log index 8
/// 63 number modulo AuditRowsMax, 4                  audit, level 2   -> AuditRow
/// 63 kind 1                                         audit            -> rows of the kind that were ever written 8
/// 63 kind 1, n modulo AuditRowsOfKindMax, 4         audit            -> AuditRow
/// 70 name                                           target of events -> TargetRow
/// 71 target                                         outbox           -> OutboxRow
/// 72 target, 00, number 8                           event            -> EventRow
/// 78 name                                           target of alerts -> AlertTargetRow
/// 80 name                                           remote           -> RemoteRow
/// 81 bucket 8                                       move             -> MigrationRow
/// 82 bucket 8, end of a range of keys               settled range    -> its beginning
/// 83 bucket 8, key*, stamp 8 inverted               owed bytes       -> PendingFetch
/// 84 bucket 8, key*, stamp 8 inverted               owed headers     -> PendingFetch
/// 85 bucket 8, key*, kind 1, version id             note of a move   -> MigrationNote
/// 86 bucket 8, key*, stage 1                        verified key     -> Verification, with only its pass
/// 87 bucket 8, key*, stamp 8 inverted               proof of a copy  -> CopyProof, 1 B
/// 90 link 8                                         link             -> ReplicationStreamRow
/// 91 link 8, key*, slot 12                          due              -> BacklogEntry
/// 92 link 8, since_ms 8, first change 8             due, waiting     -> the due key
/// 93 link 8, since_ms 8, first change 8             due, failing     -> the due key
/// 94 link 8, key*, slot 12                          foreign copy     -> S3Replica
/// 95 link 8, number 8                               finding          -> Finding
/// 96 id                                             link key         -> ReplicationKeyRow
/// 97 bucket 8, key id, source bucket                inlet            -> InboundStreamRow
/// 98 inlet 8, key*, slot 12                         grave            -> log index of the sender 8
/// 99 inlet 8, log index of the sender 8, key*, slot grave by index   -> the key of the grave
/// 9A id of a link key, 00, at a target: origin 8    history token    -> HistoryRow
/// 9C link 8, key*                                   watched key      -> WatchedKey
/// 9F link 8, key*, slot 12                          degraded replica -> BacklogEntry with key and slot
/// B0 bucket 8, key*, until 8, position 12           rewind history   -> PastRow
/// B1 bucket 8, until 8, number 4                    history by index -> the key of the history row
/// B2 second 8                                       time mark        -> TimeMark
/// B3 bucket 8                                       rewind state     -> RewindRow
/// B4 id 8                                           restore          -> RestoreRow
/// B5 length 1, data or upload id                    held by history  -> HeldRow
/// B5 length 1, id, ~until 8, ~number 4              one of several   -> the key of the history row
/// B6 restore 8, log index of its step 8             keys left out    -> LeftOutRow
///
/// key* = UTF-8 of the key with 00 -> 00 FF, then the terminator 00 01: the raw byte order of keys holds, and a key never
///        runs into what follows it. FF never occurs in UTF-8, so a search for escaped text cannot match misaligned.
/// slot = the position of a version, or zeros for the null version.
/// partition = the top six bits of the id's first byte.
/// </code>
/// </remarks>
public static partial class KeySchema
{
    /// <summary>Version of the layout in a new database: the one of the lowest feature level, at which every cluster begins.</summary>
    public const uint FirstVersion = FeatureLevels.Min;

    /// <summary>Number of partitions that maintenance cuts data ids into.</summary>
    public const int Partitions = 64;

    /// <summary>Number of rows in the table of the latest changes.</summary>
    internal const ushort FenceSlots = 16384;

    internal const byte MetaTable = 0x00;
    internal const byte BucketTable = 0x10;
    internal const byte BucketIdTable = 0x11;
    internal const byte IndexTable = 0x14;
    internal const byte VersionTable = 0x20;
    internal const byte NullVersionTable = 0x21;
    internal const byte UploadTable = 0x22;
    internal const byte OpenUploadTable = 0x23;
    internal const byte PartTable = 0x24;
    internal const byte PartOffsetTable = 0x25;
    internal const byte RenameTokenTable = 0x28;
    internal const byte VersionSampleTable = 0x29;
    internal const byte DataTable = 0x30;
    internal const byte AliasTable = 0x31;
    internal const byte GarbageTable = 0x32;
    internal const byte GarbageHashTable = 0x33;
    internal const byte HealTable = 0x34;
    internal const byte ShapeTable = 0x35;
    internal const byte SessionTable = 0x40;
    internal const byte ResultTable = 0x41;
    internal const byte FenceTable = 0x42;
    internal const byte RingTable = 0x50;
    internal const byte StorageTable = 0x51;
    internal const byte StorageUseTable = 0x52;
    internal const byte ReplicaTable = 0x53;
    internal const byte StorageUsesTable = 0x54;

    /// <summary>So many storage ids share a row of <see cref="StorageUses"/>.</summary>
    internal const int StoragesPerRow = 32;

    /// <summary>The row that holds the version of the layout, which is the cluster's feature level.</summary>
    public static byte[] SchemaVersion { get; } = [MetaTable, 1];

    /// <summary>The row that holds the applied log position.</summary>
    public static byte[] Applied { get; } = [MetaTable, 2];

    /// <summary>The row of the counters.</summary>
    public static byte[] Counters { get; } = [MetaTable, 3];

    /// <summary>The row of the cluster.</summary>
    public static byte[] Cluster { get; } = [MetaTable, 4];

    /// <summary>The row of the hosts and shared settings.</summary>
    public static byte[] Definition { get; } = [MetaTable, 8];

    /// <summary>The row of the last comparison of the replicas.</summary>
    public static byte[] ReplicaComparison { get; } = [MetaTable, 9];

    /// <summary>Key of the cursor of a background job.</summary>
    public static byte[] JobCursor(string name) => [MetaTable, 6, .. Encoding.UTF8.GetBytes(name)];

    /// <summary>Key of a bucket.</summary>
    public static byte[] Bucket(string name) => [BucketTable, .. Encoding.UTF8.GetBytes(name)];

    /// <summary>Key that finds the name of a bucket id.</summary>
    public static byte[] BucketById(ulong id)
    {
        byte[] key = new byte[9];
        key[0] = BucketIdTable;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), id);
        return key;
    }

    /// <summary>Key of a data row.</summary>
    public static byte[] Data(ReadOnlySpan<byte> dataId) => [DataTable, .. dataId];

    /// <summary>Key of the alias of a rewritten object's hash.</summary>
    public static byte[] Alias(ReadOnlySpan<byte> objectHash) => [AliasTable, .. objectHash];

    /// <summary>Key of a garbage row.</summary>
    public static byte[] Garbage(ulong index, ReadOnlySpan<byte> id)
    {
        byte[] key = new byte[10 + id.Length];
        key[0] = GarbageTable;
        key[1] = (byte)PartitionOf(id);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(2), index);
        id.CopyTo(key.AsSpan(10));
        return key;
    }

    /// <summary>Prefix of a partition's garbage.</summary>
    public static byte[] GarbagePartition(int partition) => [GarbageTable, (byte)partition];

    /// <summary>Key that finds the garbage row of an object hash.</summary>
    public static byte[] GarbageByHash(ReadOnlySpan<byte> objectHash) => [GarbageHashTable, .. objectHash];

    /// <summary>Key of a heal row.</summary>
    public static byte[] Heal(ReadOnlySpan<byte> dataId) => [HealTable, .. dataId];

    /// <summary>Key of the count of a shape.</summary>
    public static byte[] Shape(ReadOnlySpan<byte> shape) => [ShapeTable, .. shape];

    /// <summary>First key of a partition in a table keyed by data id.</summary>
    internal static byte[] PartitionStart(byte table, int partition) => [table, (byte)(partition << 2)];

    /// <summary>First key after a partition in a table keyed by data id.</summary>
    internal static byte[] PartitionEnd(byte table, int partition) =>
        partition == Partitions - 1 ? [(byte)(table + 1)] : [table, (byte)((partition + 1) << 2)];

    /// <summary>Partition of a data id or upload id: the top six bits of its first byte.</summary>
    public static int PartitionOf(ReadOnlySpan<byte> id) => id.IsEmpty ? 0 : id[0] >> 2;

    /// <summary>Key of a session.</summary>
    public static byte[] Session(uint id) => Number(SessionTable, id);

    /// <summary>Key of a kept result.</summary>
    public static byte[] Result(ulong writeId)
    {
        byte[] key = new byte[9];
        key[0] = ResultTable;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), writeId);
        return key;
    }

    /// <summary>Prefix of a session's results.</summary>
    public static byte[] Results(uint session) => Number(ResultTable, session);

    /// <summary>Key of a slot in the table of the latest changes.</summary>
    public static byte[] Fence(ushort slot) => [FenceTable, (byte)(slot >> 8), (byte)slot];

    /// <summary>Key of a ring epoch.</summary>
    public static byte[] Ring(ulong epoch)
    {
        byte[] key = new byte[9];
        key[0] = RingTable;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), epoch);
        return key;
    }

    /// <summary>Key of a storage id.</summary>
    public static byte[] Storage(uint id) => Number(StorageTable, id);

    /// <summary>Key of the number of data rows that name a storage id.</summary>
    public static byte[] StorageUse(uint id) => Number(StorageUseTable, id);

    /// <summary>Key of the same for a storage id and its neighbours.</summary>
    public static byte[] StorageUses(uint id) => Number(StorageUsesTable, id / StoragesPerRow);

    /// <summary>Key of a replica.</summary>
    public static byte[] Replica(uint node, ulong incarnation)
    {
        byte[] key = new byte[13];
        key[0] = ReplicaTable;
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(1), node);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(5), incarnation);
        return key;
    }

    /// <summary>Prefix of a node's replicas.</summary>
    public static byte[] Replicas(uint node) => Number(ReplicaTable, node);

    /// <summary>The first key after every key that starts with <paramref name="prefix"/>.</summary>
    public static byte[] After(ReadOnlySpan<byte> prefix)
    {
        byte[] end = prefix.ToArray();
        int last = end.Length - 1;
        while (last >= 0 && end[last] == 0xFF) last--;
        if (last < 0) return [.. prefix, 0xFF];
        end[last]++;
        return end[..(last + 1)];
    }

    private static byte[] Number(byte table, uint number)
    {
        byte[] key = new byte[5];
        key[0] = table;
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(1), number);
        return key;
    }
}

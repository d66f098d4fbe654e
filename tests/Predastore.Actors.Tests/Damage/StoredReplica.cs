using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Mirror;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Damage;

/// <summary>
/// The files of a sole replica on real RocksDB, without actors, so that a start takes milliseconds. It has run twice, and cut its
/// journal each time. Every disk has a mirror member.
/// </summary>
internal sealed class StoredReplica : IDisposable
{
    public const int Objects = 300;

    private static readonly Guid Cluster = Guid.NewGuid();
    private static readonly FileDisk Disk = new();
    private static readonly RocksKvFactory Databases = new() { ReservesRoom = false };

    private readonly string _root = Path.Combine(
        Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath(), $"predastore-damage-{Guid.NewGuid():n}");

    private readonly string[] _disks;
    private ReplicaMirror? _mirror;
    private ReplicaFolder _folder = null!;
    private JournalStore? _journal;
    private JournalFold _fold = new();
    private long _events;

    public StoredReplica(int disks)
    {
        _disks = [.. Enumerable.Range(0, disks).Select(disk => Path.Combine(Live, $"d{disk}"))];
        foreach (string disk in _disks)
            Disk.Format(disk, new DiskIdentity(Cluster, IdentityKind.Storage, 1, Guid.NewGuid(), 0, 1));
        using var bench = new Bench();
        BucketRow bucket = bench.Bucket();
        for (int key = 0; key < Objects; key++)
            bench.Put(bucket, $"k{key:000}", Convert.ToHexString(Bench.Bytes($"{key}").Span));

        // The state gets three tables. A fourth would start a compaction in the background.
        Run(bench.Log[..^(Objects / 2)], tail: 0, "older");
        Rows = Run(bench.Log[^(Objects / 2)..], tail: 10, "pristine");
    }

    /// <summary>The hash of all rows that were written.</summary>
    public string Rows { get; }

    public MetadataMachine Machine { get; private set; } = null!;

    public ReplicaMirror Mirror => _mirror!;

    private string Live => Path.Combine(_root, "live");

    /// <summary>The directory of the replica on a disk.</summary>
    public string this[int disk] => MirrorSettings.CopyOn(_disks[disk]);

    public static byte[] BytesOf(ISnapshotSource rows)
    {
        using var bytes = new MemoryStream();
        using (rows)
        {
            byte[] buffer = new byte[1 << 16];
            while (rows.Read(buffer) is > 0 and int count)
                bytes.Write(buffer, 0, count);
        }

        return bytes.ToArray();
    }

    public static string HashOf(ISnapshotSource rows) => Convert.ToHexString(SHA256.HashData(BytesOf(rows)));

    /// <summary>The largest first, which here is the oldest. Background work can number the tables in either order.</summary>
    public static string[] Tables(string directory) => [.. Directory.GetFiles(directory, "*.sst", SearchOption.AllDirectories)
        .OrderByDescending(file => new FileInfo(file).Length).ThenBy(file => file, StringComparer.Ordinal)];

    /// <summary>Flips a bit in place, so that a database that has the file open sees it too.</summary>
    public static void Flip(string file, double share = 0.5)
    {
        using IDiskFile open = Disk.Open(file, DiskOpenMode.Existing);
        byte[] one = new byte[1];
        open.Read((long)(open.Length * share), one);
        open.Write((long)(open.Length * share), [(byte)(one[0] ^ 1)]);
    }

    /// <summary>Damages each file and each database of a disk in each way, one at a time, and names the damage.</summary>
    public IEnumerable<string> Damages(int disk)
    {
        Reset();
        string[] files = [.. Directory.GetFiles(this[disk], "*", SearchOption.AllDirectories)
            .Where(file => new FileInfo(file).Length > 0 && !Path.GetFileName(file).StartsWith("LOG", StringComparison.Ordinal)
                && !Path.GetFileName(file).StartsWith("OPTIONS", StringComparison.Ordinal))];
        (string Name, string[] Paths, Action<string> Apply)[] ways =
        [
            ("flipped", files, file => Flip(file)),
            ("truncated", files, file => File.WriteAllBytes(file, File.ReadAllBytes(file)[..(int)(LengthOf(file) / 2)])),
            ("zeroed", files, file => File.WriteAllBytes(file, new byte[LengthOf(file)])),
            ("deleted", files, File.Delete),
            ("older", [.. files.Where(file => File.Exists(Older(file)))], file => File.Copy(Older(file), file, overwrite: true)),
            ("deleted", [ReplicaFolder.JournalOf(this[disk]), ReplicaFolder.StateOf(this[disk])], Disk.DeleteDirectory),
            ("older", [ReplicaFolder.StateOf(this[disk])], directory => Replace(Older(directory), directory)),
        ];
        foreach ((string name, string[] paths, Action<string> apply) in ways)
        {
            foreach (string path in paths)
            {
                Reset();
                apply(path);
                yield return $"{Path.GetRelativePath(Live, path)} {name}";
            }
        }

        static long LengthOf(string file) => new FileInfo(file).Length;
    }

    public void Reset()
    {
        Stop();
        Replace(Path.Combine(_root, "pristine"), Live);
    }

    /// <summary>Starts as a replica does, reads all rows, and returns their hash.</summary>
    public string Start()
    {
        Stop();
        _mirror = new ReplicaMirror(new(this[0], _disks) { SharedDisk = _disks[0] }, Disk, Databases, TimeProvider.System);
        _folder = ReplicaFolder.Open(_mirror.Disk, _mirror.Databases, this[0], 1);
        _fold = new JournalFold((_folder.Identity ?? _folder.Join(Cluster, new Membership([_folder.Self], []))).Initial);
        _journal = new JournalStore(_mirror.Databases, _folder.JournalPath, _mirror.Disk);
        Machine = new MetadataMachine(ReplicaFolder.StateOf(this[0]), _mirror.Disk, _mirror.Databases, this[0]);
        foreach (JournalRecord record in _journal.ReadAsync(reader => reader.Events("raft")).GetAwaiter().GetResult())
            _fold.Add(JournalEvent.Parser.ParseFrom(record.Payload));
        try
        {
            return Recover();
        }
        catch (KvException)
        {
            return Recover();
        }
    }

    public void Keep() => Mirror.Keep(
        new MirrorWish(_folder.Self.Incarnation, Cluster, _disks.Length, _disks.Length - 1), CancellationToken.None);

    public string? DamageOf(int disk)
        => ReplicaCheck.Of(this[disk], () => ("state-0", _fold.State.Log.BaseIndex), _ => { }).Damage;

    /// <summary>Reads copies of all directories, as a restore does.</summary>
    public ReplicaRemains Salvage()
    {
        Stop();
        string copy = Path.Combine(_root, "copy");
        Replace(Live, copy);
        return ReplicaRemains.Open(Disk, Databases, [.. Directory.GetDirectories(copy).Select(MirrorSettings.CopyOn)]);
    }

    public void Stop()
    {
        _journal?.Dispose();
        Machine?.Dispose();
        _mirror?.Dispose();
        (_journal, _mirror) = (null, null);
    }

    public void Dispose()
    {
        Stop();
        Disk.DeleteDirectory(_root);
    }

    private static void Replace(string from, string to)
    {
        Disk.DeleteDirectory(to);
        TemporaryFolder.Copy(from, to);
    }

    private string Older(string path) => Path.Combine(_root, "older", Path.GetRelativePath(Live, path));

    private string Recover()
    {
        Machine.Open(_fold.Folder, _fold.State.Log.BaseIndex);
        return Machine.Applied.Index < _fold.State.Log.BaseIndex ? throw new IOException(Machine.Damage) : ApplyAll();
    }

    private string ApplyAll()
    {
        Machine.Apply([.. _fold.State.Log.Slice(Machine.Applied.Index + 1, _fold.State.Log.LastIndex, long.MaxValue)
            .Select(entry => new CommittedEntry(JournalRemains.PositionOf(entry), true, entry.Data.Memory))]);
        return HashOf(Machine.TakeSnapshot());
    }

    private string Run(List<MetadataEntry> entries, int tail, string image)
    {
        Start();
        entries[..^tail].ForEach(Append);
        ApplyAll();
        Machine.Flush();
        Keep();
        Save(Compaction.Event(_fold.State.Log, Machine.Applied.Index, 1, ReplicaId.None, ""));
        _journal!.DeleteAsync("raft", _events - 1).GetAwaiter().GetResult();
        entries[^tail..].ForEach(Append);
        string rows = ApplyAll();
        Stop();
        Replace(Live, Path.Combine(_root, image));
        return rows;
    }

    private void Append(MetadataEntry entry) => Save(new JournalEvent
    {
        Term = 1,
        FirstIndex = entry.Index,
        Entries = { new Entry { Index = entry.Index, Term = 1, Data = ByteString.CopyFrom(entry.Data.Span) } },
    });

    private void Save(JournalEvent saved)
    {
        _journal!.WriteAsync("raft", [new JournalRecord(++_events, 1, "", saved.ToByteArray())]).GetAwaiter().GetResult();
        _fold.Add(saved);
    }
}

using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Bootstrap;

/// <summary>
/// The data path of a metadata replica.
/// <code>
/// identity   who it is (IdentityFile); there once it belongs to a cluster, written last. Boot count 0: refused as an older copy
/// cluster    the cluster id and its first configuration
/// bootstrap  the incarnation it has told its peers, while it belongs to no cluster
/// journal/   the Raft journal, made and marked before identity: an identity without a marked journal has lost its votes
///
/// cluster and bootstrap, big-endian:
/// offset size  field
///      0    8  magic "PREDABOO"
///      8    4  format, 1
///     12    4  length L
///     16    L  BootstrapAnswer (raft.proto); in bootstrap only its sender
///   16+L   32  SHA-256 of everything before
/// </code>
/// One thread at a time. All members throw <see cref="IOException"/> where the disk fails.
/// </summary>
public sealed class ReplicaFolder
{
    /// <summary>Begins the name of a checkpoint that lies beside the states while it is sent.</summary>
    internal const string OutgoingPrefix = "outgoing-";

    private const string ClusterName = "cluster";
    private const string BootstrapName = "bootstrap";
    private const uint Format = 1;
    private const int HeaderBytes = 16;
    private const int FileBytesMax = 64 << 10;

    private readonly IDisk _disk;
    private readonly IOrderedKvFactory _databases;
    private readonly string _path;
    private readonly Lock _writing = new();
    private DiskIdentity? _written;

    /// <summary>A data path that is not opened.</summary>
    internal ReplicaFolder(IDisk disk, IOrderedKvFactory databases, string path, uint node)
    {
        _disk = disk;
        _databases = databases;
        _path = path;
        Node = node;
        Self = new ReplicaId(node, 0);
    }

    private static ReadOnlySpan<byte> Magic => "PREDABOO"u8;

    /// <summary>Node number.</summary>
    public uint Node { get; }

    /// <summary>This replica's incarnation, durable.</summary>
    public ReplicaId Self { get; private set; }

    /// <summary>Who it is in which cluster; null while it is empty.</summary>
    public ReplicaIdentity? Identity { get; private set; }

    /// <summary>Folder of the journal's database.</summary>
    public string JournalPath => JournalOf(_path);

    /// <summary>False if the path is empty by now, or holds another replica. An unreadable identity counts as its own.</summary>
    internal bool IsInPlace => IdentityFile.WhyGone(_disk, _path, found => found.Incarnation == Self.Incarnation) is null;

    /// <summary>The path, for messages.</summary>
    public override string ToString() => _path;

    /// <summary>Folder of the journal's database in a data path.</summary>
    public static string JournalOf(string path) => Path.Combine(path, "journal");

    /// <summary>Folder of the state machine in a data path.</summary>
    public static string StateOf(string path) => Path.Combine(path, "state");

    /// <summary>The first configuration that a member's data path names.</summary>
    /// <exception cref="IdentityException">It is missing or damaged.</exception>
    public static Membership InitialOf(IDisk disk, IOrderedKvFactory databases, string path)
        => Membership.From((new ReplicaFolder(disk, databases, path, 0).Read(ClusterName)
            ?? throw Lost($"{path} lacks the file '{ClusterName}': put it back")).Configuration);

    /// <summary>
    /// Opens a data path for this start of the program: counts the start of a replica, or makes the incarnation of an empty one
    /// durable. Once for each start.
    /// </summary>
    /// <exception cref="IdentityException">The path is another's, damaged, or has lost a part.</exception>
    public static ReplicaFolder Open(IDisk disk, IOrderedKvFactory databases, string path, uint node)
    {
        var folder = new ReplicaFolder(disk, databases, path, node);
        disk.CreateDurableDirectory(path);
        if (ReadIdentity(disk, path) is { } found)
            folder.OpenMember(found);
        else
            folder.OpenEmpty();
        return folder;
    }

    /// <summary>Makes this replica part of a cluster, durably.</summary>
    /// <param name="clusterId">The cluster.</param>
    /// <param name="initial">Its first configuration; empty for a replica that is new to a cluster that exists.</param>
    public ReplicaIdentity Join(Guid clusterId, Membership initial)
    {
        if (Identity is not null)
            throw new InvalidOperationException($"{_path} already belongs to cluster {Identity.ClusterId}.");
        _disk.CreateDurableDirectory(JournalPath, existing: _path);
        JournalMarker.Write(_databases, JournalPath, Self.Incarnation);
        WriteCluster(clusterId, initial);

        // This write makes the replica a member, so everything that a member needs was made durable before.
        IdentityFile.Write(_disk, _path, _written = new DiskIdentity(
            clusterId, IdentityKind.Replica, Node, Guid.NewGuid(), Self.Incarnation, Boots: 1));
        Identity = new ReplicaIdentity(clusterId, Self, initial, Boots: 1);
        return Identity;
    }

    /// <summary>Raises the boot count of a member while it runs, durably: a copy of the folder that was taken before is behind it.</summary>
    /// <exception cref="IdentityException">The folder is another's by now, or damaged.</exception>
    public ReplicaIdentity Count()
    {
        lock (_writing)
        {
            ReplicaIdentity identity = Identity ?? throw new InvalidOperationException($"{_path} belongs to no cluster yet.");
            RequireOwn(identity);
            _written = CountBoot(_written!);
            return Identity = identity with { Boots = _written.Boots };
        }
    }

    /// <summary>Ends the counting, or enough restarts would raise an older copy above the recorded count. Thread-safe.</summary>
    internal void MarkRolledBack()
    {
        lock (_writing)
        {
            if (_written is not { Boots: > 0 } || !IsInPlace)
                return;
            DiskIdentity marked = _written with { Boots = 0 };
            IdentityFile.Write(_disk, _path, marked);
            _written = marked;
        }
    }

    /// <summary>Writes the small files again if a copy has wrong ones, and returns what was wrong. Thread-safe.</summary>
    /// <param name="disk">The disk itself, not a mirror.</param>
    /// <param name="copies">The directories that hold the replica.</param>
    internal string? RepairFiles(IDisk disk, IEnumerable<string> copies)
    {
        lock (_writing)
        {
            if (Identity is not { } identity || copies.Select(DamageOf).OfType<string>().FirstOrDefault() is not { } damage)
                return null;
            RequireOwn(identity);
            WriteCluster(identity.ClusterId, identity.Initial);
            IdentityFile.Write(_disk, _path, _written!);
            return damage;
        }

        string? DamageOf(string copy)
        {
            try
            {
                _ = InitialOf(disk, _databases, copy);
                return ReadIdentity(disk, copy) == _written ? null : $"the identity in {copy} is missing or outdated";
            }
            catch (IdentityException error)
            {
                return error.Message;
            }
        }
    }

    private static DiskIdentity? ReadIdentity(IDisk disk, string path)
    {
        try
        {
            return IdentityFile.TryRead(disk, path);
        }
        catch (IdentityException error) when (error.Fault == IdentityFault.Damaged)
        {
            // The advice of that error is meant for a data disk.
            throw Lost($"{Path.Combine(path, IdentityFile.Name)} is damaged");
        }
    }

    // Nothing may be written into an empty mount point, or into the directory of another replica.
    private void RequireOwn(ReplicaIdentity identity)
    {
        try
        {
            if (IdentityFile.TryRead(_disk, _path, identity.ClusterId, IdentityKind.Replica, Node)?.Incarnation == Self.Incarnation)
                return;
        }
        catch (IdentityException error) when (error.Fault == IdentityFault.Damaged)
        {
            // The caller replaces the file.
            return;
        }

        throw Lost($"{_path} lacks this replica's file '{IdentityFile.Name}': mount its disk, or put the file back");
    }

    private DiskIdentity CountBoot(DiskIdentity identity) => identity.Boots > 0
        ? IdentityFile.CountBoot(_disk, _path, identity)
        : throw new ReplicaRolledBackException($"{_path} is an older copy, which the cluster has refused");

    private void WriteCluster(Guid clusterId, Membership initial) => Write(ClusterName, new BootstrapAnswer
    {
        From = Self.ToWire(),
        ClusterId = ByteString.CopyFrom(clusterId.ToByteArray(bigEndian: true)),
        Configuration = initial.ToWire(),
    });

    private void OpenMember(DiskIdentity found)
    {
        // Checks kind and number; the cluster is compared with the peers'.
        IdentityFile.TryRead(_disk, _path, found.ClusterId, IdentityKind.Replica, Node);
        if (!HasJournalOf(found.Incarnation))
        {
            throw Lost($"{_path} has an identity, but its journal is missing or was emptied. The replica has lost its record of "
                + "past votes, so it must not vote again. Put the journal back if you have it");
        }

        BootstrapAnswer cluster = Read(ClusterName) ?? throw Lost($"{_path} lacks the file '{ClusterName}'");
        DiskIdentity counted = _written = CountBoot(found);
        _disk.DeleteFile(Path.Combine(_path, BootstrapName));
        Self = new ReplicaId(Node, found.Incarnation);
        Identity = new ReplicaIdentity(found.ClusterId, Self, Membership.From(cluster.Configuration), counted.Boots);
    }

    private bool HasJournalOf(ulong incarnation)
    {
        if (!_disk.Exists(JournalPath))
            return false;
        try
        {
            return JournalMarker.IsOf(_databases, JournalPath, incarnation);
        }
        catch (KvException)
        {
            // If the journal is damaged, the replica reports that when it recovers, and the rest of the node still works.
            return true;
        }
    }

    private void OpenEmpty()
    {
        // The journal has only its mark. So the program ended while it joined, before it could vote.
        if (_disk.Exists(JournalPath) && _disk.List(JournalPath).Count > 0 && !IsJournalUnused())
            throw Lost($"{_path} has a journal but no identity: put the file '{IdentityFile.Name}' back if you have it");

        // A replica opens its state only after it has joined.
        if (_disk.Exists(StateOf(_path)) && _disk.List(StateOf(_path)).Count > 0)
            throw Lost($"{_path} has a state, but no identity and no journal");

        if (Read(BootstrapName) is { } told)
        {
            Self = ReplicaId.From(told.From);
            if (Self.Node != Node)
            {
                throw new IdentityException(IdentityFault.WrongNumber,
                    $"{_path} is the metadata replica of node {Self.Node}, the configuration says {Node}: correct the path or the number");
            }

            return;
        }

        // A peer may put this number into the first configuration, so it must survive a crash.
        Self = new ReplicaId(Node, RandomIncarnation());
        Write(BootstrapName, new BootstrapAnswer { From = Self.ToWire() });
    }

    private bool IsJournalUnused()
    {
        try
        {
            return JournalMarker.IsUnused(_databases, JournalPath);
        }
        catch (KvException error) when (error.Failure == KvFailure.Damaged)
        {
            return false;
        }
    }

    private static ulong RandomIncarnation()
    {
        Span<byte> bytes = stackalloc byte[8];
        RandomNumberGenerator.Fill(bytes);
        return Math.Max(1, BinaryPrimitives.ReadUInt64BigEndian(bytes));
    }

    private void Write(string name, BootstrapAnswer content)
    {
        byte[] payload = content.ToByteArray();
        byte[] bytes = new byte[HeaderBytes + payload.Length + SHA256.HashSizeInBytes];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(8), Format);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(12), payload.Length);
        payload.CopyTo(bytes, HeaderBytes);
        SHA256.HashData(bytes.AsSpan(0, HeaderBytes + payload.Length), bytes.AsSpan(HeaderBytes + payload.Length));
        _disk.ReplaceFile(Path.Combine(_path, name), bytes);
    }

    private BootstrapAnswer? Read(string name)
    {
        string path = Path.Combine(_path, name);
        if (!_disk.Exists(path))
            return null;
        byte[] bytes = _disk.ReadFile(path, FileBytesMax);
        int end = bytes.Length - SHA256.HashSizeInBytes;
        if (end < HeaderBytes || !bytes.AsSpan(0, 8).SequenceEqual(Magic)
            || !SHA256.HashData(bytes.AsSpan(0, end)).AsSpan().SequenceEqual(bytes.AsSpan(end)))
            throw Lost($"{path} is damaged");
        uint format = BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(8));
        if (format != Format)
        {
            throw new IdentityException(IdentityFault.UnknownFormat,
                $"{path} has format {format}, but this version of s3d reads only format {Format}: install a newer version");
        }

        return BootstrapAnswer.Parser.ParseFrom(bytes.AsSpan(HeaderBytes, end - HeaderBytes));
    }

    private static IdentityException Lost(string message) => new(IdentityFault.Damaged, message);
}

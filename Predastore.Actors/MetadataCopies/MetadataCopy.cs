using System.Security.Cryptography;
using Predastore.Actors.Backups.Repositories;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// One copy of the metadata: a snapshot, and the log since. Its directory is <c>DISK/metadata-copy/NAME</c>, where the name is
/// 16 random hex digits.
/// <code>
/// unfinished   empty; exists until the manifest is durable
/// rows-N       the snapshot, as a layer of a backup repository (LayerWriter)
/// log-N        the entries after the snapshot (MetadataCopyLog)
/// manifest     CopyManifest and its SHA-256 (ManifestFormat)
/// </code>
/// </summary>
public sealed class MetadataCopy
{
    /// <summary>The directory of a data disk that holds its copies.</summary>
    public const string RootName = "metadata-copy";

    internal const uint Format = 1;
    internal const int RowsFileBytesMax = 64 << 20;

    private const string ManifestName = "manifest", UnfinishedName = "unfinished";
    private const int NameChars = 16, ManifestBytesMax = 64 << 20;

    private readonly IDisk _disk;

    private MetadataCopy(IDisk disk, string directory, MetadataCopyEnd start)
        => (_disk, Directory, Start, Log) = (disk, directory, start, new MetadataCopyLog(disk, directory, start));

    /// <summary>Its path.</summary>
    public string Directory { get; }

    /// <summary>The last part of <see cref="Directory"/>.</summary>
    public string Name => Path.GetFileName(Directory);

    /// <summary>Null if the copy is unfinished, or its manifest is damaged.</summary>
    public CopyManifest? Manifest { get; private set; }

    /// <summary>True until the snapshot is written. Such a copy restores nothing.</summary>
    public bool IsUnfinished { get; private set; }

    /// <summary>What is known to be wrong with it, or null.</summary>
    public string? Damage { get; internal set; }

    /// <summary>Its last log entry, provided that it is not damaged.</summary>
    public MetadataCopyEnd End => Log.End;

    internal MetadataCopyEnd Start { get; }

    internal MetadataCopyLog Log { get; }

    internal long RowsBytes => Manifest?.Rows.Files.Sum(file => (long)file.Bytes) ?? 0;

    /// <summary>The copies on a data disk. It changes nothing, and needs no key.</summary>
    /// <exception cref="IOException">The disk cannot be read.</exception>
    public static IReadOnlyList<MetadataCopy> On(IDisk disk, string diskDirectory)
    {
        string root = Path.Combine(diskDirectory, RootName);
        return !disk.Exists(root) ? [] : [.. disk.List(root)
            .Where(name => name.Length == NameChars && name.All(char.IsAsciiHexDigitLower))
            .Select(name => Open(disk, Path.Combine(root, name)))];
    }

    /// <summary>Reads the manifest and the end of the log. A failure shows in <see cref="Damage"/>.</summary>
    public static MetadataCopy Open(IDisk disk, string directory)
    {
        var copy = new MetadataCopy(disk, directory, new MetadataCopyEnd(0, 0, 0, 0));
        try
        {
            copy.IsUnfinished = !disk.Exists(copy.PathOf(ManifestName)) && disk.Exists(copy.PathOf(UnfinishedName));
            CopyManifest manifest = ParseManifest(disk.ReadFile(copy.PathOf(ManifestName), ManifestBytesMax));
            copy = new(disk, directory, new(manifest.Index, manifest.Term, 0, manifest.TimeMs)) { Manifest = manifest };
            copy.Log.FindEnd();
            copy.Damage = copy.Log.HasDamagedEnd ? $"its log is damaged after entry {copy.End.Index}" : null;
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            copy.Damage = error.Message;
        }

        return copy;
    }

    /// <summary>Creates an unfinished copy. Its log can grow while the snapshot is written.</summary>
    internal static MetadataCopy Begin(IDisk disk, string diskDirectory, MetadataCopyEnd start)
    {
        // Without this check, the directories would be created below the mount point of an unmounted disk.
        if (!disk.Exists(Path.Combine(diskDirectory, IdentityFile.Name)))
            throw new IOException($"{diskDirectory} is not mounted");
        string name = RandomNumberGenerator.GetHexString(NameChars, lowercase: true);
        var copy = new MetadataCopy(disk, Path.Combine(diskDirectory, RootName, name), start) { IsUnfinished = true };
        disk.CreateDurableDirectory(copy.Directory, existing: diskDirectory);
        copy.Write(UnfinishedName, []);
        disk.SyncDirectory(copy.Directory);
        return copy;
    }

    /// <exception cref="InvalidDataException">It is damaged, or has a newer format.</exception>
    internal static CopyManifest ParseManifest(byte[] bytes) => ManifestFormat.Read(bytes, CopyManifest.Parser) switch
    {
        { Format: > Format } => throw new InvalidDataException("it was written by a newer version of s3d: install that version"),
        { Format: Format, ClusterId.Length: 16, Rows: { } rows } manifest
            when RepositoryNames.IsPlain(rows.Name)
                && MetadataCopyEnd.IsTime(manifest.TimeMs) && MetadataCopyEnd.IsTime(manifest.RestoredMs)
                && rows.Files.All(file => file.IndexAt > 0 && file.Bytes > file.IndexAt && file.Bytes <= RowsFileBytesMax)
            => manifest,
        _ => throw new InvalidDataException("its manifest is damaged"),
    };

    /// <summary>Null if its master key is not among these.</summary>
    internal RowsKey? KeyFrom(MasterKeys masters)
        => RowsKey.Derive(masters, MasterKey.NameOf(Manifest!.MasterKey), Manifest.Salt.Span);

    internal void Write(string file, ReadOnlySpan<byte> content)
    {
        using IDiskFile output = _disk.Open(PathOf(file), DiskOpenMode.CreateNew);
        output.Write(0, content);
        output.Sync();
    }

    internal byte[] Read(string file, long offset, int length)
    {
        using IDiskFile input = _disk.Open(PathOf(file), DiskOpenMode.ReadOnly);
        byte[] bytes = new byte[length];
        Array.Resize(ref bytes, input.Read(offset, bytes));
        return bytes;
    }

    internal void Finish(CopyManifest manifest)
    {
        _disk.SyncDirectory(Directory);
        _disk.ReplaceFile(PathOf(ManifestName), ManifestFormat.Write(manifest));
        _disk.DeleteFile(PathOf(UnfinishedName));
        (Manifest, IsUnfinished) = (manifest, false);
    }

    /// <summary>Compares every byte with its checksum, and sets <see cref="Damage"/>. The log may grow meanwhile.</summary>
    internal void Verify(CancellationToken cancel)
    {
        if (Manifest is not { } manifest || Damage is not null)
            return;
        try
        {
            if (!ParseManifest(_disk.ReadFile(PathOf(ManifestName), ManifestBytesMax)).Equals(manifest))
                throw new InvalidDataException("its manifest was replaced");
            foreach ((string name, TableFile file) in RepositoryNames.FilesOf(new TableSet { Rows = { manifest.Rows } }))
            {
                cancel.ThrowIfCancellationRequested();
                if (!file.Sha256.Span.SequenceEqual(SHA256.HashData(Read(name, 0, file.Bytes))))
                    throw new InvalidDataException($"{RepositoryNames.BaseName(name)} is damaged");
            }

            (ulong written, ulong read) = (End.Index, Start.Index);
            foreach (LogBlock block in Log.Blocks())
            {
                cancel.ThrowIfCancellationRequested();
                read = block.End.Index;
            }

            if (read < written)
                throw new InvalidDataException($"its log is damaged after entry {read}");
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            Damage = error.Message;
        }
    }

    internal void Delete()
    {
        // A crash must not leave a manifest whose files are gone.
        if (_disk.Exists(PathOf(ManifestName)))
        {
            _disk.Rename(PathOf(ManifestName), PathOf(UnfinishedName));
            _disk.SyncDirectory(Directory);
        }

        _disk.DeleteDirectory(Directory);
    }

    private string PathOf(string file) => Path.Combine(Directory, RepositoryNames.BaseName(file));
}

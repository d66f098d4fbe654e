using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Http.Migration.Volume;

/// <summary>A MinIO volume as the source of a migration. Thread-safe.</summary>
/// <param name="open">Returns the volume, or throws <see cref="RemoteStoreException"/> while it must not be used.</param>
/// <param name="time">The clock.</param>
internal sealed class VolumeSource(Func<MinioVolume> open, TimeProvider time) : IMigrationSource
{
    // Not the page size of the scan, so that the pages of the verification end at other keys.
    private const int VerificationPageRows = 701;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public Task<RemotePage> ListAsync(
        string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel)
        => RunAsync(bucket, RemoteStoreFault.Unusable, root =>
        {
            KeyTree tree = open().Tree;
            List<ListedVersion> versions = [];
            foreach (string key in tree.Keys(root, prefix, next as string ?? after))
            {
                // A page ends only between keys, because one file has all versions of a key.
                if (versions.Count >= limit)
                    return new RemotePage(versions, versions[^1].Key);
                cancel.ThrowIfCancellationRequested();
                XlMeta meta = tree.Read(KeyTree.DirectoryOf(root, key));
                versions.AddRange(meta.Versions.Select(one => VolumeHeaders.Listed(key, one)));
            }

            return new RemotePage(versions, null);
        }, cancel);

    public async Task<VerificationPage> ListForVerificationAsync(
        string bucket, bool history, string cursor, CancellationToken cancel)
    {
        RemotePage page = await ListAsync(bucket, "", cursor, null, VerificationPageRows, cancel);
        IEnumerable<ListedVersion> current = page.Versions.DistinctBy(one => one.Key).Where(one => !one.DeleteMarker)
            .Select(one => new ListedVersion(one) { Id = VersionId.Null });
        return new VerificationPage(history ? page.Versions : [.. current], page.Next as string ?? "");
    }

    public IMigrationSource CurrentOnly() => throw new NotSupportedException("An import copies all versions of a volume.");

    // The key comes from a client. A listing builds no path from it, and is exact on a case-insensitive file system too.
    public async Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel)
        => (await ListAsync(bucket, key, "", null, 1, cancel)).Versions.FirstOrDefault(one => one.Key == key);

    public Task<RemoteObject> OpenAsync(RemoteVersion version, bool withBytes, CancellationToken cancel) => WithVersionAsync(
        version,
        (directory, stored) => VolumeHeaders.Read(stored) with
        {
            Body = withBytes ? new Body(this, version.Bucket, XlBlocks.Read(directory, stored, 0, stored.Size)) : null,
        },
        cancel);

    public Task<IReadOnlyList<PartRow>> PartsAsync(RemoteVersion version, CancellationToken cancel)
        => WithVersionAsync<IReadOnlyList<PartRow>>(
            version,
            (_, stored) => [.. stored.Parts.Select(part => new PartRow { Number = part.Number, Size = (ulong)part.Size })],
            cancel);

    public Task<Stream> ReadAsync(RemoteVersion version, long offset, long length, CancellationToken cancel)
        => WithVersionAsync<Stream>(
            version,
            (directory, stored) => new Body(this, version.Bucket, XlBlocks.Read(directory, stored, offset, length)),
            cancel);

    private Task<T> WithVersionAsync<T>(RemoteVersion version, Func<string, XlVersion, T> use, CancellationToken cancel)
        => RunAsync(version.Bucket, RemoteStoreFault.Unreadable, root =>
        {
            string directory = KeyTree.DirectoryOf(root, version.Listed.Key);
            XlVersion? stored = open().Tree.Read(directory).Versions.FirstOrDefault(one => one.Id == version.Listed.Id);
            if (stored is null || !VolumeHeaders.Listed(version.Listed.Key, stored).HasSameContent(version.Listed))
                throw new RemoteStoreException(RemoteStoreFault.Gone, "The MinIO volume no longer has this version.");
            return stored.Unsupported is { } state
                ? throw new RemoteStoreException(
                    RemoteStoreFault.Unreadable, $"This version is {state}. Copy it from the running MinIO with an S3 client.")
                : use(directory, stored);
        }, cancel);

    // File calls block, and on a network file system they may never return.
    private async Task<T> RunAsync<T>(string bucket, RemoteStoreFault fault, Func<string, T> read, CancellationToken cancel)
    {
        string volume = open().Root;
        try
        {
            return await Task.Run(Read, cancel).WaitAsync(Timeout, time, cancel);
        }
        catch (MinioVolumeException error)
        {
            throw new RemoteStoreException(fault, $"MinIO volume: {SafeText.Line(error.Message)}.", error);
        }
        catch (TimeoutException error)
        {
            throw new RemoteStoreException(RemoteStoreFault.Unusable, $"{volume} does not respond. Check its disk.", error);
        }

        // The versions of an unmounted volume must not look deleted.
        T Read() => KeyTree.DirectoryOf(volume, bucket) is var root && Directory.Exists(root)
            ? read(root)
            : throw new RemoteStoreException(RemoteStoreFault.Unusable, $"{root} is missing. Mount the MinIO volume again.");
    }

    private sealed class Body : ForwardStream
    {
        private readonly VolumeSource _source;
        private readonly string _bucket;
        private readonly IEnumerator<ReadOnlyMemory<byte>> _pieces;
        private ReadOnlyMemory<byte> _unread;

        // Reads the first block at once, so that a client gets an error response instead of a broken connection.
        public Body(VolumeSource source, string bucket, IEnumerable<ReadOnlyMemory<byte>> pieces)
        {
            (_source, _bucket, _pieces) = (source, bucket, pieces.GetEnumerator());
            _unread = Next();
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_unread.IsEmpty)
                _unread = await _source.RunAsync(_bucket, RemoteStoreFault.Unreadable, _ => Next(), cancellationToken);
            int count = Math.Min(buffer.Length, _unread.Length);
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
            return count;
        }

        private ReadOnlyMemory<byte> Next() => _pieces.MoveNext() ? _pieces.Current : default;
    }
}

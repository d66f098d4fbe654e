using System.Runtime.CompilerServices;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>The objects that <c>s3d restore object</c> should restore.</summary>
/// <param name="Bucket">The bucket in the snapshot.</param>
/// <param name="Key">A single key; null for all keys with the prefix.</param>
/// <param name="Prefix">The key prefix.</param>
/// <param name="Target">The bucket to restore into.</param>
/// <param name="MakesCurrent">True to make each object's version from the snapshot current again, as a new copy.</param>
public sealed record ObjectSelection(string Bucket, string? Key, string Prefix, string Target, bool MakesCurrent);

/// <summary>
/// Reads individual versions from a snapshot, fetching only the blocks and pieces that they need. Thread-safe: a lock serializes
/// all reads of the underlying <see cref="OpenSnapshot"/>.
/// </summary>
public sealed class SnapshotObjects(OpenSnapshot snapshot) : IDisposable
{
    // A smaller version is sent in one request. For a larger one, the node first says whether it needs the data.
    private const int SmallBytesMax = 128 << 10;

    private readonly SemaphoreSlim _lock = new(1);

    /// <summary>A bucket with the settings that it had in the snapshot.</summary>
    /// <exception cref="RepositoryException">The snapshot lacks the bucket.</exception>
    public async Task<BucketRow> BucketAsync(string name, CancellationToken cancel)
        => await RowAsync(KeySchema.Bucket(name), BucketRow.Parser, cancel).ConfigureAwait(false)
            ?? throw new RepositoryException(
                $"snapshot {snapshot.Manifest.Number} has no bucket {name}; check the name, or try another --at");

    /// <summary>True if the snapshot has a bucket with this name.</summary>
    public async Task<bool> HasBucketAsync(string name, CancellationToken cancel)
        => await RowAsync(KeySchema.Bucket(name), BucketRow.Parser, cancel).ConfigureAwait(false) is not null;

    /// <summary>The number and total size of the versions that <see cref="FindAsync"/> returns. It reads no data.</summary>
    public async Task<(long Versions, long Bytes)> CountAsync(ObjectSelection selection, CancellationToken cancel)
    {
        byte[] prefix = PrefixOf(await BucketAsync(selection.Bucket, cancel).ConfigureAwait(false), selection);
        (long versions, long bytes) = (0, 0);
        await foreach (VersionRow version in RowsAsync(prefix, VersionRow.Parser, cancel).ConfigureAwait(false))
            (versions, bytes) = (versions + 1, bytes + (long)version.Size);
        return (versions, bytes);
    }

    /// <summary>The selected versions and delete markers, by key and then newest first.</summary>
    /// <exception cref="RepositoryException">The snapshot lacks the bucket.</exception>
    public async IAsyncEnumerable<RestoreHead> FindAsync(
        ObjectSelection selection, [EnumeratorCancellation] CancellationToken cancel)
    {
        BucketRow found = await BucketAsync(selection.Bucket, cancel).ConfigureAwait(false);
        var bucket = new BucketRow { Id = found.Id, Name = found.Name, Keys = { found.Keys } };
        BucketAccess access = await AccessOfAsync(found, cancel).ConfigureAwait(false);
        byte[] prefix = PrefixOf(bucket, selection);
        string? previousKey = null;
        await foreach (VersionRow version in RowsAsync(prefix, VersionRow.Parser, cancel).ConfigureAwait(false))
        {
            version.Since = 0;
            UploadRow? upload = version.UploadId.IsEmpty
                ? null : await RowAsync(KeySchema.Upload(version.UploadId.Span), UploadRow.Parser, cancel).ConfigureAwait(false);
            yield return new RestoreHead
            {
                ClusterId = snapshot.Manifest.ClusterId,
                Bucket = bucket,
                AclDropped = access.Export(found, version),
                Version = version,
                Target = selection.Target,
                WasCurrent = version.Key != previousKey && !version.DeleteMarker,
                Polls = true,
                MakeCurrent = selection.MakesCurrent,
                ChecksumAlgorithm = upload?.ChecksumAlgorithm ?? default,
                ChecksumType = upload?.ChecksumType ?? default,
            };
            previousKey = version.Key;
        }
    }

    /// <summary>
    /// The stream of a version, in the format of restore.proto. Each segment is read only when it is requested.
    /// </summary>
    /// <exception cref="InvalidDataException">The snapshot lacks some of its data.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> StreamAsync(
        RestoreHead head, [EnumeratorCancellation] CancellationToken cancel)
    {
        byte[] unsent = RestoreStream.Frame(head);
        if (head.Version is { Size: > SmallBytesMax } or { DeleteMarker: true } or { Remote: not null })
        {
            yield return unsent;
            unsent = [];
        }

        if (head.Version.Remote is not null)
            throw new InvalidDataException("its data was still in the migration source when the snapshot was taken");
        await foreach (RestoreBody body in BodiesAsync(head.Version, cancel).ConfigureAwait(false))
        {
            // The keys of thousands of other buckets would exceed the size of a frame.
            body.Data?.KeepOnlyKeyOf(head.Bucket.Id);
            unsent = [.. unsent, .. RestoreStream.Frame(body)];
            BackupItem? item = body.Data is null ? null : new BackupItem(body.Data, head.Bucket);
            DataLocation? location = item is null ? null : await LocationAsync(item, cancel).ConfigureAwait(false);
            for (int piece = 0; piece < item?.Pieces; piece++)
            {
                PackSlot slot = KnownPieces.SlotOf(location, item, piece)
                    ?? throw new InvalidDataException("the cluster could not read it when the snapshot was taken");
                byte[] key = PackIndex.KeyOf(item, piece);
                ReadOnlyMemory<byte> bytes = await LockedAsync(() => snapshot.Packs.ReadAsync(slot, key, cancel), cancel)
                    .ConfigureAwait(false);
                yield return unsent.Length == 0 ? bytes : (byte[])[.. unsent, .. bytes.Span];
                unsent = [];
            }

            yield return unsent;
            unsent = [];
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _lock.Dispose();

    private static byte[] PrefixOf(BucketRow bucket, ObjectSelection selection) => selection.Key is null
        ? KeySchema.VersionsFrom(bucket.Id, KeySchema.Escape(selection.Prefix))
        : KeySchema.VersionsOf(bucket.Id, selection.Key);

    private async Task<BucketAccess> AccessOfAsync(BucketRow bucket, CancellationToken cancel)
    {
        Dictionary<string, IdentityRow?> settings = [];
        foreach (string id in PublicAccess.SettingsOf(bucket))
        {
            settings[id] = await RowAsync(KeySchema.Identity(IdentityType.IdentitySettings, id), IdentityRow.Parser, cancel)
                .ConfigureAwait(false);
        }

        return BucketAccess.Of(bucket, id => PublicAccess.Of(settings[id]));
    }

    private async IAsyncEnumerable<RestoreBody> BodiesAsync(VersionRow version, [EnumeratorCancellation] CancellationToken cancel)
    {
        if (version.UploadId.IsEmpty)
        {
            yield return new RestoreBody { Data = await DataAsync(version.DataId, cancel).ConfigureAwait(false) };
            yield break;
        }

        byte[] prefix = KeySchema.Parts(version.UploadId.Span);
        await foreach (PartRow part in RowsAsync(prefix, PartRow.Parser, cancel).ConfigureAwait(false))
            yield return new RestoreBody { Part = part, Data = await DataAsync(part.DataId, cancel).ConfigureAwait(false) };
    }

    private async Task<DataRow?> DataAsync(ByteString id, CancellationToken cancel) => id.IsEmpty ? null
        : await RowAsync(KeySchema.Data(id.Span), DataRow.Parser, cancel).ConfigureAwait(false)
            ?? throw new InvalidDataException("its data record is missing");

    private async Task<DataLocation?> LocationAsync(BackupItem item, CancellationToken cancel)
        => await LockedAsync(() => snapshot.Locations.FindAsync(item.Row.DataId.Memory, cancel), cancel)
            .ConfigureAwait(false) is { } row
            ? ManifestFormat.ReadLocation(row.Value.Span) : null;

    private async Task<T?> RowAsync<T>(byte[] key, MessageParser<T> parser, CancellationToken cancel)
        where T : class, IMessage<T>
        => await LockedAsync(() => snapshot.Rows.FindAsync(key, cancel), cancel).ConfigureAwait(false) is { } row
            ? parser.ParseFrom(row.Value.Span)
            : null;

    private async IAsyncEnumerable<T> RowsAsync<T>(
        byte[] prefix, MessageParser<T> parser, [EnumeratorCancellation] CancellationToken cancel)
        where T : IMessage<T>
    {
        IAsyncEnumerator<TableRow> rows = snapshot.Rows.ScanAsync(prefix, cancel).GetAsyncEnumerator(cancel);
        await using (rows.ConfigureAwait(false))
        {
            while (await LockedAsync(() => rows.MoveNextAsync().AsTask(), cancel).ConfigureAwait(false))
                yield return parser.ParseFrom(rows.Current.Value.Span);
        }
    }

    private async Task<T> LockedAsync<T>(Func<Task<T>> read, CancellationToken cancel)
    {
        await _lock.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return await read().ConfigureAwait(false);
        }
        finally
        {
            _lock.Release();
        }
    }
}

using System.Runtime.CompilerServices;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>What an operator wants back.</summary>
/// <param name="Bucket">In the snapshot.</param>
/// <param name="Key">One key; null for all with the prefix.</param>
/// <param name="Prefix">Of the keys.</param>
/// <param name="Target">The bucket that gets them.</param>
/// <param name="MakesCurrent">True to put what was current on top of what came since.</param>
public sealed record WantedObjects(string Bucket, string? Key, string Prefix, string Target, bool MakesCurrent);

/// <summary>Reads single versions of a snapshot, and only the blocks and pieces that they need. Thread-safe.</summary>
public sealed class SnapshotObjects(OpenSnapshot snapshot) : IDisposable
{
    // A smaller version goes in one request. For a larger one the node first says whether it wants the bytes.
    private const int SmallBytesMax = 128 << 10;

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>All versions and delete markers that are wanted, by key and newest first.</summary>
    /// <exception cref="RepositoryException">The snapshot lacks the bucket.</exception>
    public async IAsyncEnumerable<RestoreHead> FindAsync(WantedObjects wanted, [EnumeratorCancellation] CancellationToken cancel)
    {
        BucketRow found = await RowAsync(KeySchema.Bucket(wanted.Bucket), BucketRow.Parser, cancel).ConfigureAwait(false)
            ?? throw new RepositoryException(
            $"snapshot {snapshot.Note.Number} has no bucket {wanted.Bucket}; check the name, or try another snapshot with --at");
        var bucket = new BucketRow { Id = found.Id, Name = found.Name, Keys = { found.Keys } };
        BucketAccess access = await AccessOfAsync(found, cancel).ConfigureAwait(false);
        byte[] prefix = wanted.Key is null
            ? KeySchema.VersionsFrom(bucket.Id, KeySchema.Escape(wanted.Prefix)) : KeySchema.VersionsOf(bucket.Id, wanted.Key);
        string? before = null;
        await foreach (VersionRow version in RowsAsync(prefix, VersionRow.Parser, cancel).ConfigureAwait(false))
        {
            UploadRow? upload = version.UploadId.IsEmpty
                ? null : await RowAsync(KeySchema.Upload(version.UploadId.Span), UploadRow.Parser, cancel).ConfigureAwait(false);
            yield return new RestoreHead
            {
                ClusterId = snapshot.Note.ClusterId,
                Bucket = bucket,
                Closed = access.Export(found, version),
                Version = version,
                Target = wanted.Target,
                WasCurrent = version.Key != before && !version.DeleteMarker,
                Polls = true,
                MakeCurrent = wanted.MakesCurrent,
                ChecksumAlgorithm = upload?.ChecksumAlgorithm ?? default,
                ChecksumType = upload?.ChecksumType ?? default,
            };
            before = version.Key;
        }
    }

    /// <summary>The stream of a version, as restore.proto draws it. Each stretch is read when the one before was taken.</summary>
    /// <exception cref="InvalidDataException">The snapshot lacks something of it.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> StreamAsync(
        RestoreHead head, [EnumeratorCancellation] CancellationToken cancel)
    {
        byte[] waiting = RestoreFeed.Frame(head);
        if (head.Version is { Size: > SmallBytesMax } or { DeleteMarker: true } or { Remote: not null })
        {
            yield return waiting;
            waiting = [];
        }

        if (head.Version.Remote is not null)
            throw new InvalidDataException("its bytes were still in the store that the cluster moved from");
        await foreach (RestoreBody body in BodiesAsync(head.Version, cancel).ConfigureAwait(false))
        {
            waiting = [.. waiting, .. RestoreFeed.Frame(body)];
            BackupItem? item = body.Data is null ? null : new BackupItem(body.Data, head.Bucket);
            DataLocation? place = item is null ? null : await PlaceAsync(item, cancel).ConfigureAwait(false);
            for (int piece = 0; piece < item?.Pieces; piece++)
            {
                PackSlot slot = KnownPieces.SlotOf(place, item, piece)
                    ?? throw new InvalidDataException("the cluster could not read it when the snapshot was made");
                byte[] key = PackIndex.KeyOf(item, piece);
                ReadOnlyMemory<byte> bytes = await InTurnAsync(() => snapshot.Packs.ReadAsync(slot, key, cancel), cancel)
                    .ConfigureAwait(false);
                yield return waiting.Length == 0 ? bytes : (byte[])[.. waiting, .. bytes.Span];
                waiting = [];
            }

            yield return waiting;
            waiting = [];
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _turn.Dispose();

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

        await foreach (
            PartRow part in RowsAsync(KeySchema.Parts(version.UploadId.Span), PartRow.Parser, cancel).ConfigureAwait(false))
            yield return new RestoreBody { Part = part, Data = await DataAsync(part.DataId, cancel).ConfigureAwait(false) };
    }

    private async Task<DataRow?> DataAsync(ByteString id, CancellationToken cancel) => id.IsEmpty ? null
        : await RowAsync(KeySchema.Data(id.Span), DataRow.Parser, cancel).ConfigureAwait(false)
            ?? throw new InvalidDataException("its data row is missing");

    private async Task<DataLocation?> PlaceAsync(BackupItem item, CancellationToken cancel)
        => await InTurnAsync(() => snapshot.Places.FindAsync(item.Row.DataId.Memory, cancel), cancel)
            .ConfigureAwait(false) is { } row
            ? NoteFormat.ReadPlace(row.Value.Span) : null;

    private async Task<T?> RowAsync<T>(byte[] key, MessageParser<T> parser, CancellationToken cancel)
        where T : class, IMessage<T>
        => await InTurnAsync(() => snapshot.Rows.FindAsync(key, cancel), cancel).ConfigureAwait(false) is { } row
            ? parser.ParseFrom(row.Value.Span)
            : null;

    private async IAsyncEnumerable<T> RowsAsync<T>(
        byte[] prefix, MessageParser<T> parser, [EnumeratorCancellation] CancellationToken cancel)
        where T : IMessage<T>
    {
        IAsyncEnumerator<TableRow> rows = snapshot.Rows.ScanAsync(prefix, cancel).GetAsyncEnumerator(cancel);
        await using (rows.ConfigureAwait(false))
        {
            while (await InTurnAsync(() => rows.MoveNextAsync().AsTask(), cancel).ConfigureAwait(false))
                yield return parser.ParseFrom(rows.Current.Value.Span);
        }
    }

    private async Task<T> InTurnAsync<T>(Func<Task<T>> read, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return await read().ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }
}

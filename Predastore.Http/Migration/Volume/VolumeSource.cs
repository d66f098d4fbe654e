using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Http.Migration.Volume;

/// <summary>The drives of a stopped MinIO as the source of a migration. One drive is the case 1+0. Thread-safe.</summary>
internal sealed class VolumeSource(MinioAccess access, MinioKms kms, TimeProvider time) : IReclaimableSource
{
    // Not the page size of the scan, so that the pages of the verification end at other keys.
    private const int VerificationPageRows = 701;

    private readonly VolumeDeletion _deletion = new(access, kms);
    private readonly RecentKeys _recent = new(time);

    public bool IsOnDrives => true;

    // A page ends only between keys, because one file has all versions of a key.
    public Task<RemotePage> ListAsync(
        string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel)
        => RunAsync(async store =>
        {
            StoredPage page = await store.ListAsync(bucket, prefix, next as string ?? after, limit, cancel);
            return new RemotePage([.. page.Keys.SelectMany(key => VolumeHeaders.Listed(bucket, key, kms))], page.Last);
        }, cancel);

    public async Task<VerificationPage> ListForVerificationAsync(
        string bucket, bool history, string cursor, CancellationToken cancel)
    {
        RemotePage page = await ListAsync(bucket, "", cursor, null, VerificationPageRows, cancel);
        IEnumerable<ListedVersion> current = page.Versions.DistinctBy(one => one.Key).Where(one => !one.DeleteMarker)
            .Select(one => new ListedVersion(one) { Id = VersionId.Null });
        return new VerificationPage(history ? page.Versions : [.. current], page.Next as string ?? "");
    }

    public IMigrationSource CurrentOnly() => throw new NotSupportedException("An import copies all versions of MinIO's drives.");

    public Task<IReadOnlyList<ListedVersion>?> ReadKeyAsync(string bucket, string key, CancellationToken cancel)
        => RunAsync<IReadOnlyList<ListedVersion>?>(
            async store => VolumeHeaders.Listed(bucket, await store.ReadKeyAsync(bucket, key, isStrict: true, cancel), kms),
            cancel);

    // A probe would record the entry for good, so a doubt fails it.
    public async Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel)
        => (await ReadKeyAsync(bucket, key, cancel))!.ElementAtOrDefault(0) is var current && current is { IsDoubtful: true }
            ? throw new RemoteStoreException(RemoteStoreFault.Unreadable, current.Doubt)
            : current;

    public Task<Func<string, bool>?> FindWeakestKeysAsync(CancellationToken cancel)
        => RunAsync<Func<string, bool>?>(async store =>
        {
            (MinioShape shape, DriveMap map) = ((await access.OpenAsync(cancel)).Shape, await store.Calls.MapAsync(cancel));
            DriveSlot[][] weakest =
                map.Sets.GroupBy(shape.SpareOf).Where(sets => sets.Key >= 0).MinBy(sets => sets.Key)?.ToArray() ?? [];
            return weakest.Length < map.Sets.Count() && weakest.Any(set => set.Any(drive => !drive.IsComplete))
                ? key => map.SetsOf(key).Any(weakest.Contains)
                : null;
        }, cancel);

    public async Task<RemoteObject> OpenAsync(RemoteVersion version, bool withBytes, CancellationToken cancel)
    {
        OpenVersion open = await FindVersionAsync(version, cancel);
        RemoteObject found = Decode(() => VolumeHeaders.Read(open.Voted.Version, open.Keys));
        return withBytes
            ? found with { Body = await ReadAsync(open, 0, open.Voted.Version.Size, confirms: false, cancel) }
            : found;
    }

    public async Task<IReadOnlyList<PartRow>> PartsAsync(RemoteVersion version, CancellationToken cancel)
        => [.. (await FindVersionAsync(version, cancel)).Voted.Version.Parts
            .Select(part => new PartRow { Number = part.Number, Size = (ulong)part.Size })];

    public async Task<Stream> ReadAsync(RemoteVersion version, long offset, long length, CancellationToken cancel)
        => await ReadAsync(await FindVersionAsync(version, cancel), offset, length, confirms: false, cancel);

    public async Task<Stream> ReadConfirmedAsync(RemoteVersion version, CancellationToken cancel)
        => await ReadAsync(await FindVersionAsync(version, cancel), 0, (long)version.Listed.Size, confirms: true, cancel);

    public Task<ReclaimTerms> GetReclaimTermsAsync(MigrationRow migration, CancellationToken cancel)
        => RunAsync(store => _deletion.GetTermsAsync(store, migration, cancel), cancel);

    public Task<LeftoverPage> ListLeftoversAsync(MigrationRow migration, string after, int limit, CancellationToken cancel)
        => RunAsync(store => _deletion.ListAsync(store, migration, after, limit, cancel), cancel);

    public Task<string?[]> DeleteAsync(MigrationRow migration, IReadOnlyList<Leftover> keys, CancellationToken cancel)
        => RunAsync(store => VolumeDeletion.DeleteAsync(store, migration, keys, cancel), cancel);

    private static RemoteStoreException Unreadable(InvalidDataException error)
        => new(RemoteStoreFault.Unreadable, $"MinIO's drives cannot give this version: {SafeText.Line(error.Message)}.", error);

    private static T Decode<T>(Func<T> decode)
    {
        try
        {
            return decode();
        }
        catch (InvalidDataException error)
        {
            throw Unreadable(error);
        }
    }

    // Reads the first block at once, so that a client gets an error response instead of a broken connection.
    private async Task<Stream> ReadAsync(OpenVersion open, long offset, long length, bool confirms, CancellationToken cancel)
    {
        var shards = new ShardReader(open.Store.Calls, open.Bucket, open.Key, open.Voted) { Confirms = confirms };
        var body = new Body(
            new PieceReader(
                new VersionReader(shards, open.Voted.Version, open.Keys).ReadAsync(offset, length, CancellationToken.None)),
            () => _recent.Forget(open.Key));
        try
        {
            _ = await body.ReadAsync(Memory<byte>.Empty, cancel);
            return body;
        }
        catch
        {
            await body.DisposeAsync();
            throw;
        }
    }

    private Task<OpenVersion> FindVersionAsync(RemoteVersion wanted, CancellationToken cancel) => RunAsync(async store =>
    {
        (string bucket, ListedVersion listed) = (wanted.Bucket, wanted.Listed);
        StoredKey key = _recent.Find(bucket, listed.Key) ?? await store.ReadKeyAsync(bucket, listed.Key, isStrict: false, cancel);
        if (Find(key) is not ({ } voted, { IsDoubtful: false }))
        {
            // This throws if drives are offline, which is no fault of the version.
            key = await store.ReadKeyAsync(bucket, listed.Key, isStrict: true, cancel);
            voted = Find(key) switch
            {
                (_, { IsDoubtful: true } entry) => throw new RemoteStoreException(RemoteStoreFault.Unreadable, entry.Doubt),
                ({ } found, _) => found,
                _ when key.Damage is { } damage
                    => throw new RemoteStoreException(
                        RemoteStoreFault.Unreadable, SafeText.Line(VolumeHeaders.DamageText(damage))),
                _ => throw new RemoteStoreException(RemoteStoreFault.Gone, "MinIO's drives no longer have this version."),
            };
        }

        _recent.Add(bucket, key);
        return new OpenVersion(store, bucket, key, voted, KeysOf(wanted, voted.Version));

        (VotedVersion? Voted, ListedVersion? Entry) Find(StoredKey stored)
            => stored.Versions.FirstOrDefault(one => one.Version.Id == listed.Id) is { } one
                && VolumeHeaders.Listed(bucket, listed.Key, one, kms) is var entry && (entry.IsDoubtful || entry.IsSame(listed))
                && (stored.Damage is null || entry.IsDoubtful)
                ? (one, entry)
                : (null, null);
    }, cancel);

    private MinioKeys? KeysOf(RemoteVersion wanted, XlVersion version)
    {
        if (version.Encryption != "SSE-C")
            return version.Encryption is null
                ? null
                : Decode(() => new MinioKeys(wanted.Bucket, wanted.Listed.Key, version, kms, []));
        try
        {
            if (wanted.Key is { } key)
                return new MinioKeys(wanted.Bucket, wanted.Listed.Key, version, kms, key.Bytes);
        }
        catch (InvalidDataException)
        {
            // The client has another key.
        }

        throw new RemoteStoreException(
            RemoteStoreFault.NeedsKey,
            "This version is encrypted with a customer-provided key (SSE-C). Read it once from this cluster with that key.");
    }

    private async Task<T> RunAsync<T>(Func<MinioStore, Task<T>> read, CancellationToken cancel)
    {
        try
        {
            return await read((await access.OpenAsync(cancel)).Store);
        }
        catch (MinioVolumeException error)
        {
            throw new RemoteStoreException(RemoteStoreFault.Unusable, $"MinIO's drives: {SafeText.Line(error.Message)}.", error);
        }
    }

    private sealed record OpenVersion(MinioStore Store, string Bucket, StoredKey Key, VotedVersion Voted, MinioKeys? Keys);

    private sealed class Body(PieceReader pieces, Action onFailure) : ForwardStream
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                return await pieces.ReadAsync(buffer, cancellationToken);
            }
            catch (InvalidDataException error)
            {
                onFailure();
                throw Unreadable(error);
            }
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                pieces.Dispose();
            base.Dispose(disposing);
        }
    }
}

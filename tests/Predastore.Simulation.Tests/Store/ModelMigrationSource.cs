using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;

namespace Predastore.Simulation.Tests.Store;

/// <summary>A version in the model of a source.</summary>
internal sealed class SourceEntry(ListedVersion listed, byte[][] parts)
{
    public ListedVersion Listed => listed;

    public byte[][] Parts => parts;

    public VersionRow Headers { get; } = new() { Size = listed.Size, Attributes = new Attributes { ContentType = "text/old" } };

    /// <summary>What a read sends. A test may make it lie.</summary>
    public byte[] Body { get; set; } = [.. parts.SelectMany(part => part)];

    /// <summary>The key of a client that opens it; empty for none.</summary>
    public byte[] Key { get; set; } = [];

    public bool HasOpaqueEtag { get; set; }

    /// <summary>Thrown by each call for this version.</summary>
    public RemoteStoreException? Fault { get; set; }

    /// <summary>True while the store cannot vouch for it, as if too few of its drives responded.</summary>
    public bool IsDoubtful { get; set; }

    /// <summary>True once its bytes were read a second time, to confirm a copy.</summary>
    public bool IsConfirmed { get; set; }

    /// <summary>What a listing shows now.</summary>
    public ListedVersion Show()
        => IsDoubtful ? new(listed) { DeleteMarker = false, Doubt = "It is undecided." } : listed.Clone();
}

/// <summary>
/// The buckets of an S3 store with the oddities of MinIO: it hides p/x behind p, and begins a key again if a marker is gone.
/// </summary>
internal sealed class SourceBuckets
{
    private static readonly Comparer<string> Order = Comparer<string>.Create(KeyRange.Compare);

    private Dictionary<string, SortedDictionary<string, List<SourceEntry>>> _buckets = [];
    private int _ids;

    /// <summary>Entries of a page at most.</summary>
    public int PageMax { get; set; } = 1000;

    /// <summary>True for the keys that a listing omits, unless its prefix is the key. The second listings show them.</summary>
    public Func<string, bool> Omits { get; set; } = static _ => false;

    /// <summary>May change what the second listing of the current objects shows.</summary>
    public Func<IEnumerable<ListedVersion>, IEnumerable<ListedVersion>> Distort { get; set; } = static listed => listed;

    /// <summary>True if a request for one key gives whole seconds, as a HEAD response does.</summary>
    public bool RoundsTimes { get; set; }

    /// <summary>Names the state of the store. Nothing is deleted under a consent with another mark.</summary>
    public string Mark { get; set; } = "0";

    /// <summary>The creation times that it reports, by bucket.</summary>
    public Dictionary<string, long> CreatedMs { get; } = [];

    /// <summary>Empties all buckets, as a start without the volume does. Returns what gives the data back.</summary>
    public Action Lose()
    {
        Dictionary<string, SortedDictionary<string, List<SourceEntry>>> lost = _buckets;
        _buckets = [];
        return () => _buckets = lost;
    }

    /// <summary>A copy that keeps the present versions, whatever is deleted here.</summary>
    public SourceBuckets Snapshot()
    {
        var copy = new SourceBuckets();
        foreach (string bucket in _buckets.Keys)
        {
            foreach (SourceEntry entry in All(bucket))
                copy.Of(bucket, entry.Listed.Key).Add(entry);
        }

        return copy;
    }

    /// <summary>The versions of a key, newest first.</summary>
    public List<SourceEntry> Of(string bucket, string key)
        => KeysOf(bucket).TryGetValue(key, out List<SourceEntry>? versions) ? versions : KeysOf(bucket)[key] = [];

    public IEnumerable<SourceEntry> All(string bucket) => KeysOf(bucket).Values.SelectMany(versions => versions);

    /// <summary>Of the objects that a listing shows.</summary>
    public int CurrentCount(string bucket)
        => KeysOf(bucket).Count(key => key.Value is [{ Listed.DeleteMarker: false }, ..] && !IsHidden(bucket, key.Key));

    /// <summary>Writes a version; without parts a delete marker.</summary>
    public SourceEntry Put(string bucket, string key, bool isNull, long modifiedMs, params byte[][] parts)
    {
        string etag = parts.Length switch
        {
            0 => "",
            1 => Md5(parts[0]),
            _ => $"{Md5([.. parts.SelectMany(MD5.HashData)])}-{parts.Length}",
        };
        var listed = new ListedVersion
        {
            Key = key,
            Id = isNull ? VersionId.Null : $"old-{++_ids}",
            DeleteMarker = parts.Length == 0,
            Etag = etag,
            Size = (ulong)parts.Sum(part => part.Length),
            ModifiedMs = modifiedMs,
        };
        Of(bucket, key).RemoveAll(one => one.Listed.Id == listed.Id);
        Of(bucket, key).Insert(0, new SourceEntry(listed, parts));
        return Of(bucket, key)[0];
    }

    public RemotePage List(string bucket, string prefix, string after, object? next, int limit)
    {
        (string Key, string Id)? marker = ((string, string)?)next;
        List<ListedVersion> page = [];
        foreach ((string key, List<SourceEntry> versions) in KeysOf(bucket))
        {
            bool isPassed = marker is { } at ? KeyRange.Compare(key, at.Key) < 0 : KeyRange.Compare(key, after) <= 0;
            if (isPassed || !key.StartsWith(prefix, StringComparison.Ordinal) || IsHidden(bucket, key)
                || (key != prefix && Omits(key)))
                continue;
            foreach (SourceEntry entry in versions.Skip(
                key == marker?.Key ? versions.FindIndex(one => one.Listed.Id == marker.Value.Id) + 1 : 0))
            {
                if (page.Count == Math.Min(limit, PageMax))
                    return new RemotePage(page, (page[^1].Key, page[^1].Id));
                page.Add(entry.Show());
            }
        }

        return new RemotePage(page, null);
    }

    /// <summary>Backwards, and with tokens that are no keys.</summary>
    public VerificationPage ListAgain(string bucket, bool history, string cursor)
    {
        IEnumerable<ListedVersion> all = KeysOf(bucket).Reverse().Where(key => !IsHidden(bucket, key.Key))
            .SelectMany(key => history ? key.Value : key.Value.Take(1).Where(one => !one.Listed.DeleteMarker))
            .Select(one => new ListedVersion(one.Show()) { Id = history ? one.Listed.Id : VersionId.Null });
        ListedVersion[] page = [.. (history ? all : Distort(all)).Skip(cursor.Length * PageMax).Take(PageMax)];
        return new VerificationPage(page, page.Length == PageMax ? cursor + "+" : "");
    }

    /// <summary>The current version of a key, even of a hidden one.</summary>
    public ListedVersion? Find(string bucket, string key) => Of(bucket, key) switch
    {
        [] => null,
        [{ IsDoubtful: true }, ..] => throw Undecided(),
        [{ Listed: var one }, ..] => new(one) { ModifiedMs = RoundsTimes ? one.ModifiedMs / 1000 * 1000 : one.ModifiedMs },
    };

    public void RequireMark(MigrationRow migration)
    {
        if (migration.Reclaim.Consent.SourceMark != Mark)
            throw new RemoteStoreException(RemoteStoreFault.Unusable, "The source has run since the consent.");
    }

    public SourceEntry Require(RemoteVersion version)
    {
        SourceEntry entry = Of(version.Bucket, version.Listed.Key)
            .Find(one => one.Listed.Id == version.Listed.Id && one.Listed.Etag == version.Listed.Etag
                && (one.IsDoubtful || !one.Listed.DeleteMarker))
            ?? throw new RemoteStoreException(RemoteStoreFault.Gone, "The old store no longer has it.");
        if (entry.IsDoubtful)
            throw Undecided();
        if (entry.Key.Length > 0 && version.Key?.Bytes.SequenceEqual(entry.Key) != true)
            throw new RemoteStoreException(
                version.Key is null ? RemoteStoreFault.NeedsKey : RemoteStoreFault.Unreadable, "It needs its key.");
        return entry.Fault is null ? entry : throw entry.Fault;
    }

    private static RemoteStoreException Undecided() => new(RemoteStoreFault.Unreadable, "It is undecided.");

    private static string Md5(byte[] bytes) => Convert.ToHexStringLower(MD5.HashData(bytes));

    private bool IsHidden(string bucket, string key)
        => key.LastIndexOf('/') is > 0 and var slash && KeysOf(bucket).GetValueOrDefault(key[..slash]) is { Count: > 0 };

    private SortedDictionary<string, List<SourceEntry>> KeysOf(string bucket)
        => _buckets.TryGetValue(bucket, out SortedDictionary<string, List<SourceEntry>>? keys)
            ? keys
            : _buckets[bucket] = new(Order);
}

/// <summary>The connection of one node to the model of a source.</summary>
/// <param name="buckets">The store.</param>
/// <param name="travel">The network path of a request, and of its response. It may wait or throw.</param>
internal sealed class ModelMigrationSource(SourceBuckets buckets, Func<Task> travel) : IReclaimableSource
{
    /// <summary>May change bytes on their way.</summary>
    public Func<byte[], byte[]> Damage { get; set; } = static bytes => bytes;

    /// <summary>Called with the migration and the key as it was listed, just before each of its versions is deleted.</summary>
    public Action<MigrationRow, Leftover> Deleting { get; init; } = static (_, _) => { };

    /// <summary>May add to a key that is listed for its deletion.</summary>
    public Func<Leftover, Leftover> Amend { get; set; } = static key => key;

    public bool IsOnDrives { get; init; }

    public Func<string, bool>? IsWeak { get; init; }

    public Task<Func<string, bool>?> FindWeakestKeysAsync(CancellationToken cancel) => Task.FromResult(IsWeak);

    public Task<IReadOnlyDictionary<string, long>> ListCreationTimesAsync(CancellationToken cancel)
        => Task.FromResult<IReadOnlyDictionary<string, long>>(buckets.CreatedMs);

    public Task<RemotePage> ListAsync(
        string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel)
        => AskAsync(() => buckets.List(bucket, prefix, after, next, limit), cancel);

    public Task<VerificationPage> ListForVerificationAsync(string bucket, bool history, string cursor, CancellationToken cancel)
        => AskAsync(() => buckets.ListAgain(bucket, history, cursor), cancel);

    public IMigrationSource CurrentOnly() => throw new NotSupportedException("The model always gives all versions.");

    public Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel)
        => AskAsync(() => buckets.Find(bucket, key), cancel);

    public Task<RemoteObject> OpenAsync(RemoteVersion version, bool withBytes, CancellationToken cancel) => AskAsync(
        () => new RemoteObject(buckets.Require(version).Headers.Clone())
        {
            HasOpaqueEtag = buckets.Require(version).HasOpaqueEtag,
            Body = withBytes ? new MemoryStream(Damage(buckets.Require(version).Body)) : null,
        },
        cancel);

    // The numbers have gaps.
    public Task<IReadOnlyList<PartRow>> PartsAsync(RemoteVersion version, CancellationToken cancel)
        => AskAsync<IReadOnlyList<PartRow>>(
        () => [.. buckets.Require(version)
            .Parts.Select((part, i) => new PartRow { Number = (uint)((2 * i) + 1), Size = (ulong)part.Length })],
        cancel);

    public Task<Stream> ReadAsync(RemoteVersion version, long offset, long length, CancellationToken cancel) => AskAsync<Stream>(
        () => new MemoryStream(Damage([.. buckets.Require(version).Body.Skip((int)offset).Take((int)length)])), cancel);

    public Task<ReclaimTerms> GetReclaimTermsAsync(MigrationRow migration, CancellationToken cancel)
        => AskAsync(() => new ReclaimTerms(buckets.Mark), cancel);

    public async Task<LeftoverPage> ListLeftoversAsync(MigrationRow migration, string after, int limit, CancellationToken cancel)
    {
        buckets.RequireMark(migration);
        WholeKeys<ListedVersion> page = await SourceListing.ReadAsync(this, migration.Bucket, after, limit, cancel);
        return new([.. page.Versions.GroupBy(one => one.Key).Select(key => Amend(new(key.Key, [.. key])))], page.Last);
    }

    // One request for each version, oldest first, so a failure leaves half a key.
    public async Task<string?[]> DeleteAsync(MigrationRow migration, IReadOnlyList<Leftover> keys, CancellationToken cancel)
    {
        string?[] refusals = new string?[keys.Count];
        foreach ((int index, Leftover key) in keys.Index())
        {
            foreach (ListedVersion version in key.Versions.Reverse())
                refusals[index] ??= await AskAsync(() => Delete(migration, key, version), cancel);
        }

        return refusals;
    }

    public Task<Stream> ReadConfirmedAsync(RemoteVersion version, CancellationToken cancel) => AskAsync<Stream>(
        () =>
        {
            buckets.Require(version).IsConfirmed = true;
            return new MemoryStream(buckets.Require(version).Body);
        },
        cancel);

    private string? Delete(MigrationRow migration, Leftover key, ListedVersion version)
    {
        buckets.RequireMark(migration);
        List<SourceEntry> versions = buckets.Of(migration.Bucket, key.Key);
        if (versions.Find(one => one.Listed.Id == version.Id) is not { } entry)
            return null;
        if (entry.Listed.Etag != version.Etag)
            return "It has just been changed.";
        Deleting(migration, key);
        versions.Remove(entry);
        return null;
    }

    private async Task<T> AskAsync<T>(Func<T> answer, CancellationToken cancel)
    {
        await travel();
        T result;
        lock (buckets)
            result = answer();
        await travel();
        cancel.ThrowIfCancellationRequested();
        return result;
    }
}

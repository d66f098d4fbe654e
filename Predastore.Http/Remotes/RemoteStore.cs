using System.Collections.Concurrent;
using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Remotes;

/// <summary>Another S3 store, read over HTTP. This file lists it. Thread-safe.</summary>
public sealed partial class RemoteStore : IMigrationSource, IDisposable
{
    internal const int PageBytesMax = 8 << 20;
    internal const string CurrentOnlyAdvice = "migrate only the current objects with 's3d admin move start --current-only'";

    private const int PageEntriesMax = 1000;
    private const string EmptyEtag = "d41d8cd98f00b204e9800998ecf8427e";

    private readonly ConcurrentDictionary<string, bool> _hasVersions = new(StringComparer.Ordinal);

    private RemoteStore? _currentOnly;

    internal RemoteStore(RemoteConnection line) => Line = line;

    internal RemoteConnection Line { get; }

    /// <summary>True for the source of a migration, which verifies that an unsorted listing has skipped nothing.</summary>
    internal bool TakesAnyOrder { get; init; }

    private bool IsCurrentOnly { get; init; }

    /// <summary>Connects only when it is asked something.</summary>
    /// <exception cref="RemoteStoreException">This node cannot unwrap the secret.</exception>
    public static RemoteStore Open(RemoteRow row, MasterKeys masters, TimeProvider time)
    {
        try
        {
            var line = new RemoteConnection(row, RemoteSecrets.Of(row, masters), time, RemoteSockets.IsLinkLocal);
            return new RemoteStore(line) { TakesAnyOrder = true };
        }
        catch (KeyUnwrapException error)
        {
            throw new RemoteStoreException(
                RemoteStoreFault.Unusable, $"This node cannot read the secret of the remote {row.Name}: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async Task<SourcePage> ListAsync(
        string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel)
    {
        Place place = next as Place ?? new Place(prefix, after, null);

        // MinIO refuses a marker that lacks the prefix.
        bool isWithin = place.After.Length > 0 && place.After.StartsWith(prefix, StringComparison.Ordinal);
        if (!isWithin && KeyRange.Compare(place.After, prefix) > 0)
            return new SourcePage([], null);
        RemoteResponse answer = await PageAsync(bucket, place, isWithin ? place.After : null, limit, cancel);
        if (IsBadName(answer) && next is null)
        {
            // MinIO refuses "//", "." and ".." in prefixes and markers. Ask for more, and leave out what is not wanted.
            if (prefix[SoundLength(prefix)..] is not ("" or "." or ".."))
                return new SourcePage([], null);
            place = place with { Prefix = prefix[..SoundLength(prefix)] };
            string start = place.After[..SoundLength(place.After)].TrimEnd('/');
            answer = await PageAsync(bucket, place, start.Length > place.Prefix.Length && isWithin ? start : null, limit, cancel);
        }

        RemoteListing listing = await ListingOfAsync(answer, bucket, place.Prefix, allowsMarker: false, cancel);
        if (listing.Next is not null && listing.Next == place.Markers)
            throw SamePage(bucket);
        bool isBeyond = listing.Versions is [.., var last] && !HasPrefix(last) && KeyRange.Compare(last.Key, prefix) > 0;
        return new SourcePage(
            [.. listing.Versions.Where(one => HasPrefix(one) && KeyRange.Compare(one.Key, place.After) > 0)],
            listing.Next is null || isBeyond ? null : place with { Markers = listing.Next })
        {
            WasUnsorted = listing.WasUnsorted,
        };

        bool HasPrefix(ListedVersion one) => one.Key.StartsWith(prefix, StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public async Task<SecondPage> ListAgainAsync(string bucket, bool history, string cursor, CancellationToken cancel)
    {
        var listing = new SecondListing(this, bucket);
        bool hasVersions = await HasVersionsAsync(bucket, cancel);
        return !history ? await listing.CurrentAsync(cursor, hasVersions, cancel)
            : hasVersions ? await listing.HistoryAsync(cursor, cancel)
            : new SecondPage([], "");
    }

    /// <inheritdoc/>
    public IMigrationSource CurrentOnly()
        => _currentOnly ??= new RemoteStore(Line) { IsCurrentOnly = true, TakesAnyOrder = TakesAnyOrder };

    /// <inheritdoc/>
    public async Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel)
    {
        RemoteResponse answer = await StoredAsync(RemoteCall.Of(bucket, key) with { IsHead = true }, null, cancel);
        bool isMarker = answer.Status == 404 && answer["x-amz-delete-marker"] == "true";

        // SeaweedFS answers for the name of a directory with an empty ETag.
        if ((isMarker && IsCurrentOnly) || (answer.IsOk && answer["ETag"] == "\"\"" && SizeOf(answer) == 0))
            return null;
        if (!answer.IsOk && !isMarker)
            return answer.Code == "NoSuchKey" || IsBadName(answer)
                ? null
                : throw await FaultAsync(answer, bucket, "read", cancel);
        var found = new ListedVersion
        {
            Key = key,
            Id = !IsCurrentOnly && answer["x-amz-version-id"] is { Length: > 0 } id ? id : VersionId.Null,
            DeleteMarker = isMarker,
            Size = isMarker ? 0 : SizeOf(answer) ?? throw Unreadable("The old store does not tell the size of this version."),
            Etag = isMarker ? "" : ETags.Bare(answer["ETag"] ?? ""),
            StorageClass = answer["x-amz-storage-class"] is { } name and not "STANDARD" ? name : "",

            // MinIO tells no time of a delete marker.
            ModifiedMs = HttpDate.TryParse(answer["Last-Modified"], out long ms) ? Math.Max(0, ms)
                : Line.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        return RemoteListing.HasPlainNames(found)
            ? found
            : throw Unreadable("The id, ETag or storage class of this version is too long, or no ASCII.");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _currentOnly?.Dispose();
        Line.Dispose();
    }

    internal static bool IsBadName(RemoteResponse answer)
        => answer.Code is "XMinioInvalidObjectName" or "XMinioInvalidResourceName" or "KeyTooLongError";

    internal async Task<RemoteListing> ListingOfAsync(
        RemoteResponse answer, string bucket, string prefix, bool allowsMarker, CancellationToken cancel)
    {
        RemoteListing listing;
        try
        {
            listing = answer.IsOk
                ? RemoteListing.Read(answer.Document, prefix, allowsMarker)
                : throw Line.Refusal(answer, $"list the bucket {bucket}");
            if (listing.WasUnsorted && !TakesAnyOrder)
                throw new InvalidDataException("its keys are out of order");
        }
        catch (InvalidDataException error)
        {
            throw Untrusted(bucket, error);
        }

        foreach (ListedVersion[] some in listing.Versions.Where(one => one is { DeleteMarker: false, Etag: "" })
            .Chunk(HeadsAtOnce))
            await Task.WhenAll(some.Select(one => AddEtagAsync(bucket, one, cancel)));
        return listing;
    }

    internal RemoteStoreException Untrusted(string bucket, InvalidDataException error)
        => Line.Unusable($"sends a listing of the bucket {bucket} that cannot be trusted: {error.Message}", error);

    internal RemoteStoreException SamePage(string bucket)
        => Line.Unusable($"sends the same page of the bucket {bucket} again and again. Look at its log");

    // The length of the text before the first name between slashes that is empty, "." or "..".
    private static int SoundLength(string text)
    {
        int at = 0;
        foreach (string name in text.Split('/'))
        {
            if (name.Trim() is "." or ".." || (name.Length == 0 && at < text.Length))
                return at;
            at += name.Length + 1;
        }

        return text.Length;
    }

    // SeaweedFS lists empty objects without an ETag. If a version cannot be read, its copy reports why.
    private async Task AddEtagAsync(string bucket, ListedVersion listed, CancellationToken cancel)
    {
        if (listed.Size == 0)
        {
            listed.Etag = EmptyEtag;
            return;
        }

        RemoteCall call = RemoteCall.Of(bucket, listed.Key).With("versionId", listed.IsNull ? null : listed.Id);
        RemoteResponse answer = await Line.SendAsync(call with { IsHead = true }, cancel);
        if (answer.Status is 408 or 429 or >= 500)
            throw Line.Refusal(answer, $"read an object of the bucket {bucket}");
        if (answer.IsOk && ETags.Bare(answer["ETag"] ?? "") is var etag
            && RemoteListing.HasPlainNames(new ListedVersion { Etag = etag }))
            listed.Etag = etag;
    }

    // After a restart a version may be asked for before a listing.
    private async Task<bool> HasVersionsAsync(string bucket, CancellationToken cancel)
    {
        if (!IsCurrentOnly && !_hasVersions.ContainsKey(bucket))
            await ListAsync(bucket, "", "", null, 1, cancel);
        return !IsCurrentOnly && _hasVersions.GetValueOrDefault(bucket, true);
    }

    private async Task<RemoteResponse> PageAsync(string bucket, Place place, string? start, int limit, CancellationToken cancel)
    {
        RemoteCall call = (RemoteCall.Of(bucket) with { BytesMax = PageBytesMax })
            .With("encoding-type", "url")
            .With("prefix", place.Prefix.Length > 0 ? place.Prefix : null)
            .With("max-keys", Math.Clamp(limit, 1, PageEntriesMax).ToString(CultureInfo.InvariantCulture));
        if (!IsCurrentOnly && _hasVersions.GetValueOrDefault(bucket, true))
        {
            RemoteCall all = call.With("versions").With("key-marker", place.Markers?.Key ?? start);
            RemoteResponse answer = await Line.SendAsync(all.With("version-id-marker", place.Markers?.Version), cancel);
            if (answer.Document?.Name == RemoteListing.OfVersions)
                _hasVersions[bucket] = true;
            if (!answer.IsUnsupported && answer.Document?.Name != RemoteListing.OfObjects)
                return answer;

            // A list of the current objects would silently lose the history.
            RemoteResponse versioning = await Line.SendAsync(RemoteCall.Of(bucket).With("versioning"), cancel);
            bool isOff = versioning.IsUnsupported
                || (versioning is { IsOk: true, Document: { } state } && state["Status"] is null);
            if (!isOff || _hasVersions.GetValueOrDefault(bucket))
            {
                string why = answer.IsOk ? "it answers in another form than S3" : answer.Words;
                throw Line.Unusable($"does not list the versions of the bucket {bucket}: {why}. You can {CurrentOnlyAdvice}");
            }

            _hasVersions[bucket] = false;
        }

        call = place.Markers is null ? call.With("start-after", start) : call.With("continuation-token", place.Markers.Key);
        return await Line.SendAsync(call.With("list-type", "2"), cancel);
    }

    // Prefix is the one that the store is asked for.
    private sealed record Place(string Prefix, string After, PageMarkers? Markers);
}

using System.Collections.Concurrent;
using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Http.Outbound;
using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Remotes;

/// <summary>
/// A client for another S3 store, which hides the quirks of the common implementations. This file lists buckets, and the other
/// two read versions and their parts. Only <see cref="MinioDeletion"/> changes anything there. Thread-safe.
/// </summary>
public sealed partial class RemoteStore : IReclaimableSource, IDisposable
{
    internal const int PageBytesMax = 8 << 20;
    internal const string CurrentOnlyAdvice = "migrate only the current objects with 's3d admin migrate start --current-only'";

    private const int PageEntriesMax = 1000;
    private const string EmptyEtag = "d41d8cd98f00b204e9800998ecf8427e";

    private readonly ConcurrentDictionary<string, bool> _hasVersions = new(StringComparer.Ordinal);

    private RemoteStore? _currentOnly;

    internal RemoteStore(RemoteConnection connection) => (Connection, Health) = (connection, new RemoteHealth(connection));

    internal RemoteConnection Connection { get; }

    /// <summary>Every listing from which a key may be taken to be absent goes through this.</summary>
    internal RemoteHealth Health { get; }

    /// <summary>True for the source of a migration, whose verification finds the keys that an unsorted listing skips.</summary>
    internal bool AllowsUnsortedListings { get; init; }

    private bool IsCurrentOnly { get; init; }

    /// <summary>Creates a client. It connects on the first request.</summary>
    /// <exception cref="RemoteStoreException">This node cannot unwrap the secret, or the remote is a directory.</exception>
    public static RemoteStore Open(RemoteRow row, MasterKeys masters, TimeProvider time)
    {
        if (VolumeRemote.Is(row))
            throw new RemoteStoreException(RemoteStoreFault.Unusable, VolumeRemote.OnlyAtStart);
        try
        {
            var connection = new RemoteConnection(row, RemoteSecrets.Of(row, masters), time, AddressFilter.IsLinkLocal);
            return new RemoteStore(connection) { AllowsUnsortedListings = true };
        }
        catch (KeyUnwrapException error)
        {
            throw new RemoteStoreException(
                RemoteStoreFault.Unusable, $"This node cannot read the secret of the remote {row.Name}: {error.Message}", error);
        }
    }

    /// <summary>
    /// One page of versions and delete markers. Without ListObjectVersions, objects are listed as null versions.
    /// </summary>
    /// <param name="bucket">The bucket name.</param>
    /// <param name="prefix">Only keys with this prefix are listed.</param>
    /// <param name="after">The page starts after this key; empty to start at the first key.</param>
    /// <param name="next"><see cref="RemotePage.Next"/> of the previous page. It overrides <paramref name="after"/>.</param>
    /// <param name="limit">The maximum number of entries.</param>
    /// <param name="cancel">Cancels the request.</param>
    public async Task<RemotePage> ListAsync(
        string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel)
    {
        ListingPosition position = next as ListingPosition ?? new ListingPosition(prefix, after, null);

        // MinIO refuses a marker that lacks the prefix.
        bool markerHasPrefix = position.After.Length > 0 && position.After.StartsWith(prefix, StringComparison.Ordinal);
        if (!markerHasPrefix && KeyRange.Compare(position.After, prefix) > 0)
            return new RemotePage([], null);
        RemoteResponse response = await RequestPageAsync(
            bucket, position, markerHasPrefix ? position.After : null, limit, cancel);
        if (IsBadName(response) && next is null)
        {
            // MinIO rejects "//", "." and ".." in prefixes and markers. List a wider range, and filter the result.
            if (prefix[ValidPrefixLength(prefix)..] is not ("" or "." or ".."))
                return new RemotePage([], null);
            position = position with { Prefix = prefix[..ValidPrefixLength(prefix)] };
            string start = position.After[..ValidPrefixLength(position.After)].TrimEnd('/');
            response = await RequestPageAsync(
                bucket, position, start.Length > position.Prefix.Length && markerHasPrefix ? start : null, limit, cancel);
        }

        RemoteListing listing = await ParseListingAsync(response, bucket, position.Prefix, allowsMarker: false, cancel);
        if (listing.Next is not null && listing.Next == position.Markers)
            throw RepeatedPage(bucket);
        bool isPastPrefix = listing.Versions is [.., var last] && !HasPrefix(last) && KeyRange.Compare(last.Key, prefix) > 0;
        return new RemotePage(
            [.. listing.Versions.Where(one => HasPrefix(one) && KeyRange.Compare(one.Key, position.After) > 0)],
            listing.Next is null || isPastPrefix ? null : position with { Markers = listing.Next })
        {
            WasUnsorted = listing.WasUnsorted,
        };

        bool HasPrefix(ListedVersion one) => one.Key.StartsWith(prefix, StringComparison.Ordinal);
    }

    /// <summary>A view of the same store with only its current objects, and without version IDs.</summary>
    public RemoteStore CurrentOnly()
        => _currentOnly ??= new RemoteStore(Connection) { IsCurrentOnly = true, AllowsUnsortedListings = AllowsUnsortedListings };

    /// <summary>The current version or delete marker of a key, read without a listing; null if there is none.</summary>
    public async Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel)
    {
        RemoteResponse response = await SendForStoredBytesAsync(RemoteCall.Of(bucket, key) with { IsHead = true }, null, cancel);
        bool isMarker = response.Status == 404 && response["x-amz-delete-marker"] == "true";

        // SeaweedFS responds to the name of a directory with an empty ETag.
        if ((isMarker && IsCurrentOnly) || (response.IsOk && response["ETag"] == "\"\"" && SizeOf(response) == 0))
            return null;
        if (!response.IsOk && !isMarker)
            return response.Code == "NoSuchKey" || IsBadName(response)
                ? null
                : throw await ClassifyErrorAsync(response, bucket, "read", cancel);
        var found = new ListedVersion
        {
            Key = key,
            Id = !IsCurrentOnly && response["x-amz-version-id"] is { Length: > 0 } id ? id : VersionId.Null,
            DeleteMarker = isMarker,
            Size = isMarker ? 0 : SizeOf(response) ?? throw Unreadable("The remote does not report the size of this version."),
            Etag = isMarker ? "" : ETags.Bare(response["ETag"] ?? ""),
            StorageClass = response["x-amz-storage-class"] is { } name and not "STANDARD" ? name : "",

            // MinIO reports no time for a delete marker.
            ModifiedMs = HttpDate.TryParse(response["Last-Modified"], out long ms) ? Math.Max(0, ms)
                : Connection.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        return VersionRules.DefectOf(found) is { } defect ? throw Unreadable($"This version {defect}.") : found;
    }

    /// <inheritdoc/>
    public async Task<VerificationPage> ListForVerificationAsync(
        string bucket, bool history, string cursor, CancellationToken cancel)
    {
        var listing = new VerificationListing(this, bucket);
        bool hasVersions = await HasVersionsAsync(bucket, cancel);
        if (!history)
            return await listing.CurrentAsync(cursor, hasVersions, cancel);
        return hasVersions ? await listing.HistoryAsync(cursor, cancel) : new VerificationPage([], "");
    }

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<string, long>> ListCreationTimesAsync(CancellationToken cancel)
        => new RemoteBuckets(Connection).ListCreationTimesAsync(cancel);

    IMigrationSource IMigrationSource.CurrentOnly() => CurrentOnly();

    Task<ReclaimTerms> IReclaimableSource.GetReclaimTermsAsync(MigrationRow migration, CancellationToken cancel)
        => new MinioDeletion(this).GetTermsAsync(migration.Bucket, cancel);

    Task<LeftoverPage> IReclaimableSource.ListLeftoversAsync(
        MigrationRow migration, string after, int limit, CancellationToken cancel)
        => new MinioDeletion(this).ListAsync(migration, after, limit, cancel);

    Task<string?[]> IReclaimableSource.DeleteAsync(MigrationRow migration, IReadOnlyList<Leftover> keys, CancellationToken cancel)
        => new MinioDeletion(this).DeleteAsync(migration, keys, cancel);

    Task<Stream> IReclaimableSource.ReadConfirmedAsync(RemoteVersion version, CancellationToken cancel)
        => ReadAsync(version, 0, (long)version.Listed.Size, cancel);

    /// <inheritdoc/>
    public void Dispose() => Connection.Dispose();

    internal static bool IsBadName(RemoteResponse response)
        => response.Code is "XMinioInvalidObjectName" or "XMinioInvalidResourceName" or "KeyTooLongError";

    internal async Task<RemoteListing> ParseListingAsync(
        RemoteResponse response, string bucket, string prefix, bool allowsMarker, CancellationToken cancel)
    {
        RemoteListing listing;
        try
        {
            listing = response.IsOk
                ? RemoteListing.Read(response.Document, prefix, allowsMarker)
                : throw Connection.Refusal(response, $"list the bucket {bucket}");
            if (listing.WasUnsorted && !AllowsUnsortedListings)
                throw new InvalidDataException("its keys are out of order");
        }
        catch (InvalidDataException error)
        {
            throw InvalidListing(bucket, error);
        }

        foreach (ListedVersion[] batch in listing.Versions.Where(one => one is { DeleteMarker: false, Etag: "" })
            .Chunk(HeadsAtOnce))
            await Task.WhenAll(batch.Select(one => AddEtagAsync(bucket, one, cancel)));
        return listing;
    }

    internal RemoteStoreException InvalidListing(string bucket, InvalidDataException error)
        => Connection.Unusable($"returns an invalid listing of the bucket {bucket}: {error.Message}", error);

    internal RemoteStoreException RepeatedPage(string bucket)
        => Connection.Unusable($"keeps returning the same page of the bucket {bucket}. Check its log");

    // The length of the text before its first path segment that is empty, "." or "..".
    private static int ValidPrefixLength(string text)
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

    // SeaweedFS lists empty objects without an ETag. If a version cannot be read, the error is reported when it is fetched.
    private async Task AddEtagAsync(string bucket, ListedVersion listed, CancellationToken cancel)
    {
        if (listed.Size == 0)
        {
            listed.Etag = EmptyEtag;
            return;
        }

        RemoteCall call = RemoteCall.Of(bucket, listed.Key).With("versionId", listed.IsNull ? null : listed.Id);
        RemoteResponse response = await Connection.SendAsync(call with { IsHead = true }, cancel);
        if (response.Status is 408 or 429 or >= 500)
            throw Connection.Refusal(response, $"read an object of the bucket {bucket}");
        if (response.IsOk && ETags.Bare(response["ETag"] ?? "") is var etag
            && VersionRules.DefectOf(new ListedVersion { Etag = etag }) is null)
            listed.Etag = etag;
    }

    // After a restart, a version may be read before the bucket has been listed.
    internal async Task<bool> HasVersionsAsync(string bucket, CancellationToken cancel)
    {
        if (!IsCurrentOnly && !_hasVersions.ContainsKey(bucket))
            await ListAsync(bucket, "", "", null, 1, cancel);
        return !IsCurrentOnly && _hasVersions.GetValueOrDefault(bucket, true);
    }

    private async Task<RemoteResponse> RequestPageAsync(
        string bucket, ListingPosition position, string? start, int limit, CancellationToken cancel)
    {
        RemoteCall call = (RemoteCall.Of(bucket) with { BytesMax = PageBytesMax })
            .With("encoding-type", "url")
            .With("prefix", position.Prefix.Length > 0 ? position.Prefix : null)
            .With("max-keys", Math.Clamp(limit, 1, PageEntriesMax).ToString(CultureInfo.InvariantCulture));
        if (!IsCurrentOnly && _hasVersions.GetValueOrDefault(bucket, true))
        {
            RemoteCall all = call.With("versions").With("key-marker", position.Markers?.Key ?? start);
            RemoteResponse response = await Health.ListAsync(
                all.With("version-id-marker", position.Markers?.Version), bucket, cancel);
            if (response.Document?.Name == RemoteListing.OfVersions)
                _hasVersions[bucket] = true;
            if (!response.IsUnsupported && response.Document?.Name != RemoteListing.OfObjects)
                return response;

            // Falling back to ListObjectsV2 for a versioned bucket would silently lose its history.
            RemoteResponse versioning = await Connection.SendAsync(RemoteCall.Of(bucket).With("versioning"), cancel);
            bool isOff = versioning.IsUnsupported
                || (versioning is { IsOk: true, Document: { } state } && state["Status"] is null);
            if (!isOff || _hasVersions.GetValueOrDefault(bucket))
            {
                string reason = response.IsOk ? "its response is not an S3 version listing" : response.Summary;
                throw Connection.Unusable(
                    $"does not list the versions of the bucket {bucket}: {reason}. You can {CurrentOnlyAdvice}");
            }

            _hasVersions[bucket] = false;
        }

        call = position.Markers is null ? call.With("start-after", start) : call.With("continuation-token", position.Markers.Key);
        return await Health.ListAsync(call.With("list-type", "2"), bucket, cancel);
    }

    // Prefix is the one sent to the store, which may be shorter than the caller's.
    private sealed record ListingPosition(string Prefix, string After, PageMarkers? Markers);
}

using System.Collections.Concurrent;
using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Moving;
using Predastore.Http.Protocol;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Moving;

/// <summary>Another S3 store, read over HTTP. This file lists it. Thread-safe.</summary>
public sealed partial class RemoteStore : IOldStore, IDisposable
{
    private const int PageEntriesMax = 1000, PageBytesMax = 8 << 20;

    private readonly ConcurrentDictionary<string, bool> _hasVersions = new(StringComparer.Ordinal);

    internal RemoteStore(RemoteLine line) => Line = line;

    internal RemoteLine Line { get; }

    /// <summary>Connects only when it is asked something.</summary>
    /// <exception cref="OldStoreException">This node cannot unwrap the secret.</exception>
    public static RemoteStore Open(RemoteRow row, MasterKeys masters, TimeProvider time)
    {
        try
        {
            return new RemoteStore(new RemoteLine(row, RemoteSecrets.Of(row, masters), time, RemoteSockets.IsLinkLocal));
        }
        catch (KeyUnwrapException error)
        {
            throw new OldStoreException(
                OldStoreFault.Unusable, $"This node cannot read the secret of the remote {row.Name}: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async Task<OldPage> ListAsync(
        string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel)
    {
        Place place = next as Place ?? new Place(prefix, after, null);

        // MinIO refuses a marker that lacks the prefix.
        bool isWithin = place.After.Length > 0 && place.After.StartsWith(prefix, StringComparison.Ordinal);
        if (!isWithin && KeyRange.Compare(place.After, prefix) > 0)
            return new OldPage([], null);
        RemoteAnswer answer = await PageAsync(bucket, place, isWithin ? place.After : null, limit, cancel);
        if (IsBadName(answer) && next is null)
        {
            // MinIO refuses "//", "." and ".." in prefixes and markers. Ask for more, and leave out what is not wanted.
            if (prefix[SoundLength(prefix)..] is not ("" or "." or ".."))
                return new OldPage([], null);
            place = place with { Prefix = prefix[..SoundLength(prefix)] };
            string start = place.After[..SoundLength(place.After)].TrimEnd('/');
            answer = await PageAsync(bucket, place, start.Length > place.Prefix.Length && isWithin ? start : null, limit, cancel);
        }

        RemoteListing listing = ListingOf(answer, bucket, place.Prefix);
        if (listing.Next is not null && listing.Next == place.Markers)
            throw Line.Unusable($"sends the same page of the bucket {bucket} again and again. Look at its log");
        bool isBeyond = listing.Versions is [.., var last] && !HasPrefix(last) && KeyRange.Compare(last.Key, prefix) > 0;
        return new OldPage(
            [.. listing.Versions.Where(one => HasPrefix(one) && KeyRange.Compare(one.Key, place.After) > 0)],
            listing.Next is null || isBeyond ? null : place with { Markers = listing.Next });

        bool HasPrefix(ListedVersion one) => one.Key.StartsWith(prefix, StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public async Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel)
    {
        RemoteAnswer answer = await HeadAsync(RemoteCall.Of(bucket, key), cancel);
        bool isMarker = answer.Status == 404 && answer["x-amz-delete-marker"] == "true";
        if (!answer.IsOk && !isMarker)
            return answer.Code == "NoSuchKey" || IsBadName(answer)
                ? null
                : throw await FaultAsync(answer, bucket, "read", cancel);
        var found = new ListedVersion
        {
            Key = key,
            Id = answer["x-amz-version-id"] is { Length: > 0 } id ? id : VersionId.Null,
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
    public void Dispose() => Line.Dispose();

    internal static bool IsBadName(RemoteAnswer answer)
        => answer.Code is "XMinioInvalidObjectName" or "XMinioInvalidResourceName" or "KeyTooLongError";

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

    private RemoteListing ListingOf(RemoteAnswer answer, string bucket, string prefix)
    {
        try
        {
            return answer.IsOk
                ? RemoteListing.Read(answer.Document, prefix)
                : throw Line.Refusal(answer, $"list the bucket {bucket}");
        }
        catch (InvalidDataException error)
        {
            throw Line.Unusable($"sends a listing of the bucket {bucket} that cannot be trusted: {error.Message}", error);
        }
    }

    private async Task<RemoteAnswer> PageAsync(string bucket, Place place, string? start, int limit, CancellationToken cancel)
    {
        RemoteCall call = (RemoteCall.Of(bucket) with { BytesMax = PageBytesMax })
            .With("encoding-type", "url")
            .With("prefix", place.Prefix.Length > 0 ? place.Prefix : null)
            .With("max-keys", Math.Clamp(limit, 1, PageEntriesMax).ToString(CultureInfo.InvariantCulture));
        if (_hasVersions.GetValueOrDefault(bucket, true))
        {
            RemoteCall all = call.With("versions").With("key-marker", place.Markers?.Key ?? start);
            RemoteAnswer answer = await Line.SendAsync(all.With("version-id-marker", place.Markers?.Version), cancel);
            if (answer.Document?.Name == RemoteListing.OfVersions)
                _hasVersions[bucket] = true;
            if (!answer.IsUnsupported && answer.Document?.Name != RemoteListing.OfObjects)
                return answer;

            // A list of the current objects would silently lose the history.
            RemoteAnswer versioning = await Line.SendAsync(RemoteCall.Of(bucket).With("versioning"), cancel);
            bool isOff = versioning.IsUnsupported
                || (versioning is { IsOk: true, Document: { } state } && state["Status"] is null);
            if (!isOff || _hasVersions.GetValueOrDefault(bucket))
                throw Line.Unusable($"does not list the versions of the bucket {bucket}: {answer.Words}");
            _hasVersions[bucket] = false;
        }

        call = place.Markers is null ? call.With("start-after", start) : call.With("continuation-token", place.Markers.Key);
        return await Line.SendAsync(call.With("list-type", "2"), cancel);
    }

    // Prefix is the one that the store is asked for.
    private sealed record Place(string Prefix, string After, PageMarkers? Markers);
}

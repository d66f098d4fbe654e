using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>The versions of a range of keys. No key is cut off in the middle of its history.</summary>
/// <param name="Versions">Sorted by key, and within a key newest first.</param>
/// <param name="Last">The last key of the range; null if the range reaches the end of the prefix.</param>
public sealed record WholeKeys<T>(List<T> Versions, string? Last);

/// <summary>
/// Reads complete key histories from the source's listing, and rejects a listing that a migration cannot rely on.
/// </summary>
public static class SourceListing
{
    /// <summary>All versions of a key are held in memory, because their timestamps are assigned oldest first.</summary>
    public const int KeyVersionsMax = 1_000_000;

    private const int PagesMax = 100_000;
    private const int KeyPagesMax = 100;
    private const int TriesMax = 3;
    private const int TextBytesMax = 1024;

    /// <summary>The first keys that follow a marker. Keys that the source returns out of order are sorted.</summary>
    public static Task<WholeKeys<ListedVersion>> ReadAsync(
        IMigrationSource client, string bucket, string after, int limit, CancellationToken cancel)
        => ReadAsync(new Listing(client, bucket, AllowsUnsorted: true), "", after, limit, cancel);

    internal static Task<WholeKeys<ListedVersion>> ReadAsync(
        BucketSource source, string prefix, string after, int limit, CancellationToken cancel)
        => ReadAsync(new Listing(source.Client, source.Bucket.Name, source.WillBeVerified), prefix, after, limit, cancel);

    private static async Task<WholeKeys<ListedVersion>> ReadAsync(
        Listing source, string prefix, string after, int limit, CancellationToken cancel)
    {
        for (int tries = 0; tries < TriesMax; tries++)
        {
            if (await TryReadAsync(source, prefix, after, limit, cancel).ConfigureAwait(false) is { } keys)
                return keys;
        }

        throw InvalidListing(
            $"repeats versions after the key '{after}'. They may be changing too fast; the migration will retry");
    }

    /// <summary>
    /// The versions of one key, newest first, from a listing with the key as its prefix. Empty if it shows none.
    /// </summary>
    internal static async Task<List<ListedVersion>> ReadKeyAsync(BucketSource source, string key, CancellationToken cancel)
    {
        if (await source.Client.ReadKeyAsync(source.Bucket.Name, key, cancel).ConfigureAwait(false) is { } found)
            return [.. found];
        List<ListedVersion> versions = [];
        HashSet<string> ids = [];
        object? next = null;
        for (int pages = 0; pages < PagesMax && versions.Count <= KeyVersionsMax; pages++)
        {
            RemotePage page = await source.Client
                .ListAsync(source.Bucket.Name, key, "", next, pages == 0 ? KeyScan.KeyPageRows : KeyScan.PageRows, cancel)
                .ConfigureAwait(false);
            int before = versions.Count;
            versions.AddRange(page.Versions.Where(one => one.Key == key && ids.Add(one.Id)));
            if ((next = page.Next) is null)
                return versions;

            // A sorted listing starts with the key. In an unsorted one it can be on any page, so keep searching only if the key
            // exists.
            bool isComplete = versions.Count > 0
                ? page.Versions.Count > 0 && page.Versions[^1].Key != key && (versions.Count == before || !page.WasUnsorted)
                : pages == KeyPagesMax || (pages == 0
                    && await source.Client.FindAsync(source.Bucket.Name, key, cancel).ConfigureAwait(false) is null);
            if (isComplete)
                return versions;
        }

        throw InvalidListing($"does not get past the key '{key}'. A migrated key can have at most {KeyVersionsMax} versions");
    }

    /// <summary>The last key that two pages both cover. Null stands for the end of the prefix.</summary>
    internal static string? LowerEnd(string? first, string? second)
        => first is null || (second is not null && KeyRange.Compare(second, first) < 0) ? second : first;

    /// <summary>Drops the last key, which may have more versions on the next page. Returns null if it is the only key.</summary>
    internal static WholeKeys<T>? WithoutLastKey<T>(List<T> versions, Func<T, string> keyOf)
    {
        if (versions.Count == 0 || keyOf(versions[0]) == keyOf(versions[^1]))
            return null;
        int last = versions.FindLastIndex(one => keyOf(one) != keyOf(versions[^1]));
        return new WholeKeys<T>(versions[..(last + 1)], keyOf(versions[last]));
    }

    // Returns null if a version appeared twice. MinIO restarts a key if the version of the marker was deleted.
    private static async Task<WholeKeys<ListedVersion>?> TryReadAsync(
        Listing source, string prefix, string after, int limit, CancellationToken cancel)
    {
        List<ListedVersion> versions = [];
        HashSet<(string Key, string Id)> ids = [];
        object? next = null;
        for (int pages = 0; pages < PagesMax && versions.Count <= KeyVersionsMax; pages++)
        {
            RemotePage page = await source.Client.ListAsync(source.Bucket, prefix, after, next, limit, cancel)
                .ConfigureAwait(false);
            bool isSorted = true;
            foreach (ListedVersion one in page.Versions.Where(one => KeyRange.Compare(one.Key, after) > 0))
            {
                Validate(one, prefix);
                isSorted &= versions.Count == 0 || KeyRange.Compare(versions[^1].Key, one.Key) <= 0;
                if (!ids.Add((one.Key, one.Id)))
                    return null;
                versions.Add(one);
            }

            if ((!isSorted || page.WasUnsorted) && !source.AllowsUnsorted)
            {
                throw InvalidListing(
                    $"has unsorted keys after '{after}'. To migrate from such a source, finish the upgrade of this cluster: run "
                    + "'s3d admin upgrade finish'");
            }

            if (!isSorted)
                versions = [.. versions.OrderBy(one => one.Key, Comparer<string>.Create(KeyRange.Compare))];
            if ((next = page.Next) is null)
                return new WholeKeys<ListedVersion>(versions, null);
            if (WithoutLastKey(versions, one => one.Key) is { } keys)
                return keys;
        }

        throw InvalidListing(
            $"does not get past the key that follows '{after}'. A migrated key can have at most {KeyVersionsMax} versions");
    }

    private static void Validate(ListedVersion one, string prefix)
    {
        if (!one.Key.StartsWith(prefix, StringComparison.Ordinal))
            throw InvalidListing($"has the key '{one.Key}' for the prefix '{prefix}'. Copy this bucket with another tool");
        if (Encoding.UTF8.GetByteCount(one.Key) is 0 or > TextBytesMax
            || Encoding.UTF8.GetByteCount(one.Id) is 0 or > TextBytesMax
            || one.Etag.Length > TextBytesMax || one.StorageClass.Length > TextBytesMax)
            throw InvalidListing(
                $"has a version of '{one.Key}' whose key, version ID or ETag is empty or longer than S3 allows. Copy it to a "
                + "valid key in the source, and then delete the invalid version");
    }

    private static RemoteStoreException InvalidListing(string problem)
        => new(RemoteStoreFault.Unusable, $"The listing of the source {problem}.");

    private sealed record Listing(IMigrationSource Client, string Bucket, bool AllowsUnsorted);
}

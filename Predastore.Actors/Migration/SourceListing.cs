using System.Text;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>The versions of some keys, each key whole.</summary>
/// <param name="Versions">By key, and within a key newest first.</param>
/// <param name="Last">The last key that is covered; null if all up to the end of the prefix are.</param>
internal sealed record WholeKeys<T>(List<T> Versions, string? Last);

/// <summary>Reads whole keys from the listing of an old store, and refuses a listing that a move cannot rely on.</summary>
internal static class SourceListing
{
    /// <summary>The versions of one key are held in memory, because the oldest gets its stamp first.</summary>
    public const int KeyVersionsMax = 1_000_000;

    private const int PagesMax = 100_000;
    private const int KeyPageRows = 100, KeyPagesMax = 100;
    private const int TriesMax = 3;
    private const int TextBytesMax = 1024;

    public static async Task<WholeKeys<ListedVersion>> ReadAsync(
        BucketSource source, string prefix, string after, int limit, CancellationToken cancel)
    {
        for (int tries = 0; tries < TriesMax; tries++)
        {
            if (await TryReadAsync(source, prefix, after, limit, cancel).ConfigureAwait(false) is { } keys)
                return keys;
        }

        throw Unsound($"repeats versions behind the key '{after}'. They may change too fast; the move tries again");
    }

    /// <summary>
    /// The versions of one key, newest first, from a listing with the key as its prefix. Empty if it shows none.
    /// </summary>
    public static async Task<List<ListedVersion>> ReadKeyAsync(BucketSource source, string key, CancellationToken cancel)
    {
        List<ListedVersion> versions = [];
        HashSet<string> ids = [];
        object? next = null;
        for (int pages = 0; pages < PagesMax && versions.Count <= KeyVersionsMax; pages++)
        {
            SourcePage page = await source.Old
                .ListAsync(source.Bucket.Name, key, "", next, pages == 0 ? KeyPageRows : KeyScan.PageRows, cancel)
                .ConfigureAwait(false);
            int before = versions.Count;
            versions.AddRange(page.Versions.Where(one => one.Key == key && ids.Add(one.Id)));
            if ((next = page.Next) is null)
                return versions;

            // A sorted listing begins with the key. In another one it can be on any page, so search only for a key that exists.
            bool isOver = versions.Count > 0
                ? page.Versions.Count > 0 && page.Versions[^1].Key != key && (versions.Count == before || !page.WasUnsorted)
                : pages == KeyPagesMax
                    || (pages == 0 && await source.Old.FindAsync(source.Bucket.Name, key, cancel).ConfigureAwait(false) is null);
            if (isOver)
                return versions;
        }

        throw Unsound($"does not get past the key '{key}'. A key can move with up to {KeyVersionsMax} versions");
    }

    /// <summary>Leaves out the last key, of which more versions may follow. Null if there is no other.</summary>
    public static WholeKeys<T>? WithoutLastKey<T>(List<T> versions, Func<T, string> keyOf)
    {
        if (versions.Count == 0 || keyOf(versions[0]) == keyOf(versions[^1]))
            return null;
        int last = versions.FindLastIndex(one => keyOf(one) != keyOf(versions[^1]));
        return new WholeKeys<T>(versions[..(last + 1)], keyOf(versions[last]));
    }

    // Null if a version came twice. MinIO begins a key again if the version of the marker was deleted.
    private static async Task<WholeKeys<ListedVersion>?> TryReadAsync(
        BucketSource source, string prefix, string after, int limit, CancellationToken cancel)
    {
        List<ListedVersion> versions = [];
        HashSet<(string Key, string Id)> ids = [];
        object? next = null;
        for (int pages = 0; pages < PagesMax && versions.Count <= KeyVersionsMax; pages++)
        {
            SourcePage page = await source.Old.ListAsync(source.Bucket.Name, prefix, after, next, limit, cancel)
                .ConfigureAwait(false);
            bool isSorted = true;
            foreach (ListedVersion one in page.Versions.Where(one => KeyRange.Compare(one.Key, after) > 0))
            {
                Check(one, prefix);
                isSorted &= versions.Count == 0 || KeyRange.Compare(versions[^1].Key, one.Key) <= 0;
                if (!ids.Add((one.Key, one.Id)))
                    return null;
                versions.Add(one);
            }

            if ((!isSorted || page.WasUnsorted) && !source.IsVerified)
            {
                throw Unsound($"has unsorted keys behind '{after}'. Such a source can migrate once the upgrade of this cluster "
                    + "is finished: run 's3d admin upgrade finish'");
            }

            if (!isSorted)
                versions = [.. versions.OrderBy(one => one.Key, Comparer<string>.Create(KeyRange.Compare))];
            if ((next = page.Next) is null)
                return new WholeKeys<ListedVersion>(versions, null);
            if (WithoutLastKey(versions, one => one.Key) is { } keys)
                return keys;
        }

        throw Unsound($"does not get past the key that follows '{after}'. A key can move with up to {KeyVersionsMax} versions");
    }

    private static void Check(ListedVersion one, string prefix)
    {
        if (!one.Key.StartsWith(prefix, StringComparison.Ordinal))
            throw Unsound($"has the key '{one.Key}' for the prefix '{prefix}'. Copy this bucket with another tool");
        if (Encoding.UTF8.GetByteCount(one.Key) is 0 or > TextBytesMax
            || Encoding.UTF8.GetByteCount(one.Id) is 0 or > TextBytesMax
            || one.Etag.Length > TextBytesMax || one.StorageClass.Length > TextBytesMax)
            throw Unsound(
                $"has a version of '{one.Key}' whose key, id or ETag is empty or longer than S3 allows. "
                + "Copy it to a valid key in the source, and then delete that version there");
    }

    private static RemoteStoreException Unsound(string why) => new(RemoteStoreFault.Unusable, $"The listing of the old store {why}.");
}

using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// The attributes that may be dropped if a target rejects them, named as in the status: <c>tag:NAME</c>, <c>metadata:NAME</c>,
/// <c>header:NAME</c>, <c>checksum</c> and <c>part-sizes</c>. Locks and encryption have no name, so they are never dropped.
/// </summary>
internal static class DroppedAttributes
{
    public const string Checksum = "checksum", PartSizes = "part-sizes", StorageClass = Header + "x-amz-storage-class";

    private const string Tag = "tag:", Metadata = "metadata:", Header = "header:", More = "more";
    private const string Redirect = Header + "x-amz-website-redirect-location";
    private const int NamesMax = 32, NameLengthMax = 140, TrialsMax = 64;

    private static readonly (string Name, Func<Attributes, string> Get, Action<Attributes> Clear)[] Headers =
    [
        (Header + "content-type", of => of.ContentType, of => of.ContentType = ""),
        (Header + "content-encoding", of => of.ContentEncoding, of => of.ContentEncoding = ""),
        (Header + "content-language", of => of.ContentLanguage, of => of.ContentLanguage = ""),
        (Header + "content-disposition", of => of.ContentDisposition, of => of.ContentDisposition = ""),
        (Header + "cache-control", of => of.CacheControl, of => of.CacheControl = ""),
        (Header + "expires", of => of.Expires, of => of.Expires = ""),
        (Redirect, of => of.WebsiteRedirect, of => of.WebsiteRedirect = ""),
        (StorageClass, of => of.StorageClass, of => of.StorageClass = ""),
    ];

    public static string OfTag(Pair tag) => Tag + tag.Name;

    public static string OfMetadata(Pair entry) => Metadata + entry.Name;

    public static bool IsTag(string name) => name.StartsWith(Tag, StringComparison.Ordinal);

    /// <summary>The headers, metadata and tags of a row, without its label.</summary>
    public static List<string> NamesOf(VersionRow row)
    {
        Attributes attributes = row.Attributes ?? new Attributes();
        return
        [
            .. Headers.Where(header => header.Get(attributes).Length > 0).Select(header => header.Name),
            .. attributes.UserMetadata.Where(entry => !ReplicaLabel.IsEntry(entry)).Select(OfMetadata),
            .. row.Tags.Select(OfTag),
        ];
    }

    /// <summary>A copy of a row without some attributes, and without a label.</summary>
    public static VersionRow Without(VersionRow row, IReadOnlySet<string> names)
    {
        var reduced = new VersionRow(row) { Attributes = row.Attributes?.Clone() ?? new Attributes() };
        foreach ((_, _, Action<Attributes> clear) in Headers.Where(header => names.Contains(header.Name)))
            clear(reduced.Attributes);
        reduced.Attributes.UserMetadata.Clear();
        reduced.Attributes.UserMetadata.AddRange(
            row.Attributes?.UserMetadata.Where(entry => !ReplicaLabel.IsEntry(entry) && !names.Contains(OfMetadata(entry)))
                ?? []);
        reduced.Tags.Clear();
        reduced.Tags.AddRange(row.Tags.Where(tag => !names.Contains(OfTag(tag))));
        return reduced;
    }

    /// <summary>
    /// The attributes that a HEAD of the replica shows to be missing, for when the record of the write was lost.
    /// </summary>
    public static IEnumerable<string> MissingIn(VersionRow head, VersionRow version, ReplicationFilter? rule)
    {
        bool wantsClass = rule is not { StorageClass.Length: > 0 } && version.Attributes?.StorageClass != "STANDARD";
        return NamesOf(version).Except(NamesOf(head)).Where(name => name.StartsWith(Metadata, StringComparison.Ordinal)
            || name is Redirect || (name is StorageClass && wantsClass));
    }

    /// <summary>The names as a row stores them. Tags come first, because a comparison needs all of those.</summary>
    public static List<string> Bounded(IEnumerable<string> names)
    {
        List<string> all = [.. names.Select(name => IsTag(name) ? name : ShortText.Cut(name, NameLengthMax))
            .Distinct().OrderBy(name => !IsTag(name)).ThenBy(name => name, StringComparer.Ordinal)];
        return all.Count <= NamesMax ? all : [.. all.Take(NamesMax - 1), More];
    }

    /// <summary>Finds by bisection the candidates that a target rejects. It has rejected all of them together.</summary>
    /// <param name="accepted">What the target is known to accept. The candidates that it accepts are added.</param>
    /// <param name="candidates">The earlier ones are preferred.</param>
    /// <param name="acceptsAsync">Tries a set at the target.</param>
    public static async Task<List<T>> RejectedAsync<T>(
        List<T> accepted, List<T> candidates, Func<List<T>, Task<bool>> acceptsAsync)
    {
        List<T> rejected = [];
        int trials = 0;
        await SplitAsync(candidates).ConfigureAwait(false);
        return rejected;

        async Task SplitAsync(List<T> subset)
        {
            if (subset.Count <= 1 || trials >= TrialsMax)
            {
                rejected.AddRange(subset);
                return;
            }

            foreach (List<T> half in (List<T>[])[subset[..(subset.Count / 2)], subset[(subset.Count / 2)..]])
            {
                trials++;
                if (await acceptsAsync([.. accepted, .. half]).ConfigureAwait(false))
                    accepted.AddRange(half);
                else
                    await SplitAsync(half).ConfigureAwait(false);
            }
        }
    }
}

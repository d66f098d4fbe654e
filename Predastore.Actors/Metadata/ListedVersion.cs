namespace Predastore.Actors.Metadata;

/// <content>Converts between an entry of the source's listing and the version row that it becomes.</content>
public sealed partial class ListedVersion
{
    /// <summary>True for the null version.</summary>
    public bool IsNull => Id == VersionId.Null;

    /// <summary>True if the source cannot vouch for this entry.</summary>
    public bool IsDoubtful => Doubt.Length > 0;

    /// <summary>An imported version as the source has listed it.</summary>
    public static ListedVersion Of(VersionRow row) => new()
    {
        Key = row.Key,
        Id = VersionId.Format(row),
        DeleteMarker = row.DeleteMarker,
        Size = row.Size,
        Etag = row.Etag,
        ModifiedMs = row.ModifiedMs,
        Stamp = row.Position.Index,
    };

    /// <summary>True if both name the same write. All null versions of a key share one id, so their times count too.</summary>
    public bool IsSame(ListedVersion other)
        => Id == other.Id && HasSameContent(other) && (!IsNull || ModifiedMs == other.ModifiedMs);

    /// <summary>
    /// True if whatever has become of this version also settles an entry of the source. That is so for the same write, for an
    /// older null version that it has replaced, and for an entry with its ID of which one of the two is in doubt. A key that was
    /// hidden from listings has the time of a HEAD response, which has only whole seconds.
    /// </summary>
    public bool Covers(ListedVersion entry) => IsSame(entry) || (Id == entry.Id && (IsNull
        ? entry.ModifiedMs < ModifiedMs || IsDoubtful || (HasSameContent(entry) && entry.ModifiedMs / 1000 * 1000 == ModifiedMs)
        : IsDoubtful || entry.IsDoubtful));

    /// <summary>Compares what every kind of listing and a HEAD request agree on.</summary>
    public bool HasSameContent(ListedVersion other)
        => DeleteMarker == other.DeleteMarker && Size == other.Size && Etag == other.Etag;

    /// <summary>The number of parts that the ETag names; 0 for an object of one write.</summary>
    public uint PartsByEtag()
        => Etag.LastIndexOf('-') is > 0 and var dash && uint.TryParse(Etag.AsSpan(dash + 1), out uint parts) && parts <= 10_000
            ? parts
            : 0;
}

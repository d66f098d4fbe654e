namespace Predastore.Actors.Metadata;

/// <content>Converts between an entry of the source's listing and the version row that it becomes.</content>
public sealed partial class ListedVersion
{
    /// <summary>True for the null version.</summary>
    public bool IsNull => Id == VersionId.Null;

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

    /// <summary>Compares what every kind of listing and a HEAD request agree on.</summary>
    public bool HasSameContent(ListedVersion other)
        => DeleteMarker == other.DeleteMarker && Size == other.Size && Etag == other.Etag;

    /// <summary>The number of parts that the ETag names; 0 for an object of one write.</summary>
    public uint PartsByEtag()
        => Etag.LastIndexOf('-') is > 0 and var dash && uint.TryParse(Etag.AsSpan(dash + 1), out uint parts) && parts <= 10_000
            ? parts
            : 0;
}

using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary>A whole part, or a whole object without parts, whose data a copied part can share.</summary>
/// <param name="Bucket">The bucket whose key wraps the data key.</param>
/// <param name="Data">The data row.</param>
/// <param name="Etag">The MD5 of the data.</param>
/// <param name="Checksum">The stored checksum of the data, if there is one.</param>
public sealed record SharablePart(BucketRow Bucket, DataRow Data, string Etag, Checksum? Checksum)
{
    private const int Md5Digits = 32;

    /// <summary>Finds the part that is exactly a range of an open version. Null if the bytes have to be copied.</summary>
    public static async Task<SharablePart?> FindAsync(
        IObjectStore store, QueryResult source, long offset, long length, CancellationToken cancel)
    {
        // Data under SSE-C or SSE-KMS is encrypted with the key of its own object.
        VersionRow version = source.Version;
        if (store.FeatureLevel < Feature.SharedParts || version.InnerSeal is not null)
            return null;

        // Another store has supplied the ETag, so it may not be the MD5. And a replication source can repair its replica's data.
        if (version.Replica || Stamp.IsImported(version.Position))
            return null;

        // Inline data, and data that is still in a migration source, has no data row.
        SharablePart? found = null;
        if (version.DataCase == VersionRow.DataOneofCase.UploadId)
        {
            if (await PartAtAsync(store, source, (ulong)offset, cancel).ConfigureAwait(false) is { Data: not null } part)
                found = new(source.Bucket, part.Data, part.Row.Etag, part.Row.Checksum);
        }
        else if (source.Data is { } data && offset == 0 && version.OldKmsKey.Length == 0)
        {
            found = new(source.Bucket, data, version.Etag, version.Checksum);
        }

        // The ETag of a part must be its MD5. A copied or migrated object can have a multipart ETag although it has no parts.
        return found is { Etag.Length: Md5Digits } && found.Data.Size == (ulong)length
            && found.Data.HasRoomForKey(store.FeatureLevel) && found.Etag.All(char.IsAsciiHexDigitLower) ? found : null;
    }

    private static async Task<Part?> PartAtAsync(IObjectStore store, QueryResult source, ulong offset, CancellationToken cancel)
    {
        // An open version comes with its first page of parts.
        QueryResult page = source;
        if (page.Parts is not [.., var last] || offset >= last.Row.Offset + last.Row.Size)
        {
            var read = new ReadParts { UploadId = source.Version.UploadId, Offset = offset, Limit = 1 };
            page = await store.QueryAsync(new Query { ReadParts = read }, cancel).ConfigureAwait(false);
        }

        return page.Parts.FirstOrDefault(part => part.Row.Offset == offset);
    }
}

namespace Predastore.Actors.Metadata;

/// <summary>What an event says of its object. Outboxes store it, so another text needs a new feature level.</summary>
public static class EventRows
{
    /// <summary>Fills in the object of an event that has its name and form.</summary>
    public static void Describe(EventRow told, BucketRow bucket, VersionRow row)
    {
        told.Key = row.Key;
        if (bucket.Versioning != Versioning.Off) told.VersionId = VersionId.Format(row);
        if (!row.DeleteMarker && told.Name is not (EventNames.Delete or EventNames.Expired))
            (told.Size, told.Etag) = (row.Size, row.Etag);
        if (told.Name == EventNames.Transition) told.StorageClass = row.Attributes.StorageClass;
        if (told.MinioForm && told.HasSize) told.Headers.AddRange(HeadersOf(row.Attributes));
    }

    /// <summary>The headers that describe an object, with names in lower case.</summary>
    public static IEnumerable<EventHeader> HeadersOf(Attributes? of)
    {
        of ??= new Attributes();
        (string Name, string Value)[] content =
        [
            ("content-type", of.ContentType.Length > 0 ? of.ContentType : "binary/octet-stream"),
            ("cache-control", of.CacheControl),
            ("content-disposition", of.ContentDisposition), ("content-encoding", of.ContentEncoding),
            ("content-language", of.ContentLanguage), ("expires", of.Expires),
        ];
        return content.Where(header => header.Value.Length > 0)
            .Select(header => new EventHeader { Name = header.Name, Value = header.Value })
            .Concat(of.UserMetadata.Select(pair => new EventHeader { Name = "x-amz-meta-" + pair.Name, Value = pair.Value }));
    }
}

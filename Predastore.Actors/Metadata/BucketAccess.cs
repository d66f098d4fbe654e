using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <summary>Who owns the objects of a bucket.</summary>
public enum ObjectOwnership
{
    /// <summary>Not set: objects belong to their writer, and the bucket's owner has every permission on them as well.</summary>
    None,

    /// <summary>Everything belongs to the bucket's owner, and ACLs have no effect.</summary>
    BucketOwnerEnforced,

    /// <summary>Objects belong to their writer, unless the writer gives them to the bucket's owner.</summary>
    BucketOwnerPreferred,

    /// <summary>Objects belong to their writer.</summary>
    ObjectWriter,
}

/// <summary>The effective public access block of a bucket, and its ownership controls.</summary>
public readonly record struct BucketAccess(PublicAccess PublicAccess, ObjectOwnership Ownership)
{
    /// <summary>True if ACLs have no effect at all.</summary>
    public bool DisablesAcls => Ownership == ObjectOwnership.BucketOwnerEnforced;

    /// <summary>True if the public ACL of an object opens nothing.</summary>
    public bool VoidsPublicAcls => DisablesAcls || PublicAccess.IgnoresAcls;

    /// <summary>Reads it from the rows.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="settings">The block in the settings row with an id.</param>
    public static BucketAccess Of(BucketRow bucket, Func<string, PublicAccess> settings)
        => new(PublicAccess.Of(bucket.Documents).Or(PublicAccess.Inherited(bucket, settings)), OwnershipOf(bucket));

    /// <summary>Removes from a version of this bucket what is void here, so that it has no effect elsewhere either.</summary>
    /// <returns>True if a public grant was removed.</returns>
    public bool Export(BucketRow bucket, VersionRow row)
    {
        bool isClosed = VoidsPublicAcls && ObjectAcl.Close(row);
        if (DisablesAcls)
        {
            ObjectAcl.Clear(row);
            row.Owner = bucket.Owner;
        }

        return isClosed;
    }

    /// <summary>The ownership controls alone. A document that cannot be read allows least.</summary>
    internal static ObjectOwnership OwnershipOf(BucketRow bucket)
        => !bucket.Documents.TryGetValue("ownershipControls", out ByteString? stored) ? ObjectOwnership.None
            : stored.Span.IndexOf(">ObjectWriter<"u8) >= 0 ? ObjectOwnership.ObjectWriter
            : stored.Span.IndexOf(">BucketOwnerPreferred<"u8) >= 0 ? ObjectOwnership.BucketOwnerPreferred
            : ObjectOwnership.BucketOwnerEnforced;
}

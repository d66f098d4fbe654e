namespace Predastore.Actors.Metadata.Storage;

/// <summary>What the role of a site allows.</summary>
internal static class SiteGuard
{
    /// <summary>Why the role rules out a request of a link; null if it does not.</summary>
    public static LinkError? Refusal(MetadataReader rows, LinkHead head, BucketRow? bucket)
        => head.Site ? LinkError.Of(LinkFault.Role, "The target is no standby.") : null;
}

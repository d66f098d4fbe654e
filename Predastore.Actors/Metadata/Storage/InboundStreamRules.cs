namespace Predastore.Actors.Metadata.Storage;

/// <summary>Decides whether a cluster takes the requests of a link. Commands and queries ask the same rules.</summary>
internal static class InboundStreamRules
{
    private const int InboundStreamsMax = 64;
    private const int NameCharsMax = 255;

    /// <summary>Why the head is refused; null if it is taken.</summary>
    /// <param name="rows">Of the target.</param>
    /// <param name="head">Without a target it only asks whether the key is known.</param>
    /// <param name="bucket">The bucket that the head names.</param>
    public static ReplicationError? Refusal(MetadataReader rows, ReplicationHeader head, BucketRow? bucket)
    {
        if (rows.LinkKey(head.KeyId) is not { } key)
            return ReplicationError.Of(
                ReplicationFaultKind.Denied, "The target has revoked the key. Issue another with 's3d admin remote accept'.");
        if (head.Target.Length == 0)
            return null;
        if (head.Site != key.Site || !key.IsFor(head.Target) || head.Source.Length > NameCharsMax)
        {
            return ReplicationError.Of(
                ReplicationFaultKind.Denied, $"The key is not for the bucket {head.Target}. Name it in 's3d admin remote accept' there.");
        }

        if (SiteGuard.Refusal(rows, head) is { } role)
            return role;
        if (bucket is null || bucket.Dropped || (head.Site && head.Uid is not null && !head.Uid.Equals(bucket.Uid)))
            return ReplicationError.Of(ReplicationFaultKind.NoBucket, $"The target has no bucket {head.Target}. Make it there.");
        return StateRefusal(head, key, bucket) is { } why
            ? ReplicationError.Of(ReplicationFaultKind.BucketState, why)
            : SenderRefusal(rows, head, key, bucket);
    }

    /// <summary>The inlets of a bucket, without that of the other site.</summary>
    public static List<InboundStreamRow> SourcesOf(MetadataReader rows, BucketRow bucket)
        => rows.InboundStreams(bucket.Id).FindAll(inlet => rows.LinkKey(inlet.KeyId) is { Site: false });

    /// <summary>True if the inlet is that of the head's bucket, perhaps through another key or from its other site.</summary>
    public static bool IsSameSource(InboundStreamRow inlet, ReplicationHeader head) => inlet.Source == head.Source
        && (inlet.KeyId == head.KeyId || inlet.ClusterId == head.ClusterId || inlet.SourceUid?.Equals(head.Uid) == true);

    // The administrator of a sender answers for its buckets that share a key. Else only the administrator here can consent, with
    // a key of its own that names the bucket without a wildcard.
    private static string? SourceRefusal(ReplicationHeader head, ReplicationKeyRow key, List<InboundStreamRow> inlets)
    {
        if (inlets.Count == 0 || inlets.Exists(inlet => IsSameSource(inlet, head)))
            return null;
        List<InboundStreamRow> ofKey = inlets.FindAll(inlet => inlet.KeyId == head.KeyId);
        bool hasConsent = ofKey.Count > 0
            ? head.ChecksSources && ofKey.Exists(inlet => inlet.ClusterId == head.ClusterId)
            : key.Buckets.Contains(head.Target);
        return hasConsent ? null : $"The bucket {head.Target} of the target has another source, whose replicas this one could "
            + $"overwrite. To allow that, issue a separate key there with 's3d admin remote accept --bucket {head.Target}'.";
    }

    private static string? StateRefusal(ReplicationHeader head, ReplicationKeyRow key, BucketRow bucket)
    {
        string name = bucket.Name;
        if (bucket.Move is not null)
            return $"The bucket {name} of the target is being moved in. Finish that move first.";
        if (head.Versioned && bucket.Versioning == Versioning.Off)
            return $"The source has versioning, and the bucket {name} of the target has none. Enable it there.";
        if (head.ObjectLock && !bucket.ObjectLock)
            return $"The source has Object Lock, and the bucket {name} of the target has none. Enable it there.";
        if (head.Site || head.Drains)
            return null;
        if (!head.Versioned && bucket.Versioning != Versioning.Off)
            return $"The bucket {name} of the target has versioning, and the source has none. Enable it at the source.";
        return bucket.Versioning != Versioning.Enabled && !key.Deletes
            ? $"Without versioning an overwrite erases, and the bucket {name} of the target takes no deletions. "
                + "Enable versioning at both ends, or add --deletes to 's3d admin remote accept' there."
            : null;
    }

    private static ReplicationError? SenderRefusal(MetadataReader rows, ReplicationHeader head, ReplicationKeyRow key, BucketRow bucket)
    {
        if (rows.Inlet(bucket.Id, head) is { } inlet)
        {
            return !inlet.FormerOrigins.Contains(head.Origin) ? null : ReplicationError.Of(
                ReplicationFaultKind.Denied,
                "A restored copy of the source has taken over this key. If that is a mistake, stop it and issue a new key.");
        }

        bool isSelf = head.Origin == rows.Counters().Origin && head.Source == bucket.Name;
        if (isSelf || (!head.Site && bucket.Links.Any(SendsBack)))
        {
            return ReplicationError.Of(
                ReplicationFaultKind.TwoWay,
                $"The bucket {bucket.Name} of the target replicates to the source, or is the source. Predastore does not "
                + "replicate in both directions. Remove one of the two rules.");
        }

        if (!head.Site && bucket.HasInboundStreams && rows.Cluster()!.FeatureLevel >= Feature.TargetClaims
            && SourceRefusal(head, key, SourcesOf(rows, bucket)) is { } why)
            return ReplicationError.Of(ReplicationFaultKind.Denied, why);

        return bucket.HasInboundStreams && rows.InboundStreams(bucket.Id).Count >= InboundStreamsMax
            ? ReplicationError.Of(ReplicationFaultKind.Denied, $"A bucket takes at most {InboundStreamsMax} sources. Revoke a key at the target.")
            : null;

        bool SendsBack(BucketLink link)
            => !link.Site && link.Target == head.Source && rows.Link(link.Id)!.Peer?.ClusterId == head.ClusterId;
    }
}

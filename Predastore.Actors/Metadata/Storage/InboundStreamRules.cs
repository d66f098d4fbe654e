namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Decides whether a target accepts the requests of a stream. The source must not write outside the buckets of its key, lose
/// versions or locks in a bucket that cannot hold them, or overwrite the replicas of another source. Commands and queries share
/// these rules, and the texts are replicated state.
/// </summary>
internal static class InboundStreamRules
{
    private const int InboundStreamsMax = 64;
    private const int NameCharsMax = 255;

    /// <summary>Why the header is refused; null if it is accepted.</summary>
    /// <param name="rows">Of the target.</param>
    /// <param name="header">Without a target it only asks whether the key is known.</param>
    /// <param name="bucket">The bucket that the header names.</param>
    public static ReplicationError? Refusal(MetadataReader rows, ReplicationHeader header, BucketRow? bucket)
    {
        if (rows.ReplicationKey(header.KeyId) is not { } key)
            return ReplicationError.Of(
                ReplicationFaultKind.Denied, "The target has revoked the key. Issue another with 's3d admin remote accept'.");
        if (header.Target.Length == 0)
            return null;
        if (header.Site != key.Site || !key.IsFor(header.Target) || header.Source.Length > NameCharsMax)
        {
            return ReplicationError.Of(
                ReplicationFaultKind.Denied,
                $"The key is not for the bucket {header.Target}. Name it in 's3d admin remote accept' there.");
        }

        if (SiteGuard.Refusal(rows, header) is { } role)
            return role;
        if (bucket is null || bucket.Dropped || (header.Site && header.Uid is not null && !header.Uid.Equals(bucket.Uid)))
        {
            return ReplicationError.Of(
                ReplicationFaultKind.NoBucket, $"The target has no bucket {header.Target}. Make it there.");
        }

        return BucketStateRefusal(header, key, bucket) is { } why
            ? ReplicationError.Of(ReplicationFaultKind.BucketState, why)
            : SenderRefusal(rows, header, key, bucket);
    }

    /// <summary>The inbound streams of a bucket, without that of the other site.</summary>
    public static List<InboundStreamRow> SourcesOf(MetadataReader rows, BucketRow bucket)
        => rows.InboundStreams(bucket.Id).FindAll(source => rows.ReplicationKey(source.KeyId) is { Site: false });

    /// <summary>
    /// True if the inbound stream comes from the header's bucket, perhaps with another key or from its other site.
    /// </summary>
    public static bool IsSameSource(InboundStreamRow source, ReplicationHeader header) => source.Source == header.Source
        && (source.KeyId == header.KeyId || source.ClusterId == header.ClusterId || source.SourceUid?.Equals(header.Uid) == true);

    // The source's administrator is responsible for its buckets that share a key. Otherwise only the target's administrator can
    // consent, with a separate key that names the bucket without a wildcard.
    private static string? SecondSourceRefusal(ReplicationHeader header, ReplicationKeyRow key, List<InboundStreamRow> sources)
    {
        if (sources.Count == 0 || sources.Exists(source => IsSameSource(source, header)))
            return null;
        List<InboundStreamRow> ofKey = sources.FindAll(source => source.KeyId == header.KeyId);
        bool hasConsent = ofKey.Count > 0
            ? header.ChecksSources && ofKey.Exists(source => source.ClusterId == header.ClusterId)
            : key.Buckets.Contains(header.Target);
        return hasConsent ? null : $"The bucket {header.Target} of the target has another source, whose replicas this one could "
            + $"overwrite. To allow that, issue a separate key there with 's3d admin remote accept --bucket {header.Target}'.";
    }

    private static string? BucketStateRefusal(ReplicationHeader header, ReplicationKeyRow key, BucketRow bucket)
    {
        string name = bucket.Name;
        if (bucket.Move is not null)
            return $"The bucket {name} of the target is being moved in. Finish that move first.";
        if (header.Versioned && bucket.Versioning == Versioning.Off)
            return $"The source has versioning, and the bucket {name} of the target has none. Enable it there.";
        if (header.ObjectLock && !bucket.ObjectLock)
            return $"The source has Object Lock, and the bucket {name} of the target has none. Enable it there.";
        if (header.Site || header.Drains)
            return null;
        if (!header.Versioned && bucket.Versioning != Versioning.Off)
            return $"The bucket {name} of the target has versioning, and the source has none. Enable it at the source.";
        return bucket.Versioning != Versioning.Enabled && !key.Deletes
            ? $"Without versioning an overwrite erases, and the bucket {name} of the target takes no deletions. "
                + "Enable versioning at both ends, or add --deletes to 's3d admin remote accept' there."
            : null;
    }

    private static ReplicationError? SenderRefusal(
        MetadataReader rows, ReplicationHeader header, ReplicationKeyRow key, BucketRow bucket)
    {
        if (rows.InboundStream(bucket.Id, header) is { } source)
        {
            return !source.FormerOrigins.Contains(header.Origin) ? null : ReplicationError.Of(
                ReplicationFaultKind.Denied,
                "A restored copy of the source has taken over this key. If that is a mistake, stop it and issue a new key.");
        }

        bool isSelf = header.Origin == rows.Counters().Origin && header.Source == bucket.Name;
        if (isSelf || (!header.Site && bucket.Links.Any(SendsBack)))
        {
            return ReplicationError.Of(
                ReplicationFaultKind.TwoWay,
                $"The bucket {bucket.Name} of the target replicates to the source, or is the source. Predastore does not "
                + "replicate in both directions. Remove one of the two rules.");
        }

        if (!header.Site && bucket.HasInboundStreams && rows.Cluster()!.FeatureLevel >= Feature.TargetClaims
            && SecondSourceRefusal(header, key, SourcesOf(rows, bucket)) is { } why)
            return ReplicationError.Of(ReplicationFaultKind.Denied, why);

        return bucket.HasInboundStreams && rows.InboundStreams(bucket.Id).Count >= InboundStreamsMax
            ? ReplicationError.Of(
                ReplicationFaultKind.Denied, $"A bucket takes at most {InboundStreamsMax} sources. Revoke a key at the target.")
            : null;

        bool SendsBack(BucketLink link)
            => !link.Site && link.Target == header.Source && rows.Stream(link.Id)!.Peer?.ClusterId == header.ClusterId;
    }
}

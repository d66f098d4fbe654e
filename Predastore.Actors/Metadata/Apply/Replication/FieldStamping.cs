namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Timestamps the fields of a version that a client updates. Two clusters may change one version at once, and
/// <see cref="VersionMerge"/> then keeps the newer value of each field.
/// </summary>
internal static class FieldStamping
{
    /// <param name="context">Of the update.</param>
    /// <param name="bucket">The bucket of the version.</param>
    /// <param name="row">The version, with the update applied.</param>
    /// <param name="previousRetention">Its retention before the update.</param>
    /// <param name="isReplica">True if the update is the target's own change of a replica.</param>
    public static void AfterUpdate(
        ApplyContext context, BucketRow bucket, VersionRow row, Retention? previousRetention, bool isReplica)
    {
        UpdateVersion update = context.Command.UpdateVersion;
        bool stampsClass = update.HasStorageClass && bucket.Links.Count > 0;
        bool stampsAcl = update.HasAcl || update.Grants is not null;

        // Of two extensions the longer one wins, so they need no timestamp. But the target's own retention of a replica
        // reaches a standby only with one.
        bool stampsRetention = ObjectLocking.IsShorter(row.Retention, previousRetention)
            || (isReplica && update.SetRetention is not null);
        bool stampsAny = update.SetTags || stampsAcl || update.HasLegalHold || stampsRetention || stampsClass;
        if (!stampsAny || context.NextStamp() is not { } stamp)
            return;
        FieldStamps stamps = row.Stamps ??= new FieldStamps();
        stamps.Tags = update.SetTags ? stamp : stamps.Tags;
        stamps.Acl = stampsAcl ? stamp : stamps.Acl;
        stamps.LegalHold = update.HasLegalHold ? stamp : stamps.LegalHold;
        stamps.Retention = stampsRetention ? stamp : stamps.Retention;
        stamps.StorageClass = stampsClass ? stamp : stamps.StorageClass;
    }
}

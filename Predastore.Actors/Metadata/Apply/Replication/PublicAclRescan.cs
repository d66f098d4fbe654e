using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// A public access block or an ownership setting voids the public ACLs of a bucket without changing a version, so the replicas
/// would stay public. When that happens the streams scan again, and offer the versions without those ACLs.
/// </summary>
internal static class PublicAclRescan
{
    /// <summary>True if the command may have voided the public ACLs of some bucket.</summary>
    public static bool IsNeededAfter(ApplyContext context)
        => (context.Command.UpdateBucket is not null || AffectsAllBuckets(context.Command))
            && context.HasFeature(Feature.Admission);

    /// <summary>Call it with the rows as the successful command has left them.</summary>
    public static void Start(ApplyContext context, StreamCache streams, CommandResult result)
    {
        // A stream that this task has not reached may have sent public ACLs, although it has recorded them as void.
        bool isUnsure = context.Rows.Site()?.Tasks
            .Any(task => task.Kind is StoreTaskKind.VoidAcls or StoreTaskKind.VoidAclsAgain) == true;
        if (AffectsAllBuckets(context.Command))
        {
            ChangeIdentities? change = context.Command.ChangeIdentities;
            bool isOfStore = change is null
                || change.Puts.Select(row => row.Id).Concat(change.Deletes.Select(name => name.Id)).Contains(StoreSettings.Id);
            context.Core.StartTask(isUnsure
                ? new() { Kind = StoreTaskKind.VoidAclsAgain, Name = isOfStore ? "" : change!.Account }
                : new() { Kind = StoreTaskKind.VoidAcls });
            return;
        }

        foreach (BucketLink link in result.Bucket.Links)
            Run(context.Rows, streams, result.Bucket, link, isUnsure);
    }

    public static void Run(MetadataReader rows, StreamCache streams, BucketRow bucket, BucketLink link, bool isUnsure)
    {
        // Third-party S3 targets get no ACLs.
        if (link.Site || rows.Remote(link.Remote) is not { Merges: true })
            return;
        ReplicationStreamRow stream = streams.Get(link.Id);
        bool areAclsVoid = rows.AccessOf(bucket).VoidsPublicAcls;
        if (areAclsVoid && stream.Changes > 0 && (isUnsure || !stream.AclsVoid))
            stream.RestartScan();
        stream.AclsVoid = areAclsVoid;
    }

    // The settings of an account or of the whole store apply to many buckets.
    private static bool AffectsAllBuckets(Command command) => command.RaiseLevel is not null
        || (command.ChangeIdentities is { } change && (change.Puts.Any(row => row.Kind == IdentityType.IdentitySettings)
            || change.Deletes.Any(name => name.Kind == IdentityType.IdentitySettings)));
}

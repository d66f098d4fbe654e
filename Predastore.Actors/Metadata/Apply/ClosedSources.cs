using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// When the public ACLs of a source bucket become void, its versions are offered again without them. That closes their replicas.
/// </summary>
internal static class ClosedSources
{
    /// <summary>Begins that walk for each link whose bucket a command may have closed.</summary>
    /// <param name="rows">As the command has left them.</param>
    /// <param name="command">It has succeeded.</param>
    /// <param name="result">Its result.</param>
    /// <param name="change">Gives the row of a link, and stores it afterwards.</param>
    public static void Follow(MetadataWriter rows, Command command, CommandResult result, Func<ulong, ReplicationStreamRow> change)
    {
        bool isForAll = command.RaiseLevel is not null || (command.ChangeIdentities is { } identities
            && identities.Puts.Select(row => row.Kind).Concat(identities.Deletes.Select(name => name.Kind))
                .Contains(IdentityType.IdentitySettings));
        if (!(isForAll || command.UpdateBucket is not null) || rows.Cluster()!.FeatureLevel < Feature.Admission)
            return;
        IEnumerable<BucketRow> buckets = isForAll
            ? rows.Links().Where(link => !link.Site).Select(link => link.BucketId).Distinct()
                .Select(rows.Bucket).OfType<BucketRow>()
            : [result.Bucket];
        foreach (BucketRow bucket in buckets)
        {
            // Third-party stores get no ACLs.
            foreach (BucketLink rules in bucket.Links.Where(one => !one.Site && rows.Remote(one.Remote) is { Merges: true }))
                Follow(change(rules.Id), rows.AccessOf(bucket).VoidsPublicAcls);
        }
    }

    private static void Follow(ReplicationStreamRow link, bool isVoid)
    {
        if (isVoid && link is { AclsVoid: false, Changes: > 0 })
            link.RestartScan();
        link.AclsVoid = isVoid;
    }
}

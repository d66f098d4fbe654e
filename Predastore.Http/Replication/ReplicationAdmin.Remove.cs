using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Replication;

/// <content>Ends replication without asking the destination.</content>
public sealed partial class ReplicationAdmin
{
    private const int UnsentMax = 1000;

    private async Task<ReplicationRemoved> RemoveAsync(ReplicationChoice asked, CancellationToken cancel)
    {
        if (asked == new ReplicationChoice())
            throw new AdminException(AdminFault.Invalid, "Name a bucket or a remote, so that no slip ends all replication.");
        ReplicationRows rows = await ChosenAsync(asked, cancel);
        ReplicationStreamRow[] links = [.. rows.Links.Where(link => !link.Site)];
        if (links.Length == 0)
            throw new AdminException(AdminFault.Refused, "The standby site gets all buckets. 's3d admin site leave' ends that.");

        List<UnsentVersion> unsent = await UnsentAsync(links, failing: true, UnsentMax, cancel);
        unsent.AddRange(await UnsentAsync(links, failing: false, UnsentMax - unsent.Count, cancel));
        foreach (IGrouping<ulong, ReplicationStreamRow> ofBucket in links.GroupBy(link => link.BucketId))
        {
            foreach (ReplicationStreamRow link in ofBucket)
                await ChangeAsync(link, new ChangeLink { Remove = true }, "RemoveReplication", cancel);
            await RemoveRulesAsync(ofBucket.First(), cancel);
        }

        return new ReplicationRemoved([.. links.Select(link => ReplicationViews.Outgoing([link], rows, sum: false))], unsent);
    }

    // A rule without its link does nothing and is not shown. So a conflict with a change of the owner needs no second try.
    private async Task RemoveRulesAsync(ReplicationStreamRow link, CancellationToken cancel)
    {
        QueryResult found = await _rows.QueryAsync(new Query { GetBucket = new GetBucket { Name = link.Bucket } }, cancel);
        if (found.Bucket is not { } bucket || bucket.Id != link.BucketId)
            return;
        var update = new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id, IfGeneration = bucket.Generation };
        if (ReplicationDocument.Show(bucket) is { } rest)
            update.PutDocuments[ReplicationDocument.Name] = ByteString.CopyFrom(S3XmlWriter.BytesOf(rest));
        else
            update.DeleteDocuments.Add(ReplicationDocument.Name);
        await gate.Store.ExecuteAsync(
            AdminAudit.Named(new Command { UpdateBucket = update }, "RemoveReplicationRules", $"bucket {bucket.Name}"), cancel);
    }
}

using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Replication;

/// <content>Removes replication without contacting the target.</content>
public sealed partial class ReplicationAdmin
{
    private const int UnsentMax = 1000;

    private async Task<ReplicationRemoved> RemoveAsync(ReplicationChoice request, CancellationToken cancel)
    {
        if (request == new ReplicationChoice())
            throw new AdminException(
                AdminFault.Invalid, "Specify a bucket or a remote. This guards against removing all replication by mistake.");
        ReplicationRows rows = await SelectedAsync(request, cancel);
        ReplicationStreamRow[] streams = [.. rows.Streams.Where(stream => !stream.Site)];
        if (streams.Length == 0)
            throw new AdminException(
                AdminFault.Refused, "All buckets replicate to the standby site. To stop that, run 's3d admin site leave'.");

        List<UnsentVersion> unsent = await UnsentAsync(streams, failing: true, UnsentMax, cancel);
        unsent.AddRange(await UnsentAsync(streams, failing: false, UnsentMax - unsent.Count, cancel));
        foreach (IGrouping<ulong, ReplicationStreamRow> ofBucket in streams.GroupBy(stream => stream.BucketId))
        {
            foreach (ReplicationStreamRow stream in ofBucket)
                await ChangeAsync(stream, new ChangeLink { Remove = true }, "RemoveReplication", cancel);
            await RemoveRulesAsync(ofBucket.First(), cancel);
        }

        return new ReplicationRemoved(
            [.. streams.Select(stream => ReplicationViews.Outgoing(StreamGroup.Of(stream), rows))], unsent);
    }

    // A rule without its stream has no effect and is not shown. So a conflict with a change by the bucket owner needs no retry.
    private async Task RemoveRulesAsync(ReplicationStreamRow stream, CancellationToken cancel)
    {
        QueryResult found = await _rows.QueryAsync(new Query { GetBucket = new GetBucket { Name = stream.Bucket } }, cancel);
        if (found.Bucket is not { } bucket || bucket.Id != stream.BucketId)
            return;
        var update = new UpdateBucket { Name = bucket.Name, BucketId = bucket.Id, IfGeneration = bucket.Generation };
        if (ReplicationDocument.Show(bucket) is { } remaining)
            update.PutDocuments[ReplicationDocument.Name] = ByteString.CopyFrom(S3XmlWriter.BytesOf(remaining));
        else
            update.DeleteDocuments.Add(ReplicationDocument.Name);
        await gate.Store.ExecuteAsync(
            AdminAudit.Named(new Command { UpdateBucket = update }, "RemoveReplicationRules", $"bucket {bucket.Name}"), cancel);
    }
}

using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Admin.Replication;

/// <content>Ends replication without asking the destination.</content>
public sealed partial class ReplicationAdmin
{
    private const int UnsentMax = 1000, TriesMax = 10;
    private const string Document = "replication";

    /// <summary>The stored document without the rules that name a remote; null if no rule is left.</summary>
    private static byte[]? Without(ByteString document, string remote)
    {
        XmlNode root = XmlNode.ParseLoose(document.Memory, "ReplicationConfiguration");
        XmlNode[] kept =
        [
            .. root.Children.Where(
                child => child["Destination"]?.TextOf("Bucket")?.Contains($":::{remote}/", StringComparison.Ordinal) != true),
        ];
        return kept.Any(child => child.Name == "Rule") ? S3XmlWriter.BytesOf(xml => Copy(xml.Root(root.Name), kept)) : null;

        static void Copy(S3XmlWriter xml, IEnumerable<XmlNode> children)
        {
            foreach (XmlNode child in children)
                Copy(xml.Open(child.Name).Text(child.Children.Count == 0 ? child.Text : ""), child.Children);
            xml.Close();
        }
    }

    private async Task<ReplicationRemoved> RemoveAsync(ReplicationChoice asked, CancellationToken cancel)
    {
        if (asked == new ReplicationChoice())
            throw new AdminException(AdminFault.Invalid, "Name a bucket, a remote, or both, so that no slip ends all replication.");
        ReplicationRows rows = await ChosenAsync(asked, cancel);
        LinkRow[] links = [.. rows.Links.Where(link => !link.Site)];
        if (links.Length == 0)
            throw new AdminException(AdminFault.Refused, "The standby site gets all buckets. 's3d admin site leave' ends that.");

        List<UnsentVersion> unsent = await UnsentAsync(links, failing: true, UnsentMax, cancel);
        unsent.AddRange(await UnsentAsync(links, failing: false, UnsentMax - unsent.Count, cancel));
        foreach (LinkRow link in links.Where(IsActive).DistinctBy(link => link.BucketId))
            await RemoveRulesAsync(link, asked.Remote, cancel);
        return new ReplicationRemoved([.. links.Select(link => ReplicationViews.Outgoing([link], rows.ReadMs, sum: false))], unsent);
    }

    // Rules and links change in one command, and only if the owner has changed neither since they were read.
    private async Task RemoveRulesAsync(LinkRow link, string? remote, CancellationToken cancel)
    {
        for (int tries = 0; tries < TriesMax; tries++)
        {
            QueryResult found = await _rows.QueryAsync(new Query { GetBucket = new GetBucket { Name = link.Bucket } }, cancel);
            if (found.Bucket is not { } bucket || bucket.Id != link.BucketId)
                return;
            var update = new UpdateBucket
            {
                Name = bucket.Name,
                BucketId = bucket.Id,
                IfGeneration = bucket.Generation,
                Links = new BucketLinks { Items = { bucket.Links.Where(one => !one.Site && one.Remote != (remote ?? one.Remote)) } },
            };
            if (remote is not null && bucket.Documents.TryGetValue(Document, out ByteString? stored)
                && Without(stored, remote) is { } rest)
                update.PutDocuments[Document] = ByteString.CopyFrom(rest);
            else
                update.DeleteDocuments.Add(Document);

            Command command = AdminAudit.Named(
                new Command { UpdateBucket = update }, "RemoveReplication",
                $"replication of {bucket.Name}{(remote is null ? "" : $" to {remote}")}");
            CommandResult result = await gate.Store.ExecuteAsync(command, cancel);
            if (result.Code is ResultCode.ResultOk or ResultCode.ResultNoSuchBucket)
                return;
            if (result.Code != ResultCode.ResultConflict)
                throw new AdminException(AdminFault.Refused, $"The bucket {bucket.Name} keeps its replication: {result.Message}");
        }

        throw new AdminException(
            AdminFault.Refused, $"The settings of the bucket {link.Bucket} keep changing, so it keeps its replication. Try again.");
    }
}

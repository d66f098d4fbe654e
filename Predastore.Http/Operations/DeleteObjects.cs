using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>POST bucket?delete: up to 1000 keys, always answered with 200 and an outcome for each.</summary>
internal static class DeleteObjects
{
    private const int KeysMax = 1000;
    private const int DocumentBytesMax = 2 << 20;

    /// <summary>Bytes of a version id or an ETag: longer than any that there is, and short enough for an entry.</summary>
    private const int TextBytesMax = 1024;

    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.FindBucketAsync(request.Bucket);

        // Where no policy tells keys apart, who may delete none is refused before his document is read.
        if (!Access.PoliciesOf(request, bucket).Any())
            Access.Require(request, bucket);
        XmlNode root = XmlNode.Parse(await request.ReadDocumentAsync(DocumentBytesMax, mustHaveDigest: true), "Delete");
        bool quiet = string.Equals(root.TextOf("Quiet"), "true", StringComparison.OrdinalIgnoreCase);
        List<DeleteItem> items = [.. root.All("Object").Select(Read)];
        if (items.Count is 0 or > KeysMax)
            throw new S3Exception(S3Error.MalformedXml);

        var judged = new List<(DeleteItem Item, S3Error? Refusal, bool Bypass)>(items.Count);
        var sentKeys = new Dictionary<DeleteItem, string>(ReferenceEqualityComparer.Instance);
        foreach (DeleteItem item in items)
        {
            (sentKeys[item], item.Key) = (item.Key, bucket.KeyOf(item.Key));
            judged.Add(await JudgeAsync(request, bucket, item));
        }

        // In a bucket without a policy, a caller who may delete none of the keys gets one refusal for the whole batch.
        if (request.Gate.Rules.Of(bucket).Policy is null && judged.TrueForAll(one => one.Refusal == S3Error.AccessDenied))
            throw new S3Exception(S3Error.AccessDenied);
        var outcomes = new List<(DeleteItem Item, DeleteResult Result)>(items.Count);
        foreach (var group in judged.Where(one => one.Refusal is null).GroupBy(one => one.Bypass, one => one.Item))
            outcomes.AddRange(await ExecuteAsync(request, bucket, group, bypass: group.Key));
        Note(request, judged.Where(one => one.Refusal is not null).Select(one => (one.Item, one.Refusal)));

        // Clients look for their own spelling of each key in the response.
        foreach (DeleteItem item in items)
            item.Key = sentKeys[item];
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("DeleteResult");
            foreach ((DeleteItem item, DeleteResult result) in outcomes)
                Write(xml, item, result, quiet);
            foreach ((DeleteItem item, S3Error? refusal, _) in judged)
            {
                if (refusal is not null)
                    WriteError(xml, item, refusal);
            }

            xml.Close();
        });
    }

    /// <summary>Deletes authorised items in their order. The logs get each outcome, even if a later command fails.</summary>
    public static async Task<List<(DeleteItem Item, DeleteResult Result)>> ExecuteAsync(
        S3Request request, BucketRow bucket, IEnumerable<DeleteItem> items, bool bypass)
    {
        List<(DeleteItem Item, DeleteResult Result)> outcomes = [];
        foreach (List<DeleteItem> batch in CommandSize.Split(items).DefaultIfEmpty([]))
        {
            var delete = new DeleteVersions
            {
                Bucket = bucket.Name,
                BucketId = bucket.Id,
                Origin = EventOrigins.IfWanted(request),
                Owner = NewObjects.WriterOf(request, bucket),
                BypassGovernance = bypass,
            };
            delete.Items.AddRange(batch);
            CommandResult result = await request.Store.ExecuteAsync(new Command { DeleteVersions = delete }, request.Cancel);
            StoreResults.Require(result.Code, result.Message);
            outcomes.AddRange(batch.Zip(result.Deletes));
            Note(request, batch.Zip(
                result.Deletes.Select(one => one.Code == ResultCode.ResultOk ? null : StoreResults.ErrorOf(one.Code).Error)));
        }

        return outcomes;
    }

    private static void Note(S3Request request, IEnumerable<(DeleteItem Item, S3Error? Error)> outcomes) => request.Deletions =
    [
        .. request.Deletions,
        .. outcomes.Select(one => new Deletion(one.Item.Key, one.Item.VersionId is "" ? null : one.Item.VersionId, one.Error)),
    ];

    private static DeleteItem Read(XmlNode node)
    {
        var item = new DeleteItem
        {
            Key = node.TextOf("Key") is { Length: > 0 } key ? key : throw new S3Exception(S3Error.MalformedXml),
            VersionId = node.TextOf("VersionId") ?? "",
        };
        string? etag = node.TextOf("ETag");
        string? size = node.TextOf("Size");
        string? modified = node.TextOf("LastModifiedTime");
        if (etag is null && size is null && modified is null)
            return item;
        item.Preconditions = new Preconditions();
        if (etag is not null)
            item.Preconditions.IfMatch.Add(ETags.Bare(etag));
        if (size is not null)
            item.Preconditions.IfMatchSize = ulong.TryParse(size, out ulong bytes) ? bytes : throw new S3Exception(S3Error.MalformedXml);
        if (modified is not null)
        {
            item.Preconditions.IfMatchModifiedMs = HttpDate.TryParse(modified, out long ms) || HttpDate.TryParseIso(modified, out ms)
                ? ms
                : throw new S3Exception(S3Error.MalformedXml);
        }

        return item;
    }

    // If one item is wrong, report it for that item, and delete the others.
    private static async Task<(DeleteItem Item, S3Error? Refusal, bool Bypass)> JudgeAsync(S3Request request, BucketRow bucket, DeleteItem item)
    {
        if (Refusal(item) is { } refusal)
            return (item, refusal, false);
        VersionRow? stored = await Access.FindTaggedAsync(request, bucket, item.Key, item.VersionId);
        string? ifMatch = item.Preconditions?.IfMatch.FirstOrDefault();
        var on = new Subject(bucket, item.Key, stored, item.VersionId, new Written { IfMatch = ifMatch });
        return Access.Allows(request, on, item.VersionId.Length > 0 ? "s3:DeleteObjectVersion" : "s3:DeleteObject")
            ? (item, null, DeleteObject.Bypass(request, on))
            : (item, S3Error.AccessDenied, false);
    }

    private static S3Error? Refusal(DeleteItem item)
    {
        try
        {
            ResourceName.CheckKey(item.Key);
        }
        catch (S3Exception refused)
        {
            return refused.Error;
        }

        if (Bytes(item.VersionId) > TextBytesMax || ETagBytes(item) > TextBytesMax)
            return S3Error.InvalidArgument;
        return null;
    }

    private static int ETagBytes(DeleteItem item) => item.Preconditions?.IfMatch.Sum(Bytes) ?? 0;

    private static int Bytes(string text) => Encoding.UTF8.GetByteCount(text);

    private static void Write(S3XmlWriter xml, DeleteItem item, DeleteResult result, bool quiet)
    {
        if (result.Code != ResultCode.ResultOk)
        {
            WriteError(xml, item, StoreResults.ErrorOf(result.Code).Error);
            return;
        }

        if (quiet)
            return;
        xml.Open("Deleted").Element("Key", item.Key).Element("VersionId", result.VersionId.Length > 0 ? result.VersionId : null);
        if (result.DeleteMarker)
            xml.Element("DeleteMarker", true).Element("DeleteMarkerVersionId", result.MarkerVersionId);
        xml.Close();
    }

    private static void WriteError(S3XmlWriter xml, DeleteItem item, S3Error error)
        => xml.Open("Error").Element("Key", item.Key).Element("VersionId", item.VersionId.Length > 0 ? item.VersionId : null)
            .Element("Code", error.Code).Element("Message", error.Message).Close();
}

using System.IO.Hashing;
using System.Text;
using Google.Protobuf;
using Op = Predastore.Actors.Metadata.Command.OpOneofCase;

namespace Predastore.Actors.Metadata;

/// <summary>
/// What a command changes, as hashes. Two changes can replace each other only if they share a subject. The hashes are part of
/// the replicated state, so another one needs a feature level.
/// </summary>
internal static class ChangeSubjects
{
    /// <summary>The one subject of all administrative changes that have no other.</summary>
    private static readonly ulong[] Administration = [0];

    /// <summary>
    /// True if the command changes objects or buckets for a client. Replicas and migrated versions keep their order.
    /// </summary>
    public static bool IsClientChange(Command command)
        => (command.OpCase is Op.PutVersion or Op.DeleteVersions or Op.UpdateVersion or Op.RenameKey or Op.CreateUpload
                or Op.PutPart or Op.CompleteUpload or Op.AbortUpload or Op.CreateBucket or Op.UpdateBucket or Op.DeleteBucket
                || HasUnnamedKeys(command))
            && command is { IncomingLink: null } and not ({ PutVersion.Fill: not null } or { PutPart.Fill: not null }
                or { PutPart.Link: not null });

    /// <summary>True if the command changes keys that it does not name. It spares what has changed after its ticket.</summary>
    public static bool HasUnnamedKeys(Command command) => command.ChangeRewind is { Restore: not null } or { Purge: not null };

    /// <summary>What the command may replace.</summary>
    public static ulong[] Of(Command command) => command switch
    {
        { PutVersion: { } put } => [OfKey(put.Bucket, put.Version?.Key ?? "")],
        { DeleteVersions: { } delete } => OfKeys(delete),
        { UpdateVersion: { } update } => [OfKey(update.Bucket, update.Key)],
        { RenameKey: { } rename } => [OfKey(rename.Bucket, rename.Source), OfKey(rename.Bucket, rename.Destination)],
        { CompleteUpload: { } complete } => [OfKey(complete.Bucket, complete.Key), OfUpload(complete.UploadId)],
        { CreateUpload: not null } => [],
        { AbortUpload: { } abort } => [OfUpload(abort.UploadId)],
        { PutPart: { } put } => [XxHash3.HashToUInt64(put.UploadId.Span, put.Part?.Number ?? 0)],
        { CreateBucket: { } create } => [OfBucket(create.Name)],
        { UpdateBucket: { } update } => [OfBucket(update.Name)],
        { DeleteBucket: { } delete } => [OfBucket(delete.Name), OfUploads(delete.Name)],
        _ => Administration,
    };

    /// <summary>
    /// What the command only adds to. Such commands fence one that would replace all of it, but not each other.
    /// </summary>
    public static ulong[] ExtendedBy(Command command) => command switch
    {
        { CreateUpload: { } create } => [OfUploads(create.Bucket)],
        { PutPart: { } put } => [OfUploads(put.Bucket), OfUpload(put.UploadId)],
        _ => [],
    };

    // No part has the number 0, and no object has an empty key.
    private static ulong OfUpload(ByteString id) => XxHash3.HashToUInt64(id.Span);

    private static ulong OfUploads(string bucket) => OfKey(bucket, "");

    private static ulong[] OfKeys(DeleteVersions delete) => [.. delete.Items.Select(item => OfKey(delete.Bucket, item.Key))];

    private static ulong OfKey(string bucket, string key) => Hash(key, OfBucket(bucket));

    private static ulong OfBucket(string name) => Hash(name, 0);

    private static ulong Hash(string text, ulong seed) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text), (long)seed);
}

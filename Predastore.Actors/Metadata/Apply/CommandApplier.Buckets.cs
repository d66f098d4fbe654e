using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using Predastore.Shards.Disk;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Buckets and their settings.</content>
internal sealed partial class CommandApplier
{
    private const int BucketNameBytesMax = 255, EndedUploadsMax = 1000;

    private CommandResult Create(CreateBucket create)
    {
        if (create.Name.Length is 0 or > BucketNameBytesMax) return Refuse(ResultCode.ResultInvalidArgument, "bucket name");
        if (_rows.Bucket(create.Name) is { } stands)
        {
            CommandResult exists = Refuse(
                stands.Owner == create.Owner ? ResultCode.ResultBucketOwnedByYou : ResultCode.ResultBucketExists);
            exists.Bucket = stands;
            return exists;
        }

        if (StoreLimits.AdmitBucket(_context) is { } tooMany) return tooMany;
        if (_context.MasterKeys.AdmitSecrets([create.Key?.Blob]) is { } retired) return retired;
        var row = new BucketRow
        {
            Name = create.Name,
            Id = _index,
            Owner = create.Owner,
            CreatedMs = TimeMs,
            Region = create.Region,
            Acl = create.Acl,
            Grants = create.Grants,
            ObjectLock = create.ObjectLock,
            Versioning = create.ObjectLock ? Versioning.Enabled : Versioning.Off,
            Generation = 1,
            Uid = _context.NextStamp(),
        };
        row.Tags.AddRange(create.Tags);
        SetDocuments(row, [], create.Documents);
        if (create.Key is not null) row.Keys.Add(create.Key);
        _sites.OnBucketCreated(row);
        _rows.PutBucket(row);
        _rows.Counters().Buckets++;
        _context.Rewind.OnBucketCreated(row);
        return new CommandResult { Bucket = row };
    }

    private CommandResult Update(UpdateBucket update)
    {
        BucketRow? row = _context.FindBucket(update.Name, update.BucketId);
        if (row is null) return Refuse(ResultCode.ResultNoSuchBucket);
        if (update.HasIfGeneration && update.IfGeneration != row.Generation && !Planted.Has(PlantedBug.BucketGenerationIgnored))
            return Refuse(ResultCode.ResultConflict);
        Versioning versioning = update.HasVersioning ? update.Versioning : row.Versioning;
        bool objectLock = update.HasObjectLock ? update.ObjectLock : row.ObjectLock;
        if (versioning == Versioning.Off && row.Versioning != Versioning.Off)
            return Refuse(ResultCode.ResultInvalidArgument, "versioning can be suspended, not switched off");
        if (row.ObjectLock && !objectLock) return Refuse(ResultCode.ResultInvalidState, "object lock cannot be switched off");
        if (objectLock && versioning != Versioning.Enabled)
            return Refuse(ResultCode.ResultInvalidState, "object lock needs versioning to be enabled");
        bool retains = update.SetDefaultRetention && update.DefaultRetention is { Mode: not LockMode.LockNone };
        if (retains && !objectLock) return Refuse(ResultCode.ResultInvalidState, "a default retention needs object lock");
        if (retains && (update.DefaultRetention.Days == 0) == (update.DefaultRetention.Years == 0))
            return Refuse(ResultCode.ResultInvalidArgument, "a default retention has days or years");

        if (CheckTargets(row, update.Notifications) is { } unknown) return unknown;
        if (update.Links is not null && _replication.CheckRules(row, update.Links) is { } unlinked) return unlinked;
        if (_context.MasterKeys.AdmitSecrets([update.AddKey?.Blob]) is { } retired) return retired;
        row.Versioning = versioning;
        row.ObjectLock = objectLock;
        if (update.HasAcl) (row.Acl, row.Grants) = (update.Acl, null);
        if (update.Grants is not null) (row.Acl, row.Grants) = ("", update.Grants);
        if (update.SetTags) Assign(row.Tags, update.Tags);
        if (update.SetDefaultRetention) row.DefaultRetention = retains ? update.DefaultRetention : null;
        if (update.AddKey is not null) row.Keys.Add(update.AddKey);
        SetDocuments(row, update.DeleteDocuments, update.PutDocuments);
        if (update.Quota is not null) row.Quota = Quotas.OrNone(update.Quota);
        if (update.Notifications is not null) SetNotifications(row, update);
        if (update.Links is not null) _replication.SetRules(row, update.Links);
        if (update.HasCompression) CompressionCommands.SetMode(_rows.Counters(), row, update.Compression);
        row.Generation++;
        _rows.PutBucket(row);
        return new CommandResult { Bucket = row };
    }

    // Written in ordinal order: the bytes of a row must not depend on the order in which a map was filled.
    private static void SetDocuments(BucketRow row, IEnumerable<string> deleted, IEnumerable<KeyValuePair<string, ByteString>> added)
    {
        var documents = new SortedDictionary<string, ByteString>(StringComparer.Ordinal);
        foreach (KeyValuePair<string, ByteString> old in row.Documents) documents[old.Key] = old.Value;
        foreach (string name in deleted) documents.Remove(name);
        foreach (KeyValuePair<string, ByteString> put in added) documents[put.Key] = put.Value;
        row.Documents.Clear();
        foreach (KeyValuePair<string, ByteString> document in documents) row.Documents.Add(document.Key, document.Value);
    }

    // A cursor steps over every deleted key that is not compacted yet, and all writes of the cluster would wait for that.
    public bool HasVersions(BucketRow bucket)
    {
        if (_rows.Counters().IsAllCounted && _rows.FeatureLevel >= Feature.EmptyByUsage)
            return _rows.BucketUsage(bucket.Id).Used is not { Objects: 0, DeleteMarkers: 0 };
        byte[] versions = KeySchema.Versions(bucket.Id);
        using IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After(versions));
        cursor.Seek(versions);
        return cursor.Valid && cursor.Key.StartsWith(versions);
    }

    private CommandResult Delete(DeleteBucket delete)
    {
        BucketRow? row = _context.FindBucket(delete.Name, delete.BucketId);
        if (row is null) return Refuse(ResultCode.ResultNoSuchBucket);
        if (row.Move is not null)
            return Refuse(ResultCode.ResultInvalidState, "The bucket is being moved in. Finish or cancel the move first.");
        if (HasVersions(row)) return Refuse(ResultCode.ResultBucketNotEmpty);

        // As S3 does: open uploads do not keep a bucket alive, they end with it.
        byte[] uploads = KeySchema.OpenUploads(row.Id);
        if (_command.DeleteBucket is not null && _context.HasFeature(Feature.BoundedBucketDeletion)
            && _rows.Walk(uploads).Where(open => IsOfClient(open.Key)).Skip(EndedUploadsMax).Any())
            return Refuse(ResultCode.ResultConflict, "The bucket has too many open multipart uploads. Abort them first.");
        using (IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After(uploads)))
        {
            for (cursor.Seek(uploads); cursor.Valid && cursor.Key.StartsWith(uploads); cursor.Next())
            {
                UploadRow upload = _rows.Upload(ByteString.CopyFrom(KeySchema.UploadIdOfOpenUpload(cursor.Key)))!;
                AbandonUpload(upload);
            }
        }

        ForgetUsage(row);
        _migration.OnBucketDeleted(row);
        _sites.OnBucketDeleted(row);
        _replication.OnBucketDeleted(row);
        _rows.DeleteBucket(row);
        _rows.Counters().Buckets--;
        _context.Rewind.OnBucketDeleted(row);
        return new CommandResult { Bucket = row };

        // The gateway can neither list nor abort those of replication.
        bool IsOfClient(byte[] key) => _rows.Upload(ByteString.CopyFrom(KeySchema.UploadIdOfOpenUpload(key)))!.Linked is null;
    }
}

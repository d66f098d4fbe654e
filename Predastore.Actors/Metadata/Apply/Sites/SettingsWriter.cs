using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// Writes the primary's settings into the rows of a standby. The primary has validated them, so nothing is refused. The fields
/// that belong to one cluster, such as ids, encryption keys and times of last use, keep their local values.
/// </summary>
internal sealed class SettingsWriter(ApplyContext context, DroppedBuckets dropped, SuspendedRules suspendedRules)
{
    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>Ends the sessions of a former pair. The other site keeps their key, and could make a token for anybody.</summary>
    public void RemoveSessionKey()
    {
        if (new IdentityTables(_rows.Now).Find(IdentityType.IdentitySiteKey, SiteRow.SessionKeyId) is not { } key)
            return;
        RemoveOld(key);
        context.Identities.MarkChanged();
    }

    /// <summary>A bare name means "deleted". So a whole series deletes every setting that it does not mention.</summary>
    public void StageAsGone(byte[] round, Setting name)
    {
        byte[] key = [.. round, .. KeySchema.Of(name)];
        if (_rows.View.Get(key) is null)
            _rows.Put(key, name);
    }

    /// <summary>All old rows go first, because a name may pass from one identity to another.</summary>
    public void RemoveOldIdentity(byte[] key, byte[] staged)
    {
        Setting setting = Setting.Parser.ParseFrom(staged);
        if (RemoveOld(setting.Identity))
            _rows.Put(key, setting);
        context.Identities.MarkChanged();
    }

    public void WriteStaged(byte[] key, byte[] staged)
    {
        Setting setting = Setting.Parser.ParseFrom(staged);

        // A running master key rotation may have passed this row already. It retires no key meanwhile.
        context.MasterKeys.AdmitSecrets([setting.Secret]);
        Write(setting);
        _rows.Delete(key);
    }

    /// <summary>An identity must have no old row.</summary>
    public void Write(Setting setting)
    {
        if (setting.Bucket is { } bucket)
        {
            WriteBucket(bucket, setting.Gone);
        }
        else if (setting.Quota is { } usage)
        {
            _rows.ChangeAccountUsage(usage.Account).Quota = setting.Gone ? null : usage.Quota;
        }
        else if (!setting.Gone)
        {
            context.Identities.Put(setting.Identity);
            MarkAccountChanged(setting.Identity.Account);
            context.Identities.MarkChanged();
        }
    }

    // The new row gets the local fields of the old one. False if there is none.
    private bool RemoveOld(IdentityRow row)
    {
        if (new IdentityTables(_rows.Now).Find(row.Kind, row.Id) is not { } old)
            return false;
        row.UsedMs = old.UsedMs;
        context.Identities.Delete(old);
        MarkAccountChanged(old.Account);
        return true;
    }

    private void MarkAccountChanged(string account)
        => _rows.PutRaw(KeySchema.AccountChanged(account), KeySchema.BytesOf(context.Index));

    private void WriteBucket(BucketRow row, bool isDeleted)
    {
        // Another uid means that the primary has deleted the bucket and created one with the same name.
        BucketRow? old = _rows.Bucket(row.Name);
        if (old is not null && (isDeleted || !row.Uid.Equals(old.Uid)))
        {
            dropped.Drop(old);
            old = null;
        }

        if (isDeleted)
            return;

        // One command may create many buckets, so its log index cannot be their id. Timestamps lie far above any index.
        row.Id = old?.Id ?? StampClock.TicksOf(context.Rows.Counters(), context.NextStamp()!);
        (row.Generation, row.Move, row.Dropped) = ((old?.Generation ?? 0) + 1, null, false);
        (row.HasAliases, row.HasInboundStreams) = (old is { HasAliases: true }, old is { HasInboundStreams: true });
        if (old is null)
            _rows.Counters().Buckets++;
        else
            Assign(row.Keys, old.Keys);
        if (old is not null)
            CompressionCommands.SetMode(_rows.Counters(), old, row.Compression);
        suspendedRules.Set(row.Id, row.Links);
        row.Links.Clear();
        _rows.PutBucket(row);
        if (old is null)
            context.Rewind.OnBucketCreated(row);
    }
}

using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Sites;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Crypto;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Rotation of the master key. From then on the old key is a former one, and what is wrapped under it is wrapped again. It is
/// retired once a scan of all rows has found nothing under it, and nothing under it was written since. Nothing under a retired
/// key is ever written again.
/// </summary>
internal readonly struct MasterKeyCommands(ApplyContext context)
{
    /// <summary>Retired keys are remembered until there are more keys than this.</summary>
    private const int MasterKeysMax = 8;

    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Use(UseMasterKey use)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (use.Next.Fingerprint == cluster.KeyFingerprint) return new CommandResult { Cluster = cluster };
        if (use.Current.Fingerprint != cluster.KeyFingerprint)
            return Refuse(ResultCode.ResultConflict, "another master key is in force by now");
        List<MasterKeyRow> others = [.. cluster.MasterKeys
            .Where(key => key.Fingerprint != use.Next.Fingerprint && key.Fingerprint != use.Current.Fingerprint)];
        if (others.Count(key => key.State == MasterKeyState.MasterKeyFormer) >= MasterKeysMax - 2)
            return Refuse(ResultCode.ResultInvalidState, "secrets are still wrapped under too many former master keys");
        while (others.Count > MasterKeysMax - 2)
            others.RemoveAt(others.FindIndex(key => key.State == MasterKeyState.MasterKeyRetired));
        (use.Current.State, use.Current.SinceMs) = (MasterKeyState.MasterKeyFormer, context.TimeMs);
        (use.Next.State, use.Next.SinceMs) = (MasterKeyState.MasterKeyCurrent, context.TimeMs);
        Assign(cluster.MasterKeys, [.. others, use.Current, use.Next]);
        (cluster.KeyFingerprint, cluster.FormerWrapped) = (use.Next.Fingerprint, context.Index);
        _rows.PutCluster(cluster);
        return new CommandResult { Cluster = cluster };
    }

    public CommandResult Wrap(WrapAnew wrap)
    {
        foreach (WrappedSecret item in wrap.Items)
        {
            if (item.BucketId != 0)
            {
                BucketRow? bucket = _rows.Bucket(item.BucketId);
                var wrapped = bucket?.Keys.FirstOrDefault(key => key.KeyVersion == item.KeyVersion && key.Blob == item.Blob);
                if (wrapped is null) continue;
                wrapped.Blob = item.Renewed;
                _rows.PutBucket(bucket!);
            }
            else if (_rows.Remote(item.Remote) is { } remote && remote.Wrapped.Contains(item.Blob))
            {
                remote.Rewrap(blob => blob == item.Blob ? item.Renewed : blob);
                _rows.Put(KeySchema.Remote(remote.Name), remote);
            }
            else if (_rows.ReplicationKey(item.LinkKey) is { } linkKey && linkKey.Secret == item.Blob)
            {
                linkKey.Secret = item.Renewed;
                _rows.Put(KeySchema.ReplicationKey(linkKey.Id), linkKey);
            }
            else if (_rows.Target(item.Target) is { } target && target.Secrets == item.Blob)
            {
                target.Secrets = item.Renewed;
                _rows.Put(KeySchema.Target(target.Name), target);
            }
            else if (_rows.AlertTarget(item.AlertTarget) is { } alerts && alerts.Connection.Secrets == item.Blob)
            {
                alerts.Connection.Secrets = item.Renewed;
                _rows.Put(KeySchema.AlertTarget(item.AlertTarget), alerts);
            }
            else if (new IdentityTables(_rows.Now).Find(item.Kind, item.Identity) is { } identity && identity.Secret == item.Blob)
            {
                identity.Secret = item.Renewed;
                _rows.Put(KeySchema.Identity(identity.Kind, identity.Id), identity);
            }
        }

        return Ok();
    }

    public CommandResult Retire(RetireMasterKeys retire)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (cluster.MasterKeys.All(key => key.State != MasterKeyState.MasterKeyFormer))
            return Refuse(ResultCode.ResultConflict, "no master key is a former one");
        if (cluster.FormerWrapped > retire.Checked)
            return Refuse(ResultCode.ResultConflict, "something was wrapped under a former master key since");

        // The scan does not see the settings that a standby has staged, which may be under a former key.
        if (_rows.Site() is { Inbox.Round: not 0 } site)
        {
            if (site.IsBusy)
                return Refuse(ResultCode.ResultConflict, "the settings of the primary site are being put in force");
            SettingsInbox.Reset(_rows, site);
            _rows.Put(KeySchema.Site, site);
        }

        foreach (MasterKeyRow key in cluster.MasterKeys.Where(key => key.State == MasterKeyState.MasterKeyFormer))
            (key.State, key.SinceMs) = (MasterKeyState.MasterKeyRetired, context.TimeMs);
        _rows.PutCluster(cluster);
        return new CommandResult { Cluster = cluster };
    }

    /// <summary>
    /// Call it before secrets are stored. It refuses those under a retired master key, and notes those under a former one,
    /// which a node still uses until it hears of the rotation.
    /// </summary>
    public CommandResult? AdmitSecrets(IEnumerable<ByteString?> blobs)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (cluster.MasterKeys.Count == 0) return null;
        HashSet<MasterKeyState?> states = [.. blobs.Select(blob => StateOf(cluster, blob))];
        if (states.Contains(MasterKeyState.MasterKeyRetired))
            return Refuse(ResultCode.ResultConflict, "it is wrapped under a master key that the cluster no longer uses");
        if (!states.Contains(MasterKeyState.MasterKeyFormer)) return null;
        cluster.FormerWrapped = context.Index;
        _rows.PutCluster(cluster);
        return null;
    }

    private static MasterKeyState? StateOf(ClusterRow cluster, ByteString? blob)
        => blob is not null && KeyWrap.TryKeyIdOf(blob.Span, out ulong id)
            ? cluster.MasterKeys.FirstOrDefault(key => key.Id == id || key.SecretsId == id)?.State
            : null;
}

using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Crypto;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// Change of the master key. From the change on, the old key is a former one, and what is wrapped under it is wrapped anew. It is retired once a walk
/// over all rows has found nothing under it, and nothing under it was written since. Nothing under a retired key is ever written again.
/// </content>
internal sealed partial class CommandApplier
{
    /// <summary>Retired keys are remembered until there are more keys than this.</summary>
    private const int MasterKeysMax = 8;

    private CommandResult Use(UseMasterKey use)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (use.Next.Fingerprint == cluster.KeyFingerprint) return new CommandResult { Cluster = cluster };
        if (use.Current.Fingerprint != cluster.KeyFingerprint) return Refuse(ResultCode.ResultConflict, "another master key is in force by now");
        List<MasterKeyRow> others = [.. cluster.MasterKeys.Where(key => key.Fingerprint != use.Next.Fingerprint && key.Fingerprint != use.Current.Fingerprint)];
        if (others.Count(key => key.State == MasterKeyState.MasterKeyFormer) >= MasterKeysMax - 2)
            return Refuse(ResultCode.ResultInvalidState, "secrets are still wrapped under too many former master keys");
        while (others.Count > MasterKeysMax - 2) others.RemoveAt(others.FindIndex(key => key.State == MasterKeyState.MasterKeyRetired));
        (use.Current.State, use.Current.SinceMs) = (MasterKeyState.MasterKeyFormer, TimeMs);
        (use.Next.State, use.Next.SinceMs) = (MasterKeyState.MasterKeyCurrent, TimeMs);
        Assign(cluster.MasterKeys, [.. others, use.Current, use.Next]);
        (cluster.KeyFingerprint, cluster.FormerWrapped) = (use.Next.Fingerprint, _index);
        _rows.PutCluster(cluster);
        return new CommandResult { Cluster = cluster };
    }

    private CommandResult Wrap(WrapAnew wrap)
    {
        foreach (WrappedSecret item in wrap.Items)
        {
            if (item.BucketId != 0)
            {
                BucketRow? bucket = _rows.Bucket(item.BucketId);
                if (bucket?.Keys.FirstOrDefault(key => key.KeyVersion == item.KeyVersion && key.Blob == item.Blob) is not { } wrapped) continue;
                wrapped.Blob = item.Renewed;
                _rows.PutBucket(bucket);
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
            else if (new IdentityTables(_rows.Now).Find(item.Kind, item.Identity) is { } identity && identity.Secret == item.Blob)
            {
                identity.Secret = item.Renewed;
                _rows.Put(KeySchema.Identity(identity.Kind, identity.Id), identity);
            }
        }

        return Ok();
    }

    private CommandResult Retire(RetireMasterKeys retire)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (cluster.MasterKeys.All(key => key.State != MasterKeyState.MasterKeyFormer))
            return Refuse(ResultCode.ResultConflict, "no master key is a former one");
        if (cluster.FormerWrapped > retire.Checked)
            return Refuse(ResultCode.ResultConflict, "something was wrapped under a former master key since");
        foreach (MasterKeyRow key in cluster.MasterKeys.Where(key => key.State == MasterKeyState.MasterKeyFormer))
            (key.State, key.SinceMs) = (MasterKeyState.MasterKeyRetired, TimeMs);
        _rows.PutCluster(cluster);
        return new CommandResult { Cluster = cluster };
    }

    // A node that has not heard of a change yet still wraps under the old key.
    private CommandResult? HeedWrapping(IEnumerable<ByteString?> blobs)
    {
        ClusterRow cluster = _rows.Cluster()!;
        if (cluster.MasterKeys.Count == 0) return null;
        HashSet<MasterKeyState> states = [.. blobs.Select(blob => StateOf(cluster, blob))];
        if (states.Contains(MasterKeyState.MasterKeyRetired))
            return Refuse(ResultCode.ResultConflict, "it is wrapped under a master key that the cluster no longer uses");
        if (!states.Contains(MasterKeyState.MasterKeyFormer)) return null;
        cluster.FormerWrapped = _index;
        _rows.PutCluster(cluster);
        return null;
    }

    private static MasterKeyState StateOf(ClusterRow cluster, ByteString? blob) => blob is not null && KeyWrap.TryKeyIdOf(blob.Span, out ulong id)
        ? cluster.MasterKeys.FirstOrDefault(key => key.Id == id || key.SecretsId == id)?.State ?? MasterKeyState.MasterKeyCurrent
        : MasterKeyState.MasterKeyCurrent;
}

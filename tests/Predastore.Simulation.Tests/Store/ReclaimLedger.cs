using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// Knows from the applied commands alone which consents were in force, which versions of the source were copied, and which ones
/// clients have deleted or overwritten. It trusts no tombstone, proof or counter of the state machine.
/// </summary>
internal sealed class ReclaimLedger
{
    // A stop has no mark.
    private readonly List<(string Bucket, ulong Index, string? Mark)> _consents = [];
    private readonly Dictionary<(string Bucket, string Key, string Id, string Etag), ulong> _copiedAt = [];
    private readonly Dictionary<(string Bucket, string Key, string Id), ulong> _removedAt = [];
    private readonly List<(string Bucket, ListedVersion Version)> _deleted = [];
    private readonly List<(string Bucket, ulong Index)> _batches = [];

    /// <summary>How far the model of the metadata copies on the data disks has come.</summary>
    public ulong MetadataCopiesIndex { get; set; }

    /// <summary>The marks of all consents that a bucket has had.</summary>
    public IEnumerable<string> MarksOf(string bucket)
        => _consents.Where(one => one.Bucket == bucket).Select(one => one.Mark).OfType<string>();

    public bool IsRemoved(string bucket, ListedVersion version) => _removedAt.ContainsKey((bucket, version.Key, version.Id));

    /// <summary>Takes a command that has succeeded, when the first replica applies it.</summary>
    public void Observe(ulong index, Command command, CommandResult result, SimReplica replica)
    {
        switch (command)
        {
            case { ChangeMove: { Consent: not null } or { StopReclaim: true } }:
                _consents.Add((command.ChangeMove.Bucket, index, command.ChangeMove.Consent?.SourceMark));
                break;
            case { ChangeMove.Progress.BeginsBatch: true }:
                _batches.Add((command.ChangeMove.Bucket, index));
                break;
            case { PutVersion: { Fill.HasBytes: true } put }:
                _copiedAt.TryAdd(NameOf(put.Bucket, put.Fill.Version), index);
                break;
            case { PutVersion: { Fill: null } put } when result.Version is { IsNull: true }:
                _removedAt.TryAdd((put.Bucket, put.Version.Key, VersionId.Null), index);
                break;
            case { DeleteVersions: { } delete }:
                foreach ((DeleteItem item, DeleteResult outcome) in delete.Items.Zip(result.Deletes))
                {
                    string id = item.VersionId is "" ? VersionId.Null : item.VersionId;
                    if (outcome.Code == ResultCode.ResultOk)
                        _removedAt.TryAdd((delete.Bucket, item.Key, id), index);
                }

                break;
            case { MergeListing: { } merge }:
                foreach (ListedVersion marker in merge.Found.Where(found => found.DeleteMarker))
                    _copiedAt.TryAdd(NameOf(merge.Bucket, marker), index);

                foreach (ListedVersion version in merge.Gone.Concat(merge.Found))
                    CheckNotFollowed(merge.Bucket, version.Key, index, replica);
                break;
        }
    }

    /// <summary>The source is about to delete a key. A consent with its mark must be in force at or after an index.</summary>
    public void CheckConsent(string bucket, string mark, ulong decidedAt)
    {
        List<(string Bucket, ulong Index, string? Mark)> own = _consents.FindAll(one => one.Bucket == bucket);
        InvariantException.Check(
            own.Skip(own.FindLastIndex(one => one.Index <= decidedAt)).Any(one => one.Mark == mark),
            $"{bucket} loses a key at the source without a consent for '{mark}' from {decidedAt} on: {string.Join(' ', own)}");
    }

    /// <summary>Drives record the number of a batch, and would refuse metadata from the copies if that had a lower one.</summary>
    public void CheckBatch(string bucket, ulong number)
    {
        int known = _batches.Count(one => one.Bucket == bucket && one.Index <= MetadataCopiesIndex);
        InvariantException.Check(
            number > 0 && number <= (ulong)known, $"{bucket} deletes its batch {number}, and the metadata copies know {known}");
    }

    /// <summary>The source is about to delete the key of a version.</summary>
    public void CheckDeletion(string bucket, ListedVersion version)
    {
        ulong settledAt = Math.Min(
            _copiedAt.GetValueOrDefault(NameOf(bucket, version), ulong.MaxValue),
            _removedAt.GetValueOrDefault((bucket, version.Key, version.Id), ulong.MaxValue));
        InvariantException.Check(settledAt < ulong.MaxValue, $"{version} of {bucket} is deleted at the source without a copy");
        InvariantException.Check(
            settledAt <= MetadataCopiesIndex,
            $"{version} of {bucket} is deleted at the source, and the metadata copies lack the entry {settledAt}");
        _deleted.Add((bucket, version));
    }

    /// <summary>The row and the data of a version; null if the replica has no such version.</summary>
    public static QueryResult? Find(SimReplica replica, string bucket, ListedVersion version)
    {
        var get = new GetVersion { Bucket = bucket, Key = version.Key, VersionId = version.Id, WithData = true };
        QueryResult found = replica.Machine.Peek(new Query { GetVersion = get, Walked = new Walked { All = true } });
        return found.Version is { } row && Stamp.IsImported(row.Position) && row.Etag == version.Etag ? found : null;
    }

    private static (string, string, string, string) NameOf(string bucket, ListedVersion version)
        => (bucket, version.Key, version.Id, version.Etag);

    private void CheckNotFollowed(string bucket, string key, ulong index, SimReplica replica)
    {
        // A replica shows its rows after a whole batch, whose later commands have not been observed yet.
        if (replica.Applied != index)
            return;
        foreach ((_, ListedVersion version) in _deleted.Where(one => one.Bucket == bucket && one.Version.Key == key))
        {
            InvariantException.Check(
                IsRemoved(bucket, version) || Find(replica, bucket, version) is { Version.Remote: null },
                $"{version} of {bucket} was deleted at the source, and a listing has removed its only copy");
        }
    }
}

using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Searches the target's version history of a key for replicas that the source has no record of. Not thread-safe.
/// </summary>
internal sealed class ReplicaSearch(S3TargetKey key)
{
    private const int HeadsMax = 1000;

    private readonly Dictionary<Position, S3TargetVersion> _found = [];
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private List<ListedVersion>? _listed;

    /// <param name="stamp">The position of the version.</param>
    /// <param name="size">Null if it is not known.</param>
    public async Task<S3TargetVersion?> ObjectAsync(Position stamp, ulong? size)
    {
        _listed ??= await key.ListedAsync().ConfigureAwait(false);
        foreach (ListedVersion listedVersion in Enumerable.Reverse(_listed)
            .Where(listedVersion => !listedVersion.DeleteMarker && listedVersion.Size == (size ?? listedVersion.Size)))
        {
            if (_found.ContainsKey(stamp) || _seen.Count == HeadsMax)
                break;
            if (_seen.Add(listedVersion.Id)
                && key.LabelOf(await key.HeadAsync(listedVersion.Id).ConfigureAwait(false)) is { } label)
                _found[label.Stamp] = new S3TargetVersion(listedVersion.Id, listedVersion.Etag);
        }

        return _found.GetValueOrDefault(stamp);
    }

    /// <summary>The id of the delete marker that directly follows a version; null if there is none.</summary>
    /// <param name="id">Null for the beginning of the history.</param>
    public async Task<string?> MarkerAboveAsync(string? id)
    {
        _listed ??= await key.ListedAsync().ConfigureAwait(false);
        int index = id is null ? _listed.Count : _listed.FindIndex(listedVersion => listedVersion.Id == id);
        return index > 0 && _listed[index - 1].DeleteMarker ? _listed[index - 1].Id : null;
    }

    /// <summary>The id of the version or delete marker that directly precedes another; null if there is none.</summary>
    public async Task<string?> BelowAsync(string id)
    {
        _listed ??= await key.ListedAsync().ConfigureAwait(false);
        return _listed.SkipWhile(listedVersion => listedVersion.Id != id).ElementAtOrDefault(1)?.Id;
    }
}

using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>Looks through the history of a key in the store for copies that no row here names. Not thread-safe.</summary>
internal sealed class CopySearch(S3TargetKey key)
{
    private const int HeadsMax = 1000;

    private readonly Dictionary<Position, S3TargetVersion> _found = [];
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private List<ListedVersion>? _lines;

    /// <param name="stamp">Of the version.</param>
    /// <param name="size">Null if it is not known.</param>
    public async Task<S3TargetVersion?> ObjectAsync(Position stamp, ulong? size)
    {
        _lines ??= await key.ListedAsync().ConfigureAwait(false);
        foreach (ListedVersion line in Enumerable.Reverse(_lines)
            .Where(line => !line.DeleteMarker && line.Size == (size ?? line.Size)))
        {
            if (_found.ContainsKey(stamp) || _seen.Count == HeadsMax)
                break;
            if (_seen.Add(line.Id) && key.LabelOf(await key.HeadAsync(line.Id).ConfigureAwait(false)) is { } label)
                _found[label.Stamp] = new S3TargetVersion(line.Id, line.Etag);
        }

        return _found.GetValueOrDefault(stamp);
    }

    /// <summary>The id of the marker that follows a version; null if none does.</summary>
    /// <param name="id">Null for the beginning of the history.</param>
    public async Task<string?> MarkerAboveAsync(string? id)
    {
        _lines ??= await key.ListedAsync().ConfigureAwait(false);
        int at = id is null ? _lines.Count : _lines.FindIndex(line => line.Id == id);
        return at > 0 && _lines[at - 1].DeleteMarker ? _lines[at - 1].Id : null;
    }

    /// <summary>The id of what lies right below a version or marker; null if nothing does.</summary>
    public async Task<string?> BelowAsync(string id)
    {
        _lines ??= await key.ListedAsync().ConfigureAwait(false);
        return _lines.SkipWhile(line => line.Id != id).ElementAtOrDefault(1)?.Id;
    }
}

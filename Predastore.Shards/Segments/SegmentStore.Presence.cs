using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <content>
/// Are the files still there? An open file takes writes and syncs also after it was deleted or its disk was detached. Only its
/// path tells that no later start would find it.
/// </content>
public sealed partial class SegmentStore
{
    private readonly PolledRead<DiskIdentity?> _identity = new();
    private volatile string? _vanished;

    /// <summary>
    /// What has vanished from the folder since the store was opened, or null. The store then takes no more writes.
    /// </summary>
    public string? Vanished => _vanished;

    /// <summary>Looks for the identity, the index and all segments by their paths, and returns <see cref="Vanished"/>.</summary>
    public string? LookForFiles() => LookFor(_segments.Values, polls: true);

    /// <summary>The identity in the folder, as a <see cref="PolledRead{T}"/>; null if it is missing.</summary>
    public DiskIdentity? PollIdentity()
    {
        string path = Path.Combine(_options.Directory, IdentityFile.Name);
        if (!_disk.Exists(path))
            return null;

        // A file system that has shut down may still answer a stat, but opens no file.
        ulong? stamp = _disk.StampOf(path);
        if (stamp is not null)
            _disk.Open(path, DiskOpenMode.ReadOnly).Dispose();
        return _identity.Get(stamp, () => IdentityFile.TryRead(_disk, _options.Directory));
    }

    /// <summary>Takes the owner's finding that the open files are no longer those at the paths.</summary>
    public void NoteVanished(string why) => _failure = _vanished = why;

    private static void CreateSegmentsFolder(IDisk disk, SegmentStoreOptions options) => disk.CreateDurableDirectory(
        Path.Combine(options.Directory, SegmentsFolder), existing: options.WatchesFolder ? options.Directory : null);

    private string? LookFor(IEnumerable<Segment> segments, bool polls = false)
    {
        if (!_options.WatchesFolder || _vanished is not null)
            return _vanished;

        string? missing = IdentityFile.WhyGone(
                _disk, _options.Directory, found => found.DiskUuid == _options.DiskUuid, polls ? PollIdentity : null)
            ?? (MissingPath(segments) is { } path ? $"{path} is gone" : null);
        if (missing is not null)
            _failure = _vanished = missing;
        return missing;
    }

    private string? MissingPath(IEnumerable<Segment> segments)
    {
        string[] parts = [_segmentsPath, RocksKvFactory.MarkOf(_options.IndexPath)];

        // The store itself deletes a segment only after it has taken it out of the table.
        return parts.FirstOrDefault(path => !_disk.Exists(path)) ?? segments
            .Where(segment => !_disk.Exists(SegmentPath(segment.Number)) && _segments.ContainsKey(segment.Number))
            .Select(segment => SegmentPath(segment.Number)).FirstOrDefault();
    }

    private void RejectIfVanished(List<Pending> group, CommitResult[] results)
    {
        var written = group.SelectMany(p => p.Writer.Slots).Select(s => s.Segment).Distinct();
        if (group.Count == 0 || LookFor(written) is not { } missing)
            return;
        for (var i = group.Count - 1; i >= 0; i--)
        {
            EraseHeaders(group[i].Writer);
            Reject(group, i, results, missing);
        }
    }
}

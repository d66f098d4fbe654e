using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply.Rewind;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>One state of a version, as it was written to the version table.</summary>
internal sealed class VersionState(VersionRow row)
{
    public VersionRow Row => row;

    /// <summary>What a restore must bring back. It may change the id, the time, the ACL and the locks.</summary>
    public string Content => field ??= $"{row.Etag} {row.Size} {row.Parts} {row.Attributes?.ContentType} "
        + $"{string.Join(',', row.Tags.Select(tag => tag.Value))} {(row.Inline?.Sealed ?? row.DataId).ToBase64()}"
        + row.UploadId.ToBase64();

    /// <summary>How it left the version table; null while it is live.</summary>
    public PastCause? End { get; set; }

    /// <summary>True if a purge or an eviction has deleted its history row.</summary>
    public bool IsPurged { get; set; }

    /// <summary>True if its history row has lost its data.</summary>
    public bool IsEvicted { get; set; }

    public (ulong, uint) Order => (row.Position.Index, row.Position.Place);

    /// <summary>The same for a null version, and for that version after a restore has given it an ID.</summary>
    public (ulong, uint) Lineage => (row.Position.Index, Math.Min(row.Position.Place, NullVersions.Renamed(row.Position).Place));

    public override string ToString() => $"{(row.DeleteMarker ? "marker" : row.Etag[..4])}{row.Tags.FirstOrDefault()?.Value}"
        + $"@{(uint)row.Position.Index:x}{(row.IsNull ? "/null" : "")}{(ObjectAcl.IsPublic(row) ? "/public" : "")}"
        + (IsPurged ? "/purged" : "") + (IsEvicted ? "/evicted" : "");
}

/// <summary>A snapshot of the live versions of one key after each command that changed them, highest version first.</summary>
internal sealed class KeyTimeline(ulong bucketId, string key)
{
    private readonly List<(ulong Index, VersionState[] Versions)> _snapshots = [(0, [])];

    public ulong BucketId => bucketId;

    public string Key => key;

    public VersionState[] Live => _snapshots[^1].Versions;

    public IEnumerable<ulong> Changes => _snapshots.Skip(1).Select(snapshot => snapshot.Index);

    public ulong PurgedAt { get; set; }

    public void Purge(ulong index)
    {
        PurgedAt = index;
        foreach (VersionState version in Between(0, index).Except(At(index)).ToList())
            version.IsPurged = true;
    }

    public void Add(ulong index, IEnumerable<VersionState> versions)
        => _snapshots.Add((index, [.. versions.OrderByDescending(version => version.Order)]));

    public IEnumerable<VersionState> At(ulong index)
        => _snapshots.FindLast(snapshot => snapshot.Index <= index).Versions.Where(version => !version.IsPurged);

    /// <summary>What a GET returned after a log index.</summary>
    public VersionState? ObjectAt(ulong index) => At(index).FirstOrDefault() is { Row.DeleteMarker: false } top ? top : null;

    /// <summary>Every state that was live at some index of a range, earliest first.</summary>
    public IEnumerable<VersionState> Between(ulong first, ulong last) => At(first)
        .Union(_snapshots.Where(snapshot => snapshot.Index > first && snapshot.Index <= last).SelectMany(one => one.Versions))
        .Where(version => !version.IsPurged);

    public override string ToString() => $"'{key.Replace('\0', '0')}' of bucket {bucketId}:" + string.Concat(
        _snapshots.Skip(1).TakeLast(10)
            .Select(snapshot => $" #{snapshot.Index} [{string.Join(' ', snapshot.Versions.Take(5))}]"));
}

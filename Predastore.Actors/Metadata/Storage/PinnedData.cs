using Google.Protobuf;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Decides whether shards that no row names any more must stay, from the reports of all open sessions. They stay for:
/// <list type="bullet">
/// <item>a read that began before the change, unless it has pinned another object;</item>
/// <item>a backup whose snapshot can name them;</item>
/// <item>a metadata copy that does not know what replaced them, because a restore from it would lose live data.</item>
/// </list>
/// An instance serves one query or command.
/// </summary>
internal sealed class PinnedData
{
    // If pinned uploads have more parts than this, any replaced data counts as one of them.
    private const int PartsMax = 50_000;

    private readonly MetadataReader _rows;
    private readonly List<SnapshotPin> _snapshots = [];
    private readonly Dictionary<ulong, ulong> _dataSince = [];
    private readonly Dictionary<ByteString, ulong> _uploadsSince = [];
    private readonly ulong _copied = ulong.MaxValue;
    private Dictionary<ulong, ulong>? _partsSince;
    private ulong _unlistedPartsSince = ulong.MaxValue;

    public PinnedData(MetadataReader rows)
    {
        _rows = rows;
        foreach (SessionRow session in rows.Sessions().Where(session => !session.Closed))
        {
            OldestRead = Math.Min(OldestRead, session.OldestRead);
            if (session.Pins is not { } pins) continue;
            if (pins.HasCopied) _copied = Math.Min(_copied, pins.Copied);
            _snapshots.AddRange(pins.Snapshots);
            foreach (ulong key in pins.Data) Lower(_dataSince, key, pins.Since);
            foreach (ByteString upload in pins.Uploads) Lower(_uploadsSince, upload, pins.Since);
        }
    }

    /// <summary>Everything that was dropped at this log index or later stays.</summary>
    public ulong OldestRead { get; } = ulong.MaxValue;

    /// <summary>True if the shards of a garbage row, or the part rows of its upload, must stay.</summary>
    public bool Keeps(GarbageRow row) => row.Data is { } data
        ? Keeps(data, row.Index)
        : row.Index >= OldestRead || IsDownloaded(row);

    /// <summary>True if a long read has pinned the data or the upload of a garbage row.</summary>
    public bool IsDownloaded(GarbageRow row)
        => row.Data is null ? Covers(_uploadsSince, row.Id, row.Index) : Covers(_dataSince, Pins.KeyOf(row.Id), row.Index);

    /// <summary>True if the snapshot of a running backup can name shards that were dropped at a log index.</summary>
    public bool IsInBackup(DataRow data, ulong dropped)
        => _snapshots.Exists(snapshot => dropped >= snapshot.Since && data.Written <= snapshot.Until);

    /// <summary>True if the shards that a data row named until a log index must stay.</summary>
    public bool Keeps(DataRow data, ulong dropped)
    {
        if (dropped >= OldestRead || Covers(_dataSince, Pins.KeyOf(data.DataId), dropped) || IsInBackup(data, dropped))
            return true;

        // The rest protects live data only: a pinned upload keeps its references, and a deletion never waits for a copy.
        return data.References > 0 && (dropped > _copied || IsPinnedPart(data.DataId, dropped))
            && _rows.Data(data.DataId) is not null;
    }

    private static bool Covers<T>(Dictionary<T, ulong> since, T key, ulong dropped)
        where T : notnull
        => since.TryGetValue(key, out ulong index) && dropped >= index && !Planted.Has(PlantedBug.PinsIgnored);

    private static void Lower<T>(Dictionary<T, ulong> since, T key, ulong index)
        where T : notnull
        => since[key] = Math.Min(index, since.GetValueOrDefault(key, ulong.MaxValue));

    private bool IsPinnedPart(ByteString dataId, ulong dropped)
        => Covers(_partsSince ??= ListParts(), Pins.KeyOf(dataId), dropped) || dropped >= _unlistedPartsSince;

    private Dictionary<ulong, ulong> ListParts()
    {
        Dictionary<ulong, ulong> parts = [];
        int left = PartsMax;
        foreach ((ByteString upload, ulong since) in _uploadsSince)
        {
            byte[] prefix = KeySchema.Parts(upload.Span);
            using IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After(prefix));
            for (cursor.Seek(prefix); left > 0 && cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next(), left--)
            {
                if (PartRow.Parser.ParseFrom(cursor.Value).DataId is { IsEmpty: false } id) Lower(parts, Pins.KeyOf(id), since);
            }

            if (left == 0) _unlistedPartsSince = Math.Min(_unlistedPartsSince, since);
        }

        return parts;
    }
}

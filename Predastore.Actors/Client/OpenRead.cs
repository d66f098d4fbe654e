using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Client;

/// <summary>
/// A read that a <see cref="WriteSession"/> has registered. It holds back all garbage from its log index on, until it knows
/// which data it needs. Thread-safe.
/// </summary>
public sealed class OpenRead
{
    // A data id or an upload id; empty if the version has no shards.
    private volatile ByteString? _id;
    private volatile SnapshotPin? _snapshot;

    internal OpenRead(ulong index) => Index = index;

    /// <summary>It sees no state below this log index.</summary>
    public ulong Index { get; }

    /// <summary>True while it waits for its client, and not for the store. The session's lock guards it.</summary>
    internal bool IsPaused { get; set; }

    /// <summary>Declares that it reads only the data of this version.</summary>
    public OpenRead PinVersion(QueryResult version)
    {
        _id = version.Data?.DataId ?? version.Version?.UploadId ?? ByteString.Empty;
        return this;
    }

    /// <summary>Declares that it reads only shards that the metadata named at this log index, and no part rows.</summary>
    public void PinSnapshot(ulong index) => _snapshot = new SnapshotPin { Since = Index, Until = index };

    /// <summary>The pins of some reads, and the lowest log index of those that have none.</summary>
    /// <param name="reads">The open reads.</param>
    /// <param name="floor">The lowest log index of future reads.</param>
    /// <param name="longBefore">Reads from this log index on are likely to end soon, and are not worth a pin.</param>
    internal static (ulong OldestRead, Pins? Pins) Summarize(IEnumerable<OpenRead> reads, ulong floor, ulong longBefore)
    {
        Pins? pins = null;
        HashSet<ByteString> ids = [];
        foreach (OpenRead read in reads.OrderBy(read => read.Index))
        {
            if (read._snapshot is { } snapshot)
            {
                (pins ??= new()).Snapshots.Add(snapshot);
            }
            else if (read._id is not { } id || read.Index >= longBefore || ids.Count == Pins.ObjectsMax)
            {
                floor = Math.Min(floor, read.Index);
            }
            else if (!id.IsEmpty && ids.Add(id))
            {
                pins ??= new();
                if (ids.Count == 1)
                    pins.Since = read.Index;
                if (id.Length == KeySchema.UploadIdBytes)
                    pins.Uploads.Add(id);
                else
                    pins.Data.Add(Pins.KeyOf(id));
            }
        }

        return (floor, pins);
    }
}

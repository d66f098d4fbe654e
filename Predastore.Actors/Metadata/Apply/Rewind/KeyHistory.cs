using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>Tells a restore what has happened to a key since the restored time.</summary>
internal sealed class KeyHistory(MetadataReader rows, BucketSnapshot source)
{
    private const int StatesMax = 200;

    private readonly ulong _stamp = rows.Counters().Stamp;

    public BucketSnapshot At(ulong index) => new(source.Bucket, index, _stamp);

    /// <summary>What a GET returned after a log index.</summary>
    public PastRow? ObjectAt(string key, ulong index)
        => At(index).Find(rows, key) is { Version.DeleteMarker: false } found ? found : null;

    /// <summary>Folds history rows into the last deletion of their key, without its version.</summary>
    public PastRow? LastDeletion(PastRow? last, PastRow row)
    {
        // A delete marker that replaces a null version is not logged, so its own end may be its only trace.
        bool isMarker = row.Version.DeleteMarker && row.Version.Since > source.Index;
        bool erases = row is { Cause: PastCause.Deleted or PastCause.Expired, Version.DeleteMarker: false };
        return row.Cause == PastCause.DeleteMarker || ((erases || isMarker) && last?.Cause != PastCause.DeleteMarker)
            ? new PastRow { Until = row.Until, Cause = row.Cause, Time = row.Time, Principal = row.Principal }
            : last;
    }

    /// <summary>True if a deletion left the key without an object, and it has other content now.</summary>
    public bool IsRecreated(VersionRow current, PastRow? lastDeletion)
    {
        if (!source.IsUnversioned && StatesOf(current.Key) is { } states)
            return IsRecreated(current, states);
        // With very many versions, the deletion of a noncurrent one counts too. That names a key too many, but never too few.
        return lastDeletion is not null
            && (!source.IsUnversioned || ObjectAt(current.Key, lastDeletion.Until - 1)?.Version.Etag != current.Etag);
    }

    /// <summary>The objects that have a later state in the history of a key, after the given database key.</summary>
    public HashSet<Position> EndedAgain(string key, byte[] after, IEnumerable<PastRow> states)
    {
        HashSet<Position> found = [];
        byte[] prefix = KeySchema.PastOf(source.Bucket.Id, key);
        // Only an object that was put back can end twice, so nearly all rows are passed without parsing them.
        var suffixes = new SortedSet<byte[]>(states.Select(state => PositionIn(KeySchema.Past(state))), ByteOrder.Instance);
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek([.. after, 0]); suffixes.Count > 0 && cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            if (suffixes.Contains(PositionIn(cursor.Key))
                && PastRow.Parser.ParseFrom(cursor.Value) is { IsLogOnly: false, Version: { DeleteMarker: false } version })
                found.Add(version.Position);
        }

        return found;

        byte[] PositionIn(ReadOnlySpan<byte> stored) => stored[(prefix.Length + sizeof(ulong))..].ToArray();
    }

    private bool IsRecreated(VersionRow current, List<PastRow> states)
    {
        ulong deletion = states.SelectMany(state => new[] { state.Version.Since, state.Until }).OrderDescending()
            .FirstOrDefault(index => index > source.Index && Top(index) is null && Top(index - 1) is not null);
        return deletion != 0 && Top(deletion - 1)!.Etag != current.Etag
            && !states.Exists(state => state.Version.Since <= deletion && state.Version.Position.Equals(current.Position));

        VersionRow? Top(ulong index) => states.Find(state => state.Version.Since <= index
            && (state.Until == 0 || index < state.Until))?.Version is { DeleteMarker: false } top ? top : null;
    }

    // The live and the ended states, highest first. Null if they are too many.
    private List<PastRow>? StatesOf(string key)
    {
        ulong id = source.Bucket.Id;
        List<PastRow> states =
        [
            .. rows.Page(KeySchema.PastOf(id, key), KeySchema.PastAfter(id, key, source.Index), StatesMax)
                .Select(row => PastRow.Parser.ParseFrom(row.Value)),
            .. rows.Page(KeySchema.VersionsOf(id, key), [], StatesMax)
                .Select(row => new PastRow { Version = VersionRow.Parser.ParseFrom(row.Value) }),
        ];
        return states.Count(state => state.Until != 0) == StatesMax || states.Count(state => state.Until == 0) == StatesMax
            ? null
            : [.. states.OrderByDescending(state => (state.Version.Position.Index, state.Version.Position.Place))];
    }
}

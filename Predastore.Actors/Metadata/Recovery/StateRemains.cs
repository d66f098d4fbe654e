using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Recovery;

/// <summary>The rows that can still be read from a state.</summary>
internal sealed class StateRemains : IDisposable
{
    private const int BatchRows = 1024;

    private RocksReader? _view;

    /// <summary>Opens and verifies a state.</summary>
    /// <param name="directory">A scratch copy, because reading a damaged state changes its files.</param>
    /// <param name="journal">The journal that it belongs to.</param>
    public StateRemains(string directory, JournalRemains journal)
    {
        Directory = directory;
        bool opens = ReadableRows.Try(() => _view = RocksReader.Open(directory));
        ReadPosition();

        // A truncated manifest opens as an earlier state, and hides the later tables.
        if (!opens || (HidesTables() && (journal.Damage is not null || Position?.Index < journal.Base.Index)))
        {
            Dispose();
            IsRebuilt = true;
            ReadableRows.Try(() => _view = RocksReader.OpenRebuilt(directory));
            ReadPosition();
        }

        Gaps = _view is null || ReadableRows.Try(_view.VerifyBlocks)
            ? null
            : ReadableRows.Read(_view, KeyGap.All, static (_, _) => { }).Count;

        void ReadPosition()
        {
            Position = null;
            ReadableRows.Try(() => Position = _view is not null && new MetadataReader(_view).Applied() is var (index, term)
                ? new LogPosition(index, term)
                : default(LogPosition));
        }
    }

    public string Directory { get; }

    /// <summary>The last entry that it holds; null if that row is unreadable.</summary>
    public LogPosition? Position { get; private set; }

    /// <summary>True if its list of tables was recreated, so that nobody knows whether a table is missing.</summary>
    public bool IsRebuilt { get; }

    /// <summary>How many ranges of rows are unreadable; null if every block is sound.</summary>
    public int? Gaps { get; }

    /// <summary>True if its replica has given it up. It may have diverged, which no checksum shows.</summary>
    public bool IsQuarantined { get; set; }

    public bool IsSound => !IsRebuilt && Gaps is null;

    /// <summary>Writes all readable rows into a database, and returns the ranges that may lack rows.</summary>
    /// <param name="target">Empty.</param>
    /// <param name="others">Other states. One that stands at the same entry may have the rows of a bad block.</param>
    public List<KeyGap> CopyTo(IOrderedKv target, IEnumerable<StateRemains> others)
    {
        var batch = new KvBatch();
        List<KeyGap> gaps = [KeyGap.All];
        others = others.Where(other => other != this && other is { IsRebuilt: false, Position: { } at } && at == Position);
        foreach (RocksReader view in others.Prepend(this).Select(state => state._view).OfType<RocksReader>())
            gaps = [.. gaps.SelectMany(gap => ReadableRows.Read(view, gap, Put))];
        if (gaps.Count > 0 && _view is not null)
            ReadableRows.Try(() => ReadSoundTables(_view, gaps, Put));
        target.Write(batch, sync: false);
        return gaps;

        void Put(byte[] key, byte[] value)
        {
            if (batch.Put(key, value).Count < BatchRows)
                return;
            target.Write(batch, sync: false);
            batch.Clear();
        }
    }

    public void Dispose()
    {
        _view?.Dispose();
        _view = null;
    }

    // A bad block also hides from a cursor what the other tables have in its range. A lookup by key still finds those rows.
    private void ReadSoundTables(RocksReader view, List<KeyGap> gaps, Action<byte[], byte[]> put)
    {
        using RocksReader? sound = RocksReader.OpenRebuilt(Directory);
        foreach (KeyGap gap in sound is null ? [] : gaps)
        {
            ReadableRows.Read(sound!, gap, (key, older) =>
            {
                // All objects depend on the rows of the cluster and of their bucket, so an older version is better than none.
                byte[]? value = key[0] is < KeySchema.VersionTable or (>= KeySchema.RingTable and <= KeySchema.StorageUsesTable)
                    ? older
                    : null;
                ReadableRows.Try(() => value = view.Get(key));
                if (value is not null)
                    put(key, value);
            });
        }
    }

    private bool HidesTables()
        => _view is not null && _view.Tables().Count < System.IO.Directory.GetFiles(Directory, "*.sst").Length;
}

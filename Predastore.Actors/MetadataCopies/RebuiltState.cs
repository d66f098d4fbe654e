using System.Buffers;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// The metadata of a copy, rebuilt in a scratch database by loading its snapshot and replaying its log. The copy itself is only
/// read, so a failed restore can be repeated. Not thread-safe.
/// </summary>
public sealed class RebuiltState : ISnapshotSource
{
    private const int BatchEntries = 256;

    private readonly IDisk _disk;
    private readonly string _scratch;
    private readonly MetadataMachine _machine;
    private Action? _advanced;
    private string? _database;
    private ISnapshotSource? _rows;

    private RebuiltState(IDisk disk, IOrderedKvFactory databases, string scratch, MetadataCopy copy)
        => (_disk, _scratch, _machine, Copy, End)
            = (disk, scratch, new MetadataMachine(scratch, disk, databases), copy, copy.Start);

    /// <summary>The copy that it was built from.</summary>
    public MetadataCopy Copy { get; }

    /// <summary>The last entry that it holds.</summary>
    public MetadataCopyEnd End { get; private set; }

    /// <summary>True if damage ended the log of the copy early, and no journal has continued it.</summary>
    public bool IsCutShort { get; private set; }

    /// <summary>Why the next entry of a journal cannot be applied; null if none has failed.</summary>
    public string? Failure { get; private set; }

    /// <inheritdoc/>
    public LogPosition Position => new(End.Index, End.Term);

    /// <summary>Rebuilds the state, as far as the log is readable.</summary>
    /// <param name="copy">A copy with a manifest.</param>
    /// <param name="masters">The available master keys.</param>
    /// <param name="disk">The file system of the scratch directory.</param>
    /// <param name="databases">Opens the scratch database.</param>
    /// <param name="scratch">A directory that is emptied first, and deleted with this state.</param>
    /// <param name="cancel">Cancels the rebuild.</param>
    /// <param name="advanced">Called after each chunk of rows and each batch of entries.</param>
    /// <exception cref="InvalidDataException">The snapshot is damaged, or its master key is missing.</exception>
    /// <exception cref="IOException">A disk fails.</exception>
    public static RebuiltState From(
        MetadataCopy copy, MasterKeys masters, IDisk disk, IOrderedKvFactory databases, string scratch, CancellationToken cancel,
        Action? advanced = null)
    {
        RowsKey key = copy.KeyFrom(masters) ?? throw new InvalidDataException(
            $"it needs the master key {MasterKey.NameOf(copy.Manifest!.MasterKey)}: pass its file with --encryption-key-file");
        disk.DeleteDirectory(scratch);
        disk.CreateDirectory(scratch);
        var state = new RebuiltState(disk, databases, scratch, copy) { _advanced = advanced };
        try
        {
            state.LoadSnapshot(key, cancel);
            using IEnumerator<LogBlock> blocks = copy.Log.Blocks().GetEnumerator();
            while (NextOf(blocks)?.Decrypt(key) is { } entries)
            {
                cancel.ThrowIfCancellationRequested();
                state.Apply(entries);
            }

            state.IsCutShort = copy.Damage is not null || state.End.Index < copy.End.Index;
            return state;
        }
        catch (Exception error) when (error is not InvalidDataException && ApplyFailures.IsOfEntry(error))
        {
            state.Dispose();
            throw new InvalidDataException($"the entries after {state.End.Index} cannot be applied: {error.Message}", error);
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    /// <summary>Applies what a journal of the same history has beyond this state. Returns the number of those entries.</summary>
    public ulong Continue(SurvivingJournal journal)
    {
        if (!journal.Reaches(this))
            return 0;
        ulong end = End.Index;
        try
        {
            // One at a time, so that an entry that fails costs none of those before it.
            foreach (Entry entry in journal.Entries.After(Position))
                Apply([entry]);
        }
        catch (Exception error) when (ApplyFailures.IsOfEntry(error))
        {
            Failure = error.Message;
        }

        IsCutShort &= journal.IsDamaged || End.Index == end;
        return End.Index - end;
    }

    /// <summary>True if the checkpoint of a data disk shows later writes than this state has.</summary>
    /// <param name="diskDirectory">The disk.</param>
    /// <param name="ofLaterHistories">True to count writes that followed a later restore or rollback too.</param>
    public bool IsBehind(string diskDirectory, bool ofLaterHistories)
    {
        QueryResult rows = _machine.Answer(new Query { GetCluster = new GetCluster() });
        DiskCheckpoint seen = new CursorFile<DiskCheckpoint>(_disk, diskDirectory, DiskCheckpoints.FileName).Read();
        return seen.Stamp > rows.Counters.Stamp
            && (seen.Origin == rows.Counters.Origin || (ofLaterHistories && seen.RestoredMs > rows.Cluster.RestoredMs));
    }

    /// <inheritdoc/>
    public int Read(Span<byte> buffer) => (_rows ??= _machine.TakeSnapshot()).Read(buffer);

    /// <inheritdoc/>
    public void Dispose()
    {
        Interlocked.Exchange(ref _rows, null)?.Dispose();
        _machine.Dispose();
        if (Interlocked.Exchange(ref _database, null) is { } name)
            _machine.Discard(name);
        _disk.DeleteDirectory(_scratch);
    }

    internal void Apply(IEnumerable<Entry> entries)
    {
        foreach (Entry[] batch in entries.Chunk(BatchEntries))
        {
            _machine.Apply(Array.ConvertAll(batch, entry => new CommittedEntry(
                new LogPosition(entry.Index, entry.Term), entry.Kind == EntryKind.EntryCommand, entry.Data.Memory)));
            (End, Failure) = (End.After(batch), null);
            _advanced?.Invoke();
        }
    }

    // An unreadable log file must not lose the entries before it.
    private static LogBlock? NextOf(IEnumerator<LogBlock> blocks)
    {
        try
        {
            return blocks.MoveNext() ? blocks.Current : null;
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            return null;
        }
    }

    // The sink verifies the rows against the hash that the replica computed.
    private void LoadSnapshot(RowsKey key, CancellationToken cancel)
    {
        CopyManifest manifest = Copy.Manifest!;
        SnapshotFrame frame = SnapshotFrame.Parser.ParseFrom(
            new BlockCipher(key, MetadataCopyWriter.FrameLayer).Decrypt(0, 0, manifest.Frame.Span)
                ?? throw new InvalidDataException("its manifest is damaged"));
        using var files = new LayerFiles(Copy.Directory) { Read = Copy.Read };
        using var framed = new MemoryStream();
        using ISnapshotSink sink = _machine.ReceiveSnapshot(Position);
        var chunk = new ArrayBufferWriter<byte>();
        sink.Write(frame.Header.Span);
        foreach (TableRow row in new LayerReader(files, manifest.Rows, key).ScanAsync(default, cancel)
            .ToBlockingEnumerable(cancel))
        {
            if (chunk.WrittenCount >= SnapshotFormat.ChunkBytes)
                WriteChunk();
            row.WriteTo(chunk);
        }

        WriteChunk();
        sink.Write(frame.Trailer.Span);
        _machine.Install(_database = sink.Complete());

        void WriteChunk()
        {
            cancel.ThrowIfCancellationRequested();
            framed.SetLength(0);
            SnapshotFile.WriteChunk(framed, chunk.WrittenSpan);
            sink.Write(framed.GetBuffer().AsSpan(0, (int)framed.Length));
            chunk.ResetWrittenCount();
            _advanced?.Invoke();
        }
    }
}

using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>One attempt at a snapshot: the data with its places, then the rows, then the note. For one use.</summary>
internal sealed class BackupRun(RepositoryBackup backup, long number)
{
    /// <summary>So many snapshots store differences, and the next one all rows.</summary>
    private const int DifferencesMax = 6;

    // Each broken run that is taken up adds a layer, and a reader holds a block of each.
    private const int LayersMax = 64;

    private readonly Repository _repository = backup.Repository;
    private readonly IRepositoryFiles _files = backup.Repository.Files;
    private readonly string _name = RepositoryNames.NewRun(number);
    private TableSet _tables = new();
    private long _tableBytes;
    private int _progress;

    /// <returns>Null if another run has finished first.</returns>
    public async Task<SnapshotManifest?> RunAsync(SnapshotManifest? parent, CancellationToken cancel)
    {
        BackupMoment moment = await backup.Source.TakeAsync(cancel).ConfigureAwait(false);
        using SnapshotFile snapshot = moment.Snapshot;
        var rows = new BackupRows(snapshot);
        ClusterRow cluster = rows.Cluster();
        string id = Convert.ToHexStringLower(cluster.ClusterId.Span);
        _repository.RequireCluster(parent, id);
        if (parent is not null)
        {
            await new LostHistory(_repository).PinAsync(parent, cluster, snapshot.Position.Index, backup.Source, cancel)
                .ConfigureAwait(false);
        }

        parent = backup.CopiesAll ? null : parent;
        RowsKey key = await ChooseBaseAsync(parent, cancel).ConfigureAwait(false);
        var note = new SnapshotManifest
        {
            Name = _name,
            Cluster = moment.Cluster,
            ClusterId = id,
            BeganMs = moment.Began.ToUnixTimeMilliseconds(),
            FeatureLevel = cluster.FeatureLevel,
            Version = moment.Version,
            Rows = snapshot.Rows,
            Tables = _tables,
            Remote = rows.CountRemote(),
            MasterKeys = { rows.MasterKeys().Prepend(key.MasterKey).Distinct() },
        };
        await CopyDataAsync(parent, rows, note, cancel).ConfigureAwait(false);
        IEnumerable<TableRow> all = snapshot.Pairs([]).Select(pair => new TableRow(pair.Key, pair.Value));
        await AddLayerAsync(_tables.Rows, "rows", key, all.ToAsyncEnumerable(), cancel).ConfigureAwait(false);

        var frame = new SnapshotFrame
        {
            Header = ByteString.CopyFrom(snapshot.Header()),
            Trailer = ByteString.CopyFrom(snapshot.Trailer()),
            ClusterFile = ByteString.CopyFrom(moment.ClusterFile.Span),
        };
        note.Frame = ByteString.CopyFrom(new BlockSeal(key, _name).Seal(0, 0, frame.ToByteArray()));
        (note.WrittenBytes, note.EndedMs) = (note.WrittenBytes + _tableBytes, backup.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return await CommitAsync(note, cancel).ConfigureAwait(false) ? note : null;
    }

    public async Task<bool> IsOvertakenAsync(CancellationToken cancel)
        => Repository.NewestOf(await _repository.NamesAsync(cancel).ConfigureAwait(false)) >= number;

    // A difference is right on top of any layers, also on the half of one that a broken run has left.
    private async Task<RowsKey> ChooseBaseAsync(SnapshotManifest? parent, CancellationToken cancel)
    {
        TableSet? next = parent?.Tables is { Differences: < DifferencesMax } tables ? tables.Clone() : null;
        next?.Differences += 1;
        foreach (TableSet? one in (TableSet?[])[backup.CopiesAll ? null : await BrokenAsync(cancel).ConfigureAwait(false), next])
        {
            // After a change of the master key all rows are stored anew, so that new snapshots do not need the old key.
            if (one is not null && one.Rows.Count + one.Places.Count < LayersMax
                && await backup.Source.KeyAsync(one.Salt.Memory, cancel).ConfigureAwait(false) is var known
                    && known.MasterKey == one.MasterKey)
            {
                _tables = one;
                return known;
            }
        }

        _tables.Salt = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(RowsKey.SaltBytes));
        RowsKey key = await backup.Source.KeyAsync(_tables.Salt.Memory, cancel).ConfigureAwait(false);
        _tables.MasterKey = key.MasterKey;
        return key;
    }

    // The tables of the broken run that came furthest.
    private async Task<TableSet?> BrokenAsync(CancellationToken cancel)
    {
        List<TableSet> found = [];
        List<StoredFile> all = await _repository.ListAsync($"{RepositoryNames.Progress}{number:d6}-", cancel)
            .ConfigureAwait(false);
        foreach (var run in all.Select(file => file.Name).Where(name => !name.Contains('~')).GroupBy(RepositoryNames.RunOf))
        {
            if (await _files.ReadAsync(run.Max(StringComparer.Ordinal)!, cancel).ConfigureAwait(false) is { } bytes
                && NoteFormat.ReadTables(bytes) is { } tables)
                found.Add(tables);
        }

        return found.MaxBy(
            tables => RepositoryNames.FilesOf(tables).Count(file => RepositoryNames.NumberOf(file.Name) == number));
    }

    private async Task CopyDataAsync(SnapshotManifest? parent, BackupRows rows, SnapshotManifest note, CancellationToken cancel)
    {
        long total = rows.StoredBytes();
        var packs = new PackWriter(_files, _name, backup.Sizes.PackBytes);
        var known = new KnownPieces(
            _files, parent, number, await _repository.ListAsync(RepositoryNames.Packs, cancel).ConfigureAwait(false), cancel);
        await using (known.ConfigureAwait(false))
        {
            var copy = new DataCopy(backup.Source, known, packs, done => backup.Reached(done, total));
            await AddLayerAsync(_tables.Places, "places", RowsKey.Public, copy.PlacesAsync(rows.Items(), cancel), cancel)
                .ConfigureAwait(false);
            (note.DataBytes, note.Unreadable, note.WrittenBytes) = (copy.DataBytes, copy.Unreadable, packs.WrittenBytes);
        }
    }

    private async Task AddLayerAsync(
        IList<Layer> layers, string kind, RowsKey key, IAsyncEnumerable<TableRow> rows, CancellationToken cancel)
    {
        var below = new Table(_files, layers, key);
        var layer = new Layer { Name = $"{_name}-{kind}" };
        layers.Add(layer);
        await new LayerWriter(_files, layer, key, backup.Sizes, NoteProgress)
            .WriteAsync(below.ScanAsync(default, cancel), rows, cancel).ConfigureAwait(false);
        _tableBytes += layer.Files.Sum(file => (long)file.Bytes);
        if (layer.Files.Count == 0)
            layers.Remove(layer);

        Task NoteProgress()
            => _files.WriteAsync($"{RepositoryNames.Progress}{_name}-{++_progress:d8}", NoteFormat.Write(_tables), cancel);
    }

    // The first look spares a prune the wait for a claim that leads to nothing. The second one decides.
    private async Task<bool> CommitAsync(SnapshotManifest note, CancellationToken cancel)
    {
        if (await IsOvertakenAsync(cancel).ConfigureAwait(false))
            return false;
        if (!await Repository.IsAtAsync(_files, cancel).ConfigureAwait(false))
            throw new RepositoryException($"{_files.Name} vanished during the backup; mount its disk, and run the backup again");
        using var limit = new CancellationTokenSource(RepositoryPrune.ClaimAgeMax / 2, backup.Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        try
        {
            await _repository.MarkAsync(RepositoryNames.Claims + _name, ending.Token).ConfigureAwait(false);
            if (await IsOvertakenAsync(ending.Token).ConfigureAwait(false))
                return false;
            await _files.WriteAsync(RepositoryNames.Snapshots + _name, NoteFormat.Write(note), ending.Token)
                .ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new RepositoryException(
                $"{_files.Name} did not take the last file in time; run the backup again, and it goes on");
        }
    }
}

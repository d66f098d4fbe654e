using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Shards;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// One attempt to add a snapshot. It writes the object data and its location table, then the metadata, and last the manifest that
/// commits the snapshot. A run that is interrupted leaves no snapshot, and the next run reuses its files. Single use.
/// </summary>
internal sealed class BackupRun(RepositoryBackup backup, long number)
{
    /// <summary>This many snapshots store only the changed rows, and the next one stores all rows.</summary>
    private const int DifferencesMax = 6;

    // Each resumed run adds a layer, and a reader holds one block of each layer in memory.
    private const int LayersMax = 64;

    private readonly Repository _repository = backup.Repository;
    private readonly IRepositoryFiles _files = backup.Repository.Files;
    private readonly string _name = RepositoryNames.NewRun(number);
    private TableSet _tables = new();
    private long _tableBytes;
    private int _checkpoints;

    /// <returns>Null if another run has finished first.</returns>
    public async Task<SnapshotManifest?> RunAsync(SnapshotManifest? parent, CancellationToken cancel)
    {
        CapturedMetadata captured = await backup.Source.CaptureAsync(cancel).ConfigureAwait(false);
        using SnapshotFile snapshot = captured.Snapshot;
        var rows = new BackupRows(snapshot);
        ClusterRow cluster = rows.Cluster();
        string id = Convert.ToHexStringLower(cluster.ClusterId.Span);
        _repository.RequireCluster(parent, id);
        if (parent is not null)
        {
            await new SnapshotPins(_repository).PinAsync(parent, cluster, snapshot.Position.Index, backup.Source, cancel)
                .ConfigureAwait(false);
        }

        IReadOnlyList<string> inherited = parent is { SealedKeys.IsEmpty: true } ? parent.MasterKeys : [];
        parent = backup.CopiesAll ? null : parent;
        RowsKey key = await ChooseBaseAsync(parent, cancel).ConfigureAwait(false);
        var manifest = new SnapshotManifest
        {
            Name = _name,
            Cluster = captured.Cluster,
            ClusterId = id,
            BeganMs = captured.Began.ToUnixTimeMilliseconds(),
            FeatureLevel = cluster.FeatureLevel,
            Version = captured.Version,
            Rows = snapshot.Rows,
            Tables = _tables,
            Remote = rows.CountRemote(),
            Unlisted = { rows.UnlistedBuckets() },
            MasterKeys = { rows.MasterKeys().Prepend(key.MasterKey).Distinct() },
        };
        if (cluster.FeatureLevel >= Feature.RecoveryKey)
        {
            manifest.SealedKeys =
                ByteString.CopyFrom(await backup.Source.SealKeysAsync(manifest.MasterKeys, cancel).ConfigureAwait(false));
        }

        if (manifest.SealedKeys.IsEmpty)
            backup.CheckKeys?.Invoke(rows, manifest.MasterKeys, inherited);
        await CopyDataAsync(parent, rows, manifest, cancel).ConfigureAwait(false);
        IEnumerable<TableRow> all = snapshot.Pairs([]).Select(pair => new TableRow(pair.Key, pair.Value));
        await AddLayerAsync(_tables.Rows, "rows", key, all.ToAsyncEnumerable(), cancel).ConfigureAwait(false);
        manifest.Frame = EncryptFrame(captured, key);
        manifest.WrittenBytes += _tableBytes;
        manifest.EndedMs = backup.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return await CommitAsync(manifest, cancel).ConfigureAwait(false) ? manifest : null;
    }

    /// <summary>True if another run has committed a snapshot with this number or a higher one.</summary>
    public async Task<bool> IsOvertakenAsync(CancellationToken cancel)
        => Repository.NewestOf(await _repository.NamesAsync(cancel).ConfigureAwait(false)) >= number;

    private ByteString EncryptFrame(CapturedMetadata captured, RowsKey key)
    {
        var frame = new SnapshotFrame
        {
            Header = ByteString.CopyFrom(captured.Snapshot.Header()),
            Trailer = ByteString.CopyFrom(captured.Snapshot.Trailer()),
            ClusterFile = ByteString.CopyFrom(captured.ClusterFile.Span),
        };
        return ByteString.CopyFrom(new BlockCipher(key, _name).Encrypt(0, 0, frame.ToByteArray()));
    }

    // Chooses the layers that this run builds on: those of an interrupted run, those of the parent, or none. The new layer is
    // computed against whatever is below it, so even the partial layer of an interrupted run is a valid base.
    private async Task<RowsKey> ChooseBaseAsync(SnapshotManifest? parent, CancellationToken cancel)
    {
        TableSet? incremental = parent?.Tables is { Differences: < DifferencesMax } tables ? tables.Clone() : null;
        incremental?.Differences += 1;
        TableSet? interrupted = backup.CopiesAll ? null : await FindCheckpointAsync(cancel).ConfigureAwait(false);
        foreach (TableSet? candidate in (TableSet?[])[interrupted, incremental])
        {
            if (candidate is null || candidate.Rows.Count + candidate.Locations.Count >= LayersMax)
                continue;

            // After a rotation of the master key all rows are stored again, so that new snapshots do not need the old key.
            RowsKey current = await backup.Source.DeriveKeyAsync(candidate.Salt.Memory, cancel).ConfigureAwait(false);
            if (current.MasterKey == candidate.MasterKey)
            {
                _tables = candidate;
                return current;
            }
        }

        _tables.Salt = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(RowsKey.SaltBytes));
        RowsKey key = await backup.Source.DeriveKeyAsync(_tables.Salt.Memory, cancel).ConfigureAwait(false);
        _tables.MasterKey = key.MasterKey;
        return key;
    }

    // The tables of the interrupted run that got furthest. A '~' marks a temporary file.
    private async Task<TableSet?> FindCheckpointAsync(CancellationToken cancel)
    {
        List<TableSet> found = [];
        List<StoredFile> all = await _repository.ListAsync($"{RepositoryNames.Progress}{number:d6}-", cancel)
            .ConfigureAwait(false);
        foreach (var run in all.Select(file => file.Name).Where(name => !name.Contains('~')).GroupBy(RepositoryNames.RunOf))
        {
            if (await _files.ReadAsync(run.Max(StringComparer.Ordinal)!, cancel).ConfigureAwait(false) is { } bytes
                && ManifestFormat.ReadTables(bytes) is { } tables)
                found.Add(tables);
        }

        return found.MaxBy(
            tables => RepositoryNames.FilesOf(tables).Count(file => RepositoryNames.NumberOf(file.Name) == number));
    }

    private async Task CopyDataAsync(
        SnapshotManifest? parent, BackupRows rows, SnapshotManifest manifest, CancellationToken cancel)
    {
        long total = rows.StoredBytes();
        var packs = new PackWriter(_files, _name, backup.Sizes.PackBytes);
        List<StoredFile> listing = await _repository.ListAsync(RepositoryNames.Packs, cancel).ConfigureAwait(false);
        var reused = new ReusedPacks(_repository, listing)
        {
            KnownSizes = parent is null
                ? new Dictionary<string, long>() : await _repository.PackSizesAsync(parent.Name, cancel).ConfigureAwait(false),
            Turns = (parent?.BeganMs ?? manifest.BeganMs, manifest.BeganMs),
            ReadsAll = backup.CopiesAll || listing.Sum(file => file.Bytes) <= backup.Sizes.PackBytes
                || await HasFailedSinceAsync(parent, cancel).ConfigureAwait(false),
        };
        var known = new KnownPieces(_files, parent, number, listing, reused, cancel);
        await using (known.ConfigureAwait(false))
        {
            var copy = new DataPacker(backup.Source, known, packs, done => backup.OnProgress(done, total));
            IAsyncEnumerable<TableRow> locations = copy.LocationsAsync(rows.Items(), cancel);
            await AddLayerAsync(_tables.Locations, "places", RowsKey.Public, locations, cancel).ConfigureAwait(false);
            manifest.DataBytes = copy.DataBytes;
            (manifest.Unreadable, manifest.GivenUp) = (copy.Unreadable, copy.GivenUp);
            manifest.WrittenBytes = packs.Written.Values.Sum();
        }

        if (manifest.FeatureLevel >= Feature.PackSizes)
        {
            var sizes = new PackSizes { Files = { reused.Sizes, packs.Written } };
            await _files.WriteAsync(RepositoryNames.Sizes + _name, ManifestFormat.Write(sizes), cancel).ConfigureAwait(false);
        }

        // After another run has finished, a prune may have deleted the packs.
        if (parent is not null && reused.Damaged.Count > 0 && !await IsOvertakenAsync(cancel).ConfigureAwait(false))
        {
            await new VerificationRecords(_repository).AddFailureAsync(parent.Name, backup.Time.GetUtcNow(), cancel)
                .ConfigureAwait(false);
            backup.OnDamage($"{_files.Name} has {Plural.Count(reused.Damaged.Count, "missing or damaged file")}, such as "
                + $"{RepositoryNames.Packs}{reused.Damaged.First()}. The new snapshot does without the damaged parts, but older "
                + "ones need them; check the storage of the repository, and run 's3d admin backup verify'");
        }
    }

    // Damage seldom comes alone, and a verification does not record which packs it has found damaged.
    private async Task<bool> HasFailedSinceAsync(SnapshotManifest? parent, CancellationToken cancel)
        => parent is not null && (await new VerificationRecords(_repository).ReadAsync(cancel).ConfigureAwait(false)).Values
            .Any(last => last.Result == Verification.Failed && last.Time.ToUnixTimeSeconds() >= parent.BeganMs / 1000);

    private async Task AddLayerAsync(
        IList<Layer> layers, string kind, RowsKey key, IAsyncEnumerable<TableRow> rows, CancellationToken cancel)
    {
        var below = new Table(_files, layers, key);
        var layer = new Layer { Name = $"{_name}-{kind}" };
        layers.Add(layer);
        await new LayerWriter(_files, layer, key, backup.Sizes, CheckpointAsync)
            .WriteAsync(below.ScanAsync(default, cancel), rows, cancel).ConfigureAwait(false);
        _tableBytes += layer.Files.Sum(file => (long)file.Bytes);
        if (layer.Files.Count == 0)
            layers.Remove(layer);

        Task CheckpointAsync()
            => _files.WriteAsync($"{RepositoryNames.Progress}{_name}-{++_checkpoints:d8}", ManifestFormat.Write(_tables), cancel);
    }

    // Rule 3 of Repository. The check after the claim decides. The one before it only avoids a useless claim, which would block
    // prunes.
    private async Task<bool> CommitAsync(SnapshotManifest manifest, CancellationToken cancel)
    {
        if (await IsOvertakenAsync(cancel).ConfigureAwait(false))
            return false;
        if (!await Repository.IsAtAsync(_files, cancel).ConfigureAwait(false))
            throw new RepositoryException($"{_files.Name} vanished during the backup; mount its disk, and run the backup again");
        using var ending = new Deadline(RepositoryPrune.ClaimAgeMax / 2, backup.Time, cancel);
        try
        {
            await _repository.MarkAsync(RepositoryNames.Claims + _name, ending.Token).ConfigureAwait(false);
            if (await IsOvertakenAsync(ending.Token).ConfigureAwait(false))
                return false;
            await _files.WriteAsync(RepositoryNames.Snapshots + _name, ManifestFormat.Write(manifest), ending.Token)
                .ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new RepositoryException(
                $"{_files.Name} timed out while the manifest was written; run the backup again to resume it");
        }
    }
}

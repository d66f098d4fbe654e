using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Objects;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Migration.Volume;

/// <summary>
/// How a node reaches the drives that its store is importing. Any node can, whether or not it has some of them. Invariant: only
/// the drives of the MinIO that the import began with are ever used. Thread-safe.
/// </summary>
/// <param name="store">The store of this node.</param>
/// <param name="hosts">This host if it serves drives, and the others that are running.</param>
/// <param name="time">The clock.</param>
public sealed class MinioAccess(IObjectStore store, Func<IEnumerable<IDriveHost>> hosts, TimeProvider time)
{
    private (MinioShape Shape, MinioStore Store)? _open;

    /// <summary>Null unless a migration still reads the drives.</summary>
    public async Task<MinioDriveStatus?> StatusAsync(CancellationToken cancel)
    {
        if (await MapAsync(cancel) is not var (shape, map))
            return null;
        DriveSlot[]? weakest = map.Sets.MinBy(shape.SpareOf);
        int drives = map.Drives.Count(), parity = shape.ParityOf(weakest?.Length ?? 0);
        return new MinioDriveStatus(
            drives, map.Drives.Count(drive => !drive.IsComplete), (weakest?.Length ?? 0) - parity, parity,
            map.Pools.Count < shape.Pools ? -1 : shape.SpareOf(weakest!));
    }

    /// <summary>False if objects in MinIO's format could not be read without the drives of a node.</summary>
    public async Task<bool> CanSpareAsync(uint node, CancellationToken cancel)
        => await MapAsync(cancel) is not var (shape, map) || map.Sets.All(
            set => set.Count(drive => drive.IsComplete && drive.Host!.Node == node) is var own
                && (own == 0 || own <= shape.SpareOf(set)));

    /// <summary>The node and the directory of each drive that a migration still reads.</summary>
    public async Task<IReadOnlyList<(uint Node, string Directory)>> NeededDrivesAsync(CancellationToken cancel)
        => await MapAsync(cancel) is var (_, map)
            ? [.. map.Drives.Where(drive => drive.State is not null).Select(drive => (drive.Host!.Node, drive.State!.Path))]
            : [];

    /// <summary>
    /// The buckets of which objects were converted after the time of this metadata, which a restore has put back. Without those
    /// whose unreadable versions an administrator has given up.
    /// </summary>
    /// <exception cref="MinioVolumeException">The drives cannot be read.</exception>
    internal async Task<string[]> FindForgottenAsync(CancellationToken cancel)
    {
        if (!await OpenMigrations(cancel).AnyAsync(LacksData, cancel))
            return [];

        // The rows are read after the drives, because a batch is committed before the drives record it.
        BucketConversion[] records = (await (await OpenAsync(cancel)).Store.ListBucketsAsync(cancel)).Conversions;
        return await OpenMigrations(cancel).Where(one => LacksData(one) && records.Any(record => record.Bucket == one.Bucket
                && record.Batch > (record.Owner == one.StartedMs ? one.Reclaim?.Batch ?? 0 : 0)))
            .Select(one => one.Bucket).ToArrayAsync(cancel);

        static bool LacksData(MigrationRow migration)
            => migration is { Drop: false } and not { Reconciled: true, PendingVersions: 0 };
    }

    /// <summary>For the check before an import, which does not know the deployment yet.</summary>
    internal DriveCalls NewCalls() => new(hosts, null, time);

    internal Task<VolumeImportState?> StateAsync(CancellationToken cancel) => VolumeImportState.ReadAsync(store, cancel);

    /// <exception cref="MinioVolumeException">No import has begun.</exception>
    internal async Task<(MinioShape Shape, MinioStore Store)> OpenAsync(CancellationToken cancel)
    {
        lock (hosts)
        {
            if (_open is { } open)
                return open;
        }

        return Open(await StateAsync(cancel) ?? throw new MinioVolumeException("this store has no record of an import"));
    }

    internal (MinioShape Shape, MinioStore Store) Open(VolumeImportState state)
    {
        lock (hosts)
        {
            if (_open?.Shape != state.Shape)
                _open = (state.Shape, new MinioStore(new DriveCalls(hosts, state.Volume, time), state.Shape));
            return _open.Value;
        }
    }

    private async Task<(MinioShape Shape, DriveMap Map)?> MapAsync(CancellationToken cancel)
    {
        if (await StateAsync(cancel) is not { Phase: VolumeImportPhase.Copying } state
            || !await OpenMigrations(cancel).AnyAsync(cancel))
            return null;
        return (state.Shape, await Open(state).Store.Calls.FreshMapAsync(cancel));
    }

    private IAsyncEnumerable<MigrationRow> OpenMigrations(CancellationToken cancel)
        => new Query { ListMoves = new ListMoves { Running = true } }.PagesAsync(next => store.QueryAsync(next, cancel))
            .SelectMany(page => page.Moves.Moves)
            .Where(migration => migration.Move is { Remote: VolumeImport.Remote, Phase: <= MigrationPhase.CutOver });
}

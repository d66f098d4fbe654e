namespace Predastore.Shards.Disk;

/// <summary>
/// Opens RocksDB databases with bounded memory: block cache (which also holds indexes and filters) plus at most
/// <see cref="MemtablesMax"/> in-memory tables. Both grow with the database (<see cref="KvSizes"/>).
/// A torn tail of the write-ahead log is cut off, as a crash leaves one; any
/// other damage refuses to open.
/// </summary>
public sealed class RocksKvFactory : IOrderedKvFactory
{
    /// <summary>In-memory tables at most: one taking writes, the rest being written out.</summary>
    public const int MemtablesMax = 2;

    /// <summary>Ends the name of a directory whose deletion has begun.</summary>
    internal const string DeletingSuffix = ".deleting";

    private const long PreallocationFreeBytesMin = 1L << 30;

    private readonly IDisk _disk;
    private readonly KvBudget _budget = KvBudget.OfHost();

    /// <summary>A factory on the real disk.</summary>
    public RocksKvFactory() : this(new FileDisk())
    {
    }

    /// <summary>A factory that makes directories durable through <paramref name="disk"/>, which must be the real one.</summary>
    public RocksKvFactory(IDisk disk) => _disk = disk;

    /// <summary>False if the databases take only the room that they have written. Else each one reserves about 20 MB.</summary>
    public bool ReservesRoom { get; init; } = true;

    /// <summary>
    /// Memory that its large databases share, beyond what small ones use. If it is set to 0, or not at all, it is a quarter of the
    /// memory of the host or of the container.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">It is negative.</exception>
    public long MemoryBytes
    {
        get => _budget.MemoryBytes;
        init
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            _budget = KvBudget.OfHost(value);
        }
    }

    /// <summary>Finds the reserve that lets the database in a directory work on a full disk; null for none.</summary>
    public Func<string, SpaceReserve>? ReserveOf { get; init; }

    /// <summary>The disks whose indexes share the memory with the two databases of a replica.</summary>
    public int Disks { get; init; }

    /// <summary>Keeps room on the disks for the databases to compact; null for none.</summary>
    public SpaceLedger? Ledger { get; init; }

    /// <summary>Times the upkeep of its databases.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>A file that every database has from its first opening on.</summary>
    public static string MarkOf(string directory) => Path.Combine(directory, "CURRENT");

    /// <inheritdoc/>
    /// <exception cref="KvException">With the kind of failure.</exception>
    public IOrderedKv Open(string directory, OrderedKvOptions options)
    {
        options = KvBudget.Fit(options, MachineLimits.Current.DatabaseBytes / (Disks + 2));
        DeleteDying(directory);
        if (options.Precheck is { } check)
        {
            using var reader = RocksReader.Open(directory);
            check(directory, reader);
        }
        var space = ReserveOf is null ? null : new DatabaseSpace(ReserveOf(directory), directory, options.MemtableBytes);
        using var loan = space?.ForOpen();
        // RocksDB syncs its own directory but not the ones above it: without this a power cut loses the whole database.
        _disk.CreateDurableDirectory(directory, existing: Path.GetDirectoryName(Path.GetFullPath(directory)));
        RocksLogCheck.RequireOwnRecords(directory);
        options = RocksClaim.Fit(options, _disk.Space(directory).TotalBytes);
        // On a full disk, preallocation would use up what the reserve lends. Btrfs would keep what a file does not need.
        var preallocates = ReservesRoom
            && _disk.Space(directory) is { FreeBytes: >= PreallocationFreeBytesMin, FreesWholeExtents: false };
        var native = new RocksOptions(
            options, $"create_if_missing=true; max_open_files={KvSizes.OpenFilesMin}; allow_fallocate={(preallocates ? 1 : 0)}");
        RocksKvThreads.Enter();
        try
        {
            var db = RocksDb.Open(native, directory);
            Func<string, DiskSpace> measure = Ledger is null ? _disk.Space : Ledger.Measure;
            var sweep = options.SweepsDeletions ? new RocksSweep(db, () => new(measure(directory))) : null;
            var claim = Ledger is null ? null : new RocksClaim(db, Ledger, directory, options, Time);
            claim?.Update();
            return new RocksKv(db, options, new RocksSizing(db, options, _budget), sweep, Time)
            {
                Space = space?.With(options.MemtableBytes),
                Claim = claim,
            };
        }
        catch (Exception e)
        {
            RocksKvThreads.Exit();
            if (e is RocksDbException failure)
                throw Typed($"open of {directory}", failure);
            throw;
        }
    }

    /// <inheritdoc/>
    public void Delete(string directory)
    {
        DeleteDying(directory);
        if (!_disk.Exists(directory))
            return;
        _disk.Rename(directory, DyingOf(directory));
        DeleteDying(directory);
    }

    // Out of the way first, durably: of a half-deleted database the log may be gone and the rest open as an older state. Also what an
    // earlier process left, which may have been killed before its rename was durable.
    private void DeleteDying(string directory)
    {
        var dying = DyingOf(directory);
        if (!_disk.Exists(dying))
            return;
        if (Path.GetDirectoryName(Path.GetFullPath(directory)) is { } parent)
            _disk.SyncDirectory(parent);
        _disk.DeleteDirectory(dying);
    }

    // Where a database stands while it is deleted.
    private static string DyingOf(string directory) => Path.TrimEndingDirectorySeparator(directory) + DeletingSuffix;

    /// <summary>Reads the kind of failure from RocksDB's message, which is all that its C interface gives.</summary>
    internal static KvException Typed(string what, RocksDbException e)
    {
        var message = e.Message;
        var failure =
            message.Contains("lock", StringComparison.OrdinalIgnoreCase)
                && message.Contains("LOCK", StringComparison.Ordinal) ? KvFailure.Locked
            : message.Contains("No space left", StringComparison.OrdinalIgnoreCase)
                || message.Contains("quota exceeded", StringComparison.OrdinalIgnoreCase) ? KvFailure.NoSpace
            : message.Contains("IO error", StringComparison.Ordinal)
                && !message.Contains("No such file", StringComparison.OrdinalIgnoreCase) ? KvFailure.Io
            : message.StartsWith("Corruption", StringComparison.OrdinalIgnoreCase)
                || message.Contains("No such file", StringComparison.OrdinalIgnoreCase)
                || message.StartsWith("Invalid argument", StringComparison.OrdinalIgnoreCase) ? KvFailure.Damaged
            : KvFailure.Io;
        return new KvException(failure, $"key-value database, {what}: {message}", e);
    }
}

using Akka.Configuration;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// How hard background work may push, and when it gives a disk up: <c>predastore.maintenance</c> in hocon/predastore.conf. Rates are
/// bytes read and written on one disk, and rows are for each disk of a node; a rate of 0 is no bound.
/// </summary>
internal sealed record MaintenanceSettings
{
    /// <summary>Rate of heal, rewrite and rebalance while no client waits, in bytes a second.</summary>
    public long BytesPerSecondIdle { get; init; }

    /// <summary>The same while clients wait.</summary>
    public long BytesPerSecondBusy { get; init; } = 24L << 20;

    /// <summary>Rows worked on at once while no client waits.</summary>
    public int RowsAtOnceIdle { get; init; } = 4;

    /// <summary>The same while clients wait.</summary>
    public int RowsAtOnceBusy { get; init; } = 1;

    /// <summary>Rest after a row while clients wait, in times of how long the row took.</summary>
    public double RestBusy { get; init; } = 1;

    /// <summary>Clients count as waiting if a gate has a request open for more than this share of the time.</summary>
    public double BusyShare { get; init; } = 0.1;

    /// <summary>They count as waiting for this long afterwards.</summary>
    public TimeSpan QuietAfter { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>A storage id that was away for this long is given up: its shards are rebuilt on others.</summary>
    public TimeSpan RelocateAfter { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>Keys of shared data in one command. The simulation lowers it.</summary>
    internal int KeysPerCommand { get; init; } = Metadata.DataRow.KeysPerCommand;

    /// <summary>Age at which an open upload is aborted.</summary>
    public TimeSpan AbortUploadsAfter { get; init; } = TimeSpan.FromDays(7);

    /// <summary>Every fragment is opened at least once in this time.</summary>
    public TimeSpan ScrubPeriod { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Highest rate at which one disk is scrubbed, in bytes a second.</summary>
    public long ScrubBytesPerSecondMax { get; init; } = 32L << 20;

    /// <summary>Lowest rate at which one disk is scrubbed, in bytes a second: a small disk is through soon.</summary>
    public long ScrubBytesPerSecondMin { get; init; } = 1L << 20;

    /// <summary>A round over a partition hands over to its other work after this long.</summary>
    public TimeSpan RoundMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Each disk is searched for orphans at least once in this time.</summary>
    public TimeSpan OrphanInterval { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Time between two searches of a disk that has more shards than the rows name.</summary>
    public TimeSpan OrphanIntervalMoved { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Shards of one disk that a search checks in a second; half as many while clients wait.</summary>
    public int OrphanShardsPerSecond { get; init; } = 2000;

    /// <summary>Secrets that are wrapped anew in a second at most, while the master key is changed.</summary>
    public int SecretsPerSecond { get; init; } = 500;

    /// <summary>A consistency check of at least so many data rows runs in steps, and on all storage nodes.</summary>
    public int CensusStepRows { get; init; } = 10_000;

    /// <summary>Rows of one page of a walk.</summary>
    public uint PageRows { get; init; } = 128;

    /// <summary>Reads the values of a node.</summary>
    public static MaintenanceSettings From(Config config) => new()
    {
        BytesPerSecondIdle = Bytes(config, "bytes-per-second-idle"),
        BytesPerSecondBusy = Bytes(config, "bytes-per-second-busy"),
        RowsAtOnceIdle = config.GetInt(Key("rows-at-once-idle")),
        RowsAtOnceBusy = config.GetInt(Key("rows-at-once-busy")),
        RestBusy = config.GetDouble(Key("rest-busy")),
        BusyShare = config.GetDouble(Key("busy-share")),
        QuietAfter = config.GetTimeSpan(Key("quiet-after")),
        RelocateAfter = config.GetTimeSpan(Key("relocate-after")),
        AbortUploadsAfter = config.GetTimeSpan(Key("abort-uploads-after"), allowInfinite: false),
        ScrubPeriod = config.GetTimeSpan(Key("scrub-period")),
        ScrubBytesPerSecondMax = Bytes(config, "scrub-bytes-per-second-max"),
        ScrubBytesPerSecondMin = Bytes(config, "scrub-bytes-per-second-min"),
        RoundMax = config.GetTimeSpan(Key("round-max")),
        OrphanInterval = config.GetTimeSpan(Key("orphan-interval")),
        OrphanIntervalMoved = config.GetTimeSpan(Key("orphan-interval-moved")),
        OrphanShardsPerSecond = Math.Max(1, config.GetInt(Key("orphan-shards-per-second"))),
        SecretsPerSecond = Math.Max(1, config.GetInt(Key("secrets-per-second"))),
        CensusStepRows = Math.Max(1, config.GetInt(Key("census-step-rows"))),
    };

    private static long Bytes(Config config, string name) => config.GetByteSize(Key(name)) ?? 0;

    private static string Key(string name) => "predastore.maintenance." + name;
}

using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Figures;

/// <summary>The main figures of the last 30 days.</summary>
public static class HistoryActions
{
    public const int PointsDefault = 300, PointsMax = 10_000;

    public static readonly AdminContract<HistoryRange, HistoryReport> Show = new(
        "history", AdminEffect.Reads, HistoryJson.Default.HistoryRange, HistoryJson.Default.HistoryReport,
        "Show space, requests, latency and backlogs of the last 30 days, and forecast when the store will be full.")
    {
        Needs = ["admin:ServerInfo"],
        IsStrict = true,
        Check = Check,
        Flags =
        [
            new("--since WHEN", "The start of the range: an age such as 6h or 30d, or a time. Default: 24 hours before its end."),
            new("--until WHEN", "The end of the range. Default: now."),
            new("--points N", "Divide the range into at most this many steps. A step is at least 5 minutes.") { Default = 24 },
        ],
        Examples = ["history --since 7d", "history --since 2027-01-30T08:00Z --until 2027-01-30T10:00Z --json"],
    };

    internal static AdminContract[] All => [Show];

    private static void Check(HistoryRange range)
    {
        if (range.Points is < 1 or > PointsMax)
            throw new AdminException(AdminFault.Invalid, $"The number of points must be between 1 and {PointsMax}.");
        if (range.Since < DateTimeOffset.UnixEpoch || range.Until < DateTimeOffset.UnixEpoch)
            throw new AdminException(AdminFault.Invalid, "The range must not begin or end before 1970.");
    }
}

/// <summary>A time range of the history.</summary>
/// <param name="Since">Default: 24 hours before its end.</param>
/// <param name="Until">Default: now.</param>
/// <param name="Points">The range has at most this many steps, and one more if it begins within a step. Default: 300.</param>
public sealed record HistoryRange(DateTimeOffset? Since = null, DateTimeOffset? Until = null, int? Points = null);

/// <summary>The figures of the whole cluster over time.</summary>
/// <param name="StepSeconds">The time that each point stands for.</param>
/// <param name="Points">Oldest first. A step in which no node recorded anything has no point.</param>
/// <param name="Forecast">It does not depend on the range.</param>
public sealed record HistoryReport(
    DateTimeOffset Since, DateTimeOffset Until, long StepSeconds, IReadOnlyList<HistoryPoint> Points, SpaceForecast Forecast);

/// <summary>
/// One step of the history. Sizes are those at its end, rates are averages, and the other figures are the worst that was sampled.
/// A figure is null if it is unknown, as most are without a quorum.
/// </summary>
/// <param name="Time">The start of the step.</param>
public sealed record HistoryPoint(DateTimeOffset Time)
{
    /// <summary>The size of the file systems of the working disks and replicas.</summary>
    public long? TotalBytes { get; init; }

    /// <summary>What is used of them, including parity, metadata and other files.</summary>
    public long? UsedBytes { get; init; }

    /// <summary>What is free on them, beyond the reserve.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>The bytes of large objects that can still be uploaded.</summary>
    public long? UsableBytes { get; init; }

    /// <summary>The size of all objects and of the rewind history, after compression and without parity.</summary>
    public long? StoredBytes { get; init; }

    /// <summary>Object versions, without delete markers.</summary>
    public long? Objects { get; init; }

    /// <summary>S3 requests. Health checks and admin requests do not count.</summary>
    public double RequestsPerSecond { get; init; }

    /// <summary>Responses with a 4xx status.</summary>
    public double RefusedPerSecond { get; init; }

    /// <summary>Responses with a 5xx status.</summary>
    public double FailedPerSecond { get; init; }

    public double ReceivedBytesPerSecond { get; init; }

    public double SentBytesPerSecond { get; init; }

    /// <summary>The median time from the end of a request to the first byte of its response; null without requests.</summary>
    public double? LatencyMedianMs { get; init; }

    /// <summary>The 99th percentile of that time. Both are estimated from a histogram that ends at 60 seconds.</summary>
    public double? LatencyP99Ms { get; init; }

    /// <summary>True if the requests of some node are missing from the rates.</summary>
    public bool Partial { get; init; }

    /// <summary>Objects that wait to be healed.</summary>
    public long? HealBacklog { get; init; }

    /// <summary>The age of the oldest change that is not replicated; null without replication.</summary>
    public long? ReplicationLagSeconds { get; init; }

    /// <summary>Versions that are not replicated yet.</summary>
    public long? ReplicationBacklog { get; init; }

    public long? NodesOffline { get; init; }

    /// <summary>Disks that have failed, or whose node is offline.</summary>
    public long? DisksOffline { get; init; }

    /// <summary>True if the metadata could not be read at some time.</summary>
    public bool LackedQuorum { get; init; }
}

/// <summary>When the store will be full, if it keeps growing as it has.</summary>
/// <param name="State">
/// <c>too-little-data</c>, <c>not-growing</c>, <c>growing</c>, <c>distant</c> (full in more than a year) or <c>full</c>.
/// </param>
/// <param name="Message">The forecast in words.</param>
public sealed record SpaceForecast(string State, string Message)
{
    /// <summary>Null unless the state is <c>growing</c>.</summary>
    public DateTimeOffset? FullAt { get; init; }

    /// <summary>The same at the growth of the last 24 hours; null unless that is much faster.</summary>
    public DateTimeOffset? FullAtRecentRate { get; init; }

    /// <summary>How fast the usable space shrinks; null with too little data.</summary>
    public long? BytesPerDay { get; init; }

    /// <summary>The usable space at the last sample.</summary>
    public long? UsableBytes { get; init; }

    /// <summary>The hours of history that the forecast is based on.</summary>
    public int BasisHours { get; init; }
}

/// <summary>The words of <see cref="SpaceForecast.State"/>.</summary>
public static class ForecastStates
{
    public const string TooLittleData = "too-little-data", NotGrowing = "not-growing", Growing = "growing";
    public const string Distant = "distant", Full = "full";
}

/// <summary>The JSON forms of the history, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(HistoryRange))]
[JsonSerializable(typeof(HistoryReport))]
public sealed partial class HistoryJson : JsonSerializerContext;

using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin.Rewind;

/// <summary>The sum of consecutive changes of one kind by one principal.</summary>
/// <param name="Path">The key if all changes have the same one, and otherwise the longest common folder.</param>
/// <param name="Address">Empty if the changes came from several addresses.</param>
internal sealed record Burst(
    ulong FirstChange, ulong LastChange, DateTimeOffset Started, DateTimeOffset Ended, long Changes, long Bytes, long Evicted,
    string Path, bool IsOneKey, string Address)
{
    /// <summary>Changes that removed a delete marker.</summary>
    public long Markers { get; init; }

    public long Slices { get; init; }

    /// <summary>The sum of the rates of its slices.</summary>
    public long RateSum { get; init; }

    /// <summary>The changes in its busiest slice.</summary>
    public long Peak { get; init; }

    /// <summary>A change of that slice. It stays in the burst when later changes move the burst's edges.</summary>
    public ulong PeakChange { get; init; }

    /// <summary>True if a change of the rate separates it from another burst, and no pause does.</summary>
    public bool Adjoins { get; init; }

    /// <summary>True if one of its changes matches the filter of the request.</summary>
    public bool IsWanted { get; init; }

    public static Burst Of(PastRow row)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(row.Time.WallMs);
        return new(
            row.Until, row.Until, time, time, 1, (long)row.Version.Size, row.Evicted ? 1 : 0, row.Version.Key, true, row.Address)
        {
            Markers = row is { IsLogOnly: false, Version.DeleteMarker: true } ? 1 : 0,
        };
    }

    public static Burst? Join(Burst? newer, Burst? older)
    {
        if (newer is null || older is null)
            return newer ?? older;
        bool isOneKey = newer.IsOneKey && older.IsOneKey && newer.Path == older.Path;
        ReadOnlySpan<char> common = newer.Path.AsSpan(0, newer.Path.AsSpan().CommonPrefixLength(older.Path));
        return (newer.Peak > older.Peak ? newer : older) with
        {
            FirstChange = older.FirstChange,
            LastChange = newer.LastChange,
            Started = older.Started < newer.Started ? older.Started : newer.Started,
            Ended = older.Ended > newer.Ended ? older.Ended : newer.Ended,
            Changes = newer.Changes + older.Changes,
            Bytes = newer.Bytes + older.Bytes,
            Evicted = newer.Evicted + older.Evicted,
            Path = isOneKey ? newer.Path : newer.Path[..(common.LastIndexOf('/') + 1)],
            IsOneKey = isOneKey,
            Address = newer.Address == older.Address ? newer.Address : "",
            Markers = newer.Markers + older.Markers,
            Slices = newer.Slices + older.Slices,
            RateSum = newer.RateSum + older.RateSum,
            Adjoins = newer.Adjoins || older.Adjoins,
            IsWanted = newer.IsWanted || older.IsWanted,
        };
    }
}

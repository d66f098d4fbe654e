using Predastore.Actors.Nodes;
using Predastore.Host.Client;
using Predastore.Http.Admin.Figures;
using Predastore.Shards;

namespace Predastore.Host.Features.Figures;

/// <summary>
/// Says when the usable space will be used up. The trend of the free space would be fooled by every added or failed disk, so this
/// takes the faster of two growths that disks do not affect: that of the stored objects, and that of the used space between
/// samples with the same disks, which includes metadata and the files of other programs. Each is the median slope between equal
/// hours of different days, so that neither a daily cycle nor a single import is taken for a trend. Pure.
/// </summary>
internal static class Forecast
{
    public static readonly TimeSpan Basis = TimeSpan.FromDays(30);

    private const long HourMs = 3_600_000;
    private const int DayHours = 24, HoursMin = 48, SlopesMin = 24, DaysMax = 365, RecentDaysMax = 30;

    // The size of a ZFS dataset changes a little with every write to its pool.
    private const double SameSizeShare = 0.01;

    /// <param name="samples">Sorted by time.</param>
    /// <param name="now">Later samples come from a wrong clock.</param>
    public static SpaceForecast Of(IEnumerable<FigureSample> samples, DateTimeOffset now)
    {
        (long sinceMs, long nowMs) = ((now - Basis).ToUnixTimeMilliseconds(), now.ToUnixTimeMilliseconds());
        FigureSample[] known = [.. samples.Where(one => one.Store is not null && one.StartMs >= sinceMs && one.StartMs <= nowMs)];
        if (known.Length == 0)
            return TooLittle(0);

        // The space of a node that restarts is not lost.
        FigureSample last = Array.FindLast(
            known, one => one.DisksOffline == 0 && known[^1].StartMs - one.StartMs <= DayHours * HourMs) ?? known[^1];
        int hours = (int)((known[^1].StartMs - known[0].StartMs) / HourMs);
        SpaceForecast forecast = last.Store.UsableBytes == 0
            ? new(ForecastStates.Full, "The store is full.")
            : Project(known, last, hours);
        return forecast with
        {
            Message = forecast.Message + (last.DisksOffline > 0 ? " The space of offline disks is not counted." : ""),
            UsableBytes = last.Store.UsableBytes,
            BasisHours = hours,
        };
    }

    private static SpaceForecast Project(FigureSample[] known, FigureSample last, int hours)
    {
        double usable = last.Store.UsableBytes;
        Dictionary<long, double>[] growths =
        [
            ByHour(known, (before, after) => after.StoredBytes - before.StoredBytes),
            ByHour(known, (before, after) => HaveSameDisks(before, after)
                ? (after.UsedBytes - before.UsedBytes) * usable / Math.Max(usable, last.Store.FreeBytes)
                : 0),
        ];
        double[][] slopes = [.. growths.Select(SlopesPerDay)];
        if (hours < HoursMin || slopes[0].Length < SlopesMin)
            return TooLittle(hours);
        double perDay = slopes.Max(sorted => sorted[sorted.Length / 2]), recent = growths.Max(LastDay);
        DateTimeOffset from = DateTimeOffset.FromUnixTimeMilliseconds(last.StartMs);
        string basis = $"the last {Plural.Count((hours + (DayHours / 2)) / DayHours, "day")}";
        string growth = $"At the growth of {basis}, {StatusTable.Bytes((long)perDay)} a day, the store";
        SpaceForecast forecast = (perDay, usable / perDay) switch
        {
            ( < 1, _) => new(ForecastStates.NotGrowing, $"On a typical day of {basis}, the store did not grow."),
            (_, > DaysMax) => new(ForecastStates.Distant, $"{growth} will not be full within a year."),
            (_, var days) => new(ForecastStates.Growing, $"{growth} will be full {When(from, days)}.")
            {
                FullAt = from.AddDays(days),
            },
        };
        forecast = forecast with { BytesPerDay = (long)perDay };
        return recent <= Math.Max(0, 2 * perDay) || usable / recent > RecentDaysMax ? forecast : forecast with
        {
            Message = $"{forecast.Message} It grew by {StatusTable.Bytes((long)recent)} in the last 24 hours. "
                + $"At that rate, it will be full {When(from, usable / recent)}.",
            FullAtRecentRate = from.AddDays(usable / recent),
        };
    }

    private static SpaceForecast TooLittle(int hours) => new(
        ForecastStates.TooLittleData,
        hours < HoursMin
            ? $"There is too little history for a forecast: {Plural.Count(hours, "hour")} of the {HoursMin} that it needs."
            : "The history has too many gaps for a forecast.");

    private static string When(DateTimeOffset from, double days) => days < 1
        ? "within a day"
        : FormattableString.Invariant(
            $"in about {Plural.Count((long)Math.Round(days), "day")}, around {from.AddDays(days):yyyy-MM-dd}");

    private static bool HaveSameDisks(StoreFigures before, StoreFigures after) => !before.Unsettled && !after.Unsettled
        && Math.Abs(after.TotalBytes - before.TotalBytes) <= SameSizeShare * before.TotalBytes;

    // The sum of the steps up to the first sample of each hour.
    private static Dictionary<long, double> ByHour(FigureSample[] known, Func<StoreFigures, StoreFigures, double> step)
    {
        Dictionary<long, double> sums = [];
        double sum = 0;
        foreach ((int at, FigureSample sample) in known.Index())
            sums.TryAdd(sample.StartMs / HourMs, sum += at == 0 ? 0 : step(known[at - 1].Store, sample.Store));
        return sums;
    }

    private static double[] SlopesPerDay(Dictionary<long, double> sums) =>
    [
        .. from hour in sums.Keys
           from days in Enumerable.Range(1, Basis.Days)
           where sums.ContainsKey(hour + (days * DayHours))
           let slope = (sums[hour + (days * DayHours)] - sums[hour]) / days
           orderby slope
           select slope,
    ];

    private static double LastDay(Dictionary<long, double> sums)
        => sums.Keys.Max() is var hour && sums.TryGetValue(hour - DayHours, out double before) ? sums[hour] - before : 0;
}

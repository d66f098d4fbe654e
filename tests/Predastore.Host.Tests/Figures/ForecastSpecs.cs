using Predastore.Actors.Nodes;
using Predastore.Host.Features.Figures;
using Predastore.Http.Admin.Figures;

namespace Predastore.Host.Tests.Figures;

/// <summary>RS(2,1) on 1,500 GiB of disks. Most tests upload 10 GiB a day for 10 days, which leaves 90 days.</summary>
public sealed class ForecastSpecs
{
    private const long GiB = 1L << 30;

    private static readonly DateTimeOffset Start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Steady_growth_should_give_a_date() => Assert.Equal(
        "At the growth of the last 10 days, 10.0 GiB a day, the store will be full in about 90 days, around 2027-04-11.",
        Of(10, day => Store(10 * day)).Message);

    [Fact]
    public void Short_history_should_give_no_date()
    {
        SpaceForecast forecast = Of(1.5, day => Store(100 * day));
        Assert.Equal((ForecastStates.TooLittleData, null, 36), (forecast.State, forecast.FullAt, forecast.BasisHours));
        Assert.Equal(ForecastStates.TooLittleData, Forecast.Of([], Start).State);
        Assert.Contains("too many gaps", Of(10, day => day is < 0.1 or > 9.9 ? Store(day) : null).Message);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(9.5)]
    public void Added_disk_with_other_files_should_add_room_and_not_change_the_growth(double when)
        => AssertDays(180, Of(10, day => day < when ? Store(10 * day) : Store(10 * day, disks: 3000, other: 150)));

    [Fact]
    public void Healing_of_a_replaced_disk_should_not_count_as_growth() => Assert.Equal(
        ForecastStates.NotGrowing,
        Of(10, day => day is > 1 and < 9 ? Store(600, other: 30 * (day - 9), unsettled: true) : Store(600)).State);

    [Fact]
    public void Host_that_is_offline_for_hours_should_not_shorten_the_forecast()
    {
        FigureSample[] samples = Samples(10, day => day > 9.9 ? Store(10 * day, disks: 150, unsettled: true) : Store(10 * day));
        Array.ForEach(samples, one => one.DisksOffline = one.Store.Unsettled ? 1U : 0);
        AssertDays(90, Forecast.Of(samples, Start.AddDays(10)));
    }

    [Fact]
    public void Files_of_another_program_should_count() => AssertDays(90, Of(10, day => Store(0, other: 15 * day)));

    [Fact]
    public void Daily_cycle_and_first_import_should_be_no_trend()
    {
        Assert.Equal(ForecastStates.NotGrowing, Of(2.9, day => Store(200 * (day % 1))).State);
        Assert.Equal(ForecastStates.NotGrowing, Of(10, day => Store(Math.Min(1, day) * 700)).State);
    }

    [Fact]
    public void Weekly_backups_should_be_a_trend()
        => Assert.InRange(Of(30, day => Store(70 * Math.Floor(day / 7))).BytesPerDay!.Value, 8 * GiB, 12 * GiB);

    [Fact]
    public void Surge_of_the_last_day_should_be_named_beside_the_trend()
    {
        SpaceForecast forecast = Of(20, day => Store(day + (Math.Max(0, day - 19) * 199)));
        Assert.Equal(ForecastStates.Distant, forecast.State);
        Assert.EndsWith("At that rate, it will be full in about 4 days, around 2027-01-24.", forecast.Message);
    }

    [Fact]
    public void Full_store_should_say_so_at_once() => Assert.Equal(ForecastStates.Full, Of(0.1, _ => Store(1000)).State);

    [Fact]
    public void Samples_of_a_clock_that_was_ahead_should_be_ignored()
    {
        FigureSample future = new() { StartMs = Start.AddYears(1).ToUnixTimeMilliseconds(), Store = Store(1000) };
        AssertDays(90, Forecast.Of([.. Samples(10, day => Store(10 * day)), future], Start.AddDays(10)));
    }

    private static void AssertDays(int days, SpaceForecast forecast)
    {
        Assert.Equal((ForecastStates.Growing, null), (forecast.State, forecast.FullAtRecentRate));
        Assert.Equal(days, (forecast.FullAt!.Value - Start.AddDays(10)).TotalDays, tolerance: 0.5);
    }

    private static SpaceForecast Of(double days, Func<double, StoreFigures?> store)
        => Forecast.Of(Samples(days, store), Start.AddDays(days));

    private static FigureSample[] Samples(double days, Func<double, StoreFigures?> store) =>
    [
        .. Enumerable.Range(0, (int)(days * 32) + 1).Select(step => step / 32.0)
            .Select(day => new FigureSample { StartMs = Start.AddDays(day).ToUnixTimeMilliseconds(), Store = store(day) }),
    ];

    private static StoreFigures Store(double stored, double disks = 1500, double other = 0, bool unsettled = false)
    {
        double used = (1.5 * stored) + other, free = Math.Max(0, disks - used);
        return new()
        {
            TotalBytes = (long)(disks * GiB),
            UsedBytes = (long)(used * GiB),
            FreeBytes = (long)(free * GiB),
            UsableBytes = (long)(free / 1.5 * GiB),
            StoredBytes = (long)(stored * GiB),
            Unsettled = unsettled,
        };
    }
}

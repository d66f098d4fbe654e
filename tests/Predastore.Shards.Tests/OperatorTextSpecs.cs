using System.Globalization;
using CsCheck;
using Predastore.Testing;

namespace Predastore.Shards.Tests;

/// <summary>Durations, times and counts as operators write and read them.</summary>
public sealed class OperatorTextSpecs
{
    private static readonly DateTimeOffset Now = new(2027, 1, 31, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Duration_should_be_its_number_times_its_unit() => Gen.Select(
            Gen.Int[0, ushort.MaxValue], Gen.Int[0, 999],
            OneOf(("ms", 1L), ("s", 1000L), ("m", 60_000L), ("h", 3_600_000L), ("d", 86_400_000L)))
        .Seeded().Sample((whole, thousandths, unit) =>
        {
            Assert.True(DurationText.TryParse($"{whole}{unit.Item1}", out TimeSpan duration));
            Assert.Equal(TimeSpan.FromMilliseconds(whole * unit.Item2), duration);
            Assert.True(DurationText.TryParse($"{whole}.{thousandths:000}{unit.Item1}", out duration));
            Assert.Equal(((whole * 1000L) + thousandths) * unit.Item2 * 10, duration.Ticks);
        });

    [Theory]
    [InlineData("", "")]
    [InlineData("a\U0001F600", "a\U0001F600")]
    [InlineData("a\U0001F600b", "a\U0001F600...")]
    public void Text_should_be_shortened_between_characters(string text, string shortened)
        => Assert.Equal((shortened.TrimEnd('.'), shortened), (ShortText.Cut(text, 2), ShortText.WithEllipsis(text, 2)));

    [Fact]
    public void Duration_should_be_the_sum_of_its_parts() => Gen.Int[0, 999].Array[5].Seeded().Sample(parts =>
    {
        Assert.True(DurationText.TryParse($"{parts[0]}d{parts[1]}h{parts[2]}m{parts[3]}s{parts[4]}ms", out TimeSpan duration));
        Assert.Equal(new TimeSpan(parts[0], parts[1], parts[2], parts[3], parts[4]), duration);
    });

    [Theory]
    [InlineData("01.12.2026")]
    [InlineData("12/13/2026 08:00")]
    [InlineData("08:00 1-2-26")]
    [InlineData("1.5")]
    public void Date_that_depends_on_the_country_should_be_refused(string text)
        => Assert.False(TimeText.TryParseSince(text, Now, out _));

    [Theory]
    [InlineData("")]
    [InlineData("s")]
    [InlineData("5")]
    [InlineData("-5s")]
    [InlineData("5M")]
    [InlineData("5sm")]
    [InlineData("30m1h")]
    [InlineData("1h1h")]
    [InlineData("1h30")]
    [InlineData("100000d1s")]
    [InlineData("1,5h")]
    [InlineData("NaNs")]
    [InlineData("100001d")]
    [InlineData("99999999999999999999999999999999ms")]
    public void Malformed_duration_should_be_refused(string text) => Assert.False(DurationText.TryParse(text, out _));

    [Fact]
    public void Any_text_should_be_parsed_or_refused_without_an_exception()
        => OneOf("0", "9", "99999", "2027-01-31", ".", "-", "+", ":", " ", "T", "Z", "ms", "s", "m", "h", "d", "e", "\0")
            .Array[0, 8].Select(parts => string.Concat(parts)).Seeded().Sample(
                text =>
                {
                    bool isDuration = DurationText.TryParse(text, out TimeSpan age);
                    bool isTime = TimeText.TryParse(text, out var time);
                    bool isSince = TimeText.TryParseSince(text, Now, out DateTimeOffset since);
                    Assert.True(age >= TimeSpan.Zero && !(isDuration && isTime), text);
                    Assert.True(!(isDuration || isTime) || (isSince && since == (isTime ? time : Now - age)), text);
                },
                iter: 20_000);

    [Fact]
    public void Printed_and_ISO_times_should_be_read_back()
        => Gen.Select(Gen.Long[0, 4_000_000_000_000], Gen.Int[-48, 56]).Seeded().Sample((ms, quarters) =>
        {
            DateTimeOffset time = DateTimeOffset.FromUnixTimeMilliseconds(ms).ToOffset(TimeSpan.FromMinutes(15 * quarters));
            Assert.Equal(ms - (ms % 1000), Parse(TimeText.Format(time)));
            Assert.Equal(ms - (ms % 60_000), Parse(TimeText.FormatMinute(ms)));
            Assert.Equal(ms, Parse(time.ToString("O", CultureInfo.InvariantCulture)));
        });

    [Theory]
    [InlineData("2027-01-31", "2027-01-31 00:00:00 UTC")]
    [InlineData("2027-01-31T12:00", "2027-01-31 12:00:00 UTC")]
    [InlineData("2027-01-31T12:00Z", "2027-01-31 12:00:00 UTC")]
    [InlineData("2027-01-31T12:00:05+01:00", "2027-01-31 11:00:05 UTC")]
    [InlineData("2027-01-31T12:00:05.5Z", "2027-01-31 12:00:05 UTC")]
    [InlineData("2027-01-31 12:00:05Z", "2027-01-31 12:00:05 UTC")]
    public void Time_should_be_UTC_unless_it_has_a_zone(string text, string expected)
        => Assert.Equal(expected, TimeText.Format(Parse(text)));

    [Theory]
    [InlineData("2h", "2027-01-31 10:00:00 UTC")]
    [InlineData("30d", "2027-01-01 12:00:00 UTC")]
    [InlineData("Sat, 30 Jan 2027 08:00:00 GMT", "2027-01-30 08:00:00 UTC")]
    [InlineData("2027/01/30", "2027-01-30 00:00:00 UTC")]
    public void Only_the_start_of_a_period_should_take_ages_and_free_forms(string text, string expected)
    {
        Assert.False(TimeText.TryParse(text, out _));
        Assert.True(TimeText.TryParseSince(text, Now, out DateTimeOffset time));
        Assert.Equal(expected, TimeText.Format(time));
    }

    [Theory]
    [InlineData(1, "1 second")]
    [InlineData(119, "119 seconds")]
    [InlineData(120, "2 minutes")]
    [InlineData(7200, "2 hours")]
    [InlineData(172_799, "47 hours")]
    [InlineData(172_800, "2 days")]
    public void Duration_should_be_printed_in_its_largest_useful_unit(long seconds, string expected)
        => Assert.Equal(expected, DurationText.Format(seconds));

    [Theory]
    [InlineData(0, "disk", null, "0 disks")]
    [InlineData(1, "copy", "copies", "1 copy")]
    [InlineData(1200, "copy", "copies", "1,200 copies")]
    public void Noun_should_agree_with_its_number(long number, string singular, string? plural, string expected)
        => Assert.Equal(expected, Plural.Count(number, singular, plural));

    private static Gen<T> OneOf<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(at => values[at]);

    private static long Parse(string text)
    {
        Assert.True(TimeText.TryParse(text, out DateTimeOffset time), text);
        return time.ToUnixTimeMilliseconds();
    }
}

using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;

namespace Predastore.Actors.Tests.Migration;

public sealed class CopiedRangesSpecs
{
    // In UTF-16, the emoji would sort before the replacement character.
    [Fact]
    public void Range_should_span_the_keys_of_its_migration_in_listing_order_and_be_taken_once()
    {
        var ranges = new CopiedRanges();
        Array.ForEach(["m", "😀", "a", "\uFFFD"], key => ranges.Add(1, key));
        ranges.Add(2, "x");

        Assert.Equal(("a", "😀"), ranges.Take(1));
        Assert.Null(ranges.Take(1));
        Assert.Equal(("x", "x"), ranges.Take(2));
    }

    [Theory]
    [InlineData("b", "azzz")]
    [InlineData("dir/😀", "dir/\uFFFD")]
    [InlineData("dir/ ", "dir")]
    [InlineData("dir/\uE000", "dir")]
    public void Listing_of_a_range_should_start_just_before_its_first_key(string first, string earlier)
    {
        string marker = KeyRange.MarkerBefore(first);

        Assert.True(KeyRange.Compare(earlier, marker) < 0 && KeyRange.Compare(marker, first) < 0, marker);
    }
}

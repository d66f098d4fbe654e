using Predastore.Host.Config;
using Predastore.Shards.Disk;

namespace Predastore.Host.Tests.Config;

public sealed class DiskReserveTextSpecs
{
    [Theory]
    [InlineData("20GiB", 20L << 30)]
    [InlineData("1TB", 50_000_000_000)]
    [InlineData("2%", 2_000_000_000)]
    [InlineData("0%", 0)]
    public void Reserve_should_be_a_size_or_a_percentage(string text, long bytes)
        => Assert.Equal(bytes, Parse(text).BytesOf(100_000_000_000));

    [Fact]
    public void Random_text_should_be_refused_or_survive_being_written_again()
    {
        var random = new Random(1);
        string[] pieces = ["0", "5", "51", "99999999999", ".", "-", " ", "%", "M", "GiB", "PB"];
        for (int round = 0; round < 500; round++)
        {
            string text = string.Concat(random.GetItems(pieces, random.Next(4)));
            if (Record.Exception(() => Parse(text)) is { } error)
                Assert.IsType<InvalidDataException>(error);
            else
                Assert.Equal(Parse(text), Parse(Parse(text).ToString()));
        }
    }

    private static DiskReserve Parse(string text) => DiskReserveText.Parse(text, why => new InvalidDataException(why));
}

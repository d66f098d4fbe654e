using Predastore.Host.Terminal;

namespace Predastore.Host.Tests.Commands;

public sealed class ByteSizesSpecs
{
    [Theory]
    [InlineData("100", 100L)]
    [InlineData("20M", 20_000_000L)]
    [InlineData("100MiB", 100L << 20)]
    [InlineData("1.5 tib", 3L << 39)]
    [InlineData("0", null)]
    [InlineData("-1", null)]
    [InlineData("1,5GB", null)]
    [InlineData("9999999999999999999PiB", null)]
    public void Size_should_be_read_or_refused(string text, long? bytes) => Assert.Equal(bytes, ByteSizes.Parse(text));
}

using System.Globalization;
using System.Numerics;
using Predastore.Host.Commands;
using Predastore.Http.Admin;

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
    public void Size_should_be_read_or_refused(string text, long? bytes) => Assert.Equal((ulong?)bytes, ByteSizes.Parse(text));

    [Theory]
    [InlineData("2k", 2000L)]
    [InlineData("2KB", null)]
    [InlineData("1.5", null)]
    [InlineData("K", null)]
    public void Count_should_be_whole_and_no_bytes(string text, long? count) => Assert.Equal((ulong?)count, ByteSizes.ParseCount(text));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Size_should_be_its_number_times_its_unit_and_reach_an_older_node(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 5000; round++)
        {
            int steps = random.Next(6);
            bool isBinary = steps > 0 && random.Next(2) == 0;
            long number = random.NextInt64(1, 1L << random.Next(1, 41));
            string unit = $"{" KMGTP"[steps]}".Trim() + (isBinary ? "i" : "") + (random.Next(2) == 0 ? "B" : "");
            string text = $"{new string('0', random.Next(2) * 20)}{number}{(random.Next(2) == 0 ? unit : unit.ToLowerInvariant())}";
            BigInteger exact = number * BigInteger.Pow(isBinary ? 1024 : 1000, steps);
            Assert.Equal((text, exact <= ulong.MaxValue ? (ulong?)exact : null), (text, ByteSizes.Parse(text)));
            if (exact > ulong.MaxValue)
                continue;

            // Only a size above 10^12 that an older node did not take may lose its last digits.
            BigInteger? sent = OlderLimit(SizeOption.ForLimit((ulong)exact));
            BigInteger loss = OlderLimit(text) is null && exact > 1_000_000_000_000 ? exact / 1_000_000_000 : 0;
            Assert.True(sent <= exact && sent >= exact - loss, $"seed {seed}: {text} reaches the node as {sent}");
        }
    }

    // What a node of version 0.2.0 makes of a limit.
    private static BigInteger? OlderLimit(string text)
    {
        int steps = "KMG".IndexOf(text[^1..], StringComparison.OrdinalIgnoreCase) + 1;
        return ulong.TryParse(steps > 0 ? text[..^1] : text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            && number is > 0 and <= 1_000_000_000_000 ? number * BigInteger.Pow(1000, steps) : null;
    }
}

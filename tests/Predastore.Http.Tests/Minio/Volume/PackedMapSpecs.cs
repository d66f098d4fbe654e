using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class PackedMapSpecs
{
    [Fact]
    public void Map_should_give_its_fields_and_skip_other_types()
    {
        // {"t": an extension, "f": 1.0, "n": -2, "b": true, "l": [1, 65535], "x": [nil, "z"]}
        PackedMap map = PackedMap.Parse(
            Convert.FromHexString("86a174d50500ffa166ca3f800000a16efea162c3a16c9201cdffffa17892c0a17a"));

        Assert.Equal((-2, true, false), (map.Number("n"), map.IsTrue("b"), map.IsTrue("t")));
        Assert.Equal([1, 65535], map.Numbers("l"));
        Assert.Equal([0, 1], map.Binaries("x").Select(bytes => bytes.Length));
        Assert.Empty(map.Map("absent").Names);
        Assert.Throws<InvalidDataException>(() => map.Number("f"));
        Assert.Throws<InvalidDataException>(() => map.Bytes("n"));
    }

    [Fact]
    public void Headers_should_have_lower_case_names_and_all_bytes()
    {
        byte[] packed = Packed.Write([new Fields { ["X-Amz-Meta-A"] = new byte[] { 0xc3, 0xff } }]);

        Assert.Equal(new("x-amz-meta-a", "\u00c3\u00ff"), Assert.Single(PackedMap.Parse(packed).ToHeaders()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("c1")]
    [InlineData("810101")]
    [InlineData("cfffffffffffffffff")]
    [InlineData("c67fffffff00")]
    [InlineData("dbffffffff00")]
    [InlineData("dd7fffffff00")]
    [InlineData("dfffffffff00")]
    [InlineData("c9ffffffff0100")]
    public void Invalid_value_should_be_refused(string hex)
        => Assert.Throws<InvalidDataException>(() => Take(Convert.FromHexString(hex)));

    [Fact]
    public void Depth_should_have_a_limit()
    {
        Assert.NotNull(Take(Nested(PackedMap.DepthMax)));
        Assert.Throws<InvalidDataException>(() => Take(Nested(PackedMap.DepthMax + 1)));

        static byte[] Nested(int depth) => [.. Enumerable.Repeat((byte)0x91, depth), 1];
    }

    [Fact]
    public void Number_of_values_should_have_a_limit()
    {
        Assert.NotNull(Take(Values(PackedMap.ValuesMax)));
        Assert.Throws<InvalidDataException>(() => Take(Values(PackedMap.ValuesMax + 1)));

        // A list with one list of nils.
        static byte[] Values(int count)
            => [0x91, 0xdd, .. Packed.Write(count - 2)[^4..], .. Enumerable.Repeat((byte)0xc0, count - 2)];
    }

    private static object? Take(ReadOnlyMemory<byte> bytes) => PackedMap.Take(ref bytes);
}

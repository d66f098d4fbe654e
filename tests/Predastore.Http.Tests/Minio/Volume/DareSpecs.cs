using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class DareSpecs
{
    private const int DataBytes = DareWriter.DataBytes;

    [Theory]
    [InlineData(MinioSample.JsonKeys)]
    [InlineData(MinioSample.BinaryKeys)]
    public async Task Package_of_MinIO_should_open_only_with_its_number(string release)
    {
        MinioSample sample = MinioSample.Of(release);
        XlVersion version = sample.VersionOf("packages", "five");
        byte[] key = MinioSample.KeysOf("packages", "five", version)!.OfPart(1);

        // The second data shard ends with the package and one byte of padding.
        string drive = sample.FilesOf("packages", "five").Where((_, place) => version.Distribution[place] == 1).Single().Drive;
        byte[] package = sample.Files[$"tails/{drive}"][^50..^1];

        Assert.Equal((4 * DataBytes) + 17, version.Size);
        await Dare.DecryptAsync(Pieces.Of(package), key, 4).ShouldBeAsync("the fifth package"u8.ToArray());
        await Dare.DecryptAsync(Pieces.Of(package), key, 3).ShouldFailWithinAsync([]);
    }

    [Fact]
    public Task Stream_should_give_its_bytes_from_any_package_on() => Rounds.CheckAsync(40, async random =>
    {
        int size = (random.Next(4) * DataBytes) + random.Pick(1, DataBytes - 1, DataBytes, random.Next(1, DataBytes));
        (byte[] plain, byte[] key) = (random.Bytes(size), random.Bytes(32));
        List<byte[]> packages = DareWriter.Packages(plain, key, random);
        int first = random.Next(packages.Count);

        Assert.Equal(size, Dare.PlainSize(packages.Sum(package => package.Length)));
        Assert.True(Dare.Decrypt(DareWriter.Join(packages), key).AsSpan().SequenceEqual(plain));
        await Dare.DecryptAsync(Pieces.Of(DareWriter.Join(packages[first..]), random), key, (uint)first)
            .ShouldBeAsync(plain.AsMemory(first * DataBytes));
    });

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("swap")]
    [InlineData("drop")]
    [InlineData("repeat")]
    [InlineData("cut")]
    [InlineData("flip")]
    [InlineData("flip in a header")]
    [InlineData("mix with another stream")]
    [InlineData("append")]
    public Task Damaged_stream_should_fail_without_wrong_bytes(string damage) => Rounds.CheckAsync(15, async random =>
    {
        (byte[] plain, byte[] key) = (random.Bytes((2 * DataBytes) + random.Pick(1, DataBytes)), random.Bytes(32));
        List<byte[]> packages = DareWriter.Packages(plain, key, random);
        int one = random.Next(3), other = (one + random.Next(1, 3)) % 3;
        Action harm = damage switch
        {
            "swap" => () => (packages[one], packages[other]) = (packages[other], packages[one]),
            "drop" => () => packages.RemoveAt(one),
            "repeat" => () => packages.Insert(one, packages[one]),
            "cut" => () => packages = [.. packages[..one], packages[one][..random.Pick(0, 15, 16, packages[one].Length - 1)]],
            "flip" => () => random.FlipBit(packages[one]),
            "flip in a header" => () => random.FlipBit(packages[one].AsSpan(0, DareWriter.HeaderBytes)),
            "append" => () => packages.Add([0]),
            _ => () => packages[random.Next(1, 3)..].ForEach(package => Replace(packages.IndexOf(package))),
        };
        harm();
        byte[] stream = DareWriter.Join(packages);

        await Dare.DecryptAsync(Pieces.Of(stream, random), key, 0).ShouldFailWithinAsync(plain);
        Assert.Throws<InvalidDataException>(() => Dare.Decrypt(stream, key));

        void Replace(int at) => packages[at] = DareWriter.Packages(new byte[plain.Length], key, random)[at];
    });

    [Fact]
    public void Only_the_last_package_should_be_short()
    {
        byte[] key = new byte[32], nonce = new byte[12];

        Assert.Equal(DataBytes + 1, Dare.Decrypt(StreamWith(DataBytes), key).Length);
        Assert.Throws<InvalidDataException>(() => Dare.Decrypt(StreamWith(DataBytes - 1), key));

        byte[] StreamWith(int first) =>
        [
            .. DareWriter.Seal(DareWriter.Header(0, first, nonce, isLast: false), new byte[first], key, 0),
            .. DareWriter.Seal(DareWriter.Header(0, 1, nonce, isLast: true), [0], key, 1),
        ];
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(32, -1)]
    [InlineData(33, 1)]
    [InlineData(65_568, 65_536)]
    [InlineData(65_600, -1)]
    [InlineData(65_601, 65_537)]
    public void Plain_size_should_be_negative_if_no_stream_has_the_size(long stored, long plain)
        => Assert.Equal(plain, Dare.PlainSize(stored));
}

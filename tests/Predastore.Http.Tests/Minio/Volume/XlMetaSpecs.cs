using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class XlMetaSpecs
{
    private const string Internal = XlFile.Internal;

    [Theory]
    [InlineData(MinioSample.JsonKeys)]
    [InlineData(MinioSample.BinaryKeys)]
    public void File_of_MinIO_should_give_its_versions(string release)
    {
        MinioSample sample = MinioSample.Of(release);
        byte[] file = sample.FilesOf("locked", "history")[0].File;

        IReadOnlyList<XlVersion> versions = XlMeta.Parse(file).Versions;

        Assert.Equal(
            sample.Versions.Where(one => one.Key == "history").Select(one => (one.VersionId, one.ModifiedMs, one.Size)),
            versions.Select(one => (one.Id, one.ModifiedMs, one.Size)));
        Assert.Equal([true, false, false], versions.Select(one => one.IsDeleteMarker));
        Assert.Equal([0, 36, 34], versions.Select(one => one.Inline.Length));
        Assert.Equal([0, 0, 0], XlMeta.Parse(XlMeta.WithoutInlineData(file)).Versions.Select(one => one.Inline.Length));
        Assert.Equal("ON", versions[2].Headers["x-amz-object-lock-legal-hold"]);
        Assert.Equal([3, 0, 1, 2], sample.VersionOf("plain", "replaced").Distribution);
        Assert.Equal(
            [(2u, 5L << 20), (7u, 6000L)],
            sample.VersionOf("secret", "s3/parts.txt").Parts.Select(part => (part.Number, part.Size)));
    }

    [Fact]
    public void Flipped_or_truncated_versions_should_be_refused()
    {
        byte[] file = XlMeta.WithoutInlineData(MinioSample.Of(MinioSample.BinaryKeys).FilesOf("plain", "p")[0].File).ToArray();
        for (int at = 0; at < file.Length; at++)
        {
            byte[] flipped = [.. file];
            flipped[at] ^= 0x10;
            Assert.Throws<InvalidDataException>(() => XlMeta.Parse(flipped));
            Assert.Throws<InvalidDataException>(() => XlMeta.Parse(file.AsMemory(0, at)));
        }
    }

    [Theory]
    [InlineData("EcM", 0, "erasure coding")]
    [InlineData("EcN", 3, "erasure coding")]
    [InlineData("EcDist", new[] { 1, 2, 2, 4 }, "erasure coding")]
    [InlineData("EcDist", new[] { 0, 1, 2, 3 }, "erasure coding")]
    [InlineData("CSumAlgo", 2, "bit rot")]
    [InlineData("Size", 11, "add up")]
    [InlineData("PartNums", new[] { 1, 2 }, "add up")]
    [InlineData("ID", "short", "UUID")]
    [InlineData("MTime", "now", "MTime")]
    public void Invalid_field_should_be_named(string name, object value, string problem)
    {
        Fields version = XlFile.Object(1, 1, 2, 2, 10);
        version[name] = value;

        Assert.Contains(problem, Refusal(XlFile.Of(version)));
    }

    [Fact]
    public void Other_formats_should_be_named()
    {
        Assert.Contains("November 2021", Refusal([.. "XL2 "u8, 1, 0, 2, 0]));
        Assert.Contains("xl.json", Refusal(XlFile.Seal(XlFile.Body([Packed.Write([new Fields { ["Type"] = 3 }])]))));
        Assert.Contains("unknown format", Refusal(XlFile.Seal(Packed.Write(3, 4, 0))));
        Assert.Contains("inline data", Refusal([.. XlFile.Of(), 2, 0x80]));
    }

    [Fact]
    public void Wrong_list_of_versions_should_be_refused()
    {
        Assert.Contains("twice", Refusal(XlFile.Of(XlFile.Marker(1, 2), XlFile.Marker(1, 1))));
        Assert.Contains("number of versions", Refusal(XlFile.Seal(Packed.Write(3, 3, -1))));
        Assert.Contains(
            "number of versions", Refusal(XlFile.Seal(Packed.Write(3, 3, 0, "", XlFile.Entry(XlFile.Marker(1, 1))))));
    }

    [Theory]
    [InlineData("transition-status", "complete", "in a remote tier")]
    [InlineData("transition-status", "", null)]
    [InlineData("purgestatus", "arn=PENDING;", "waiting for a replicated deletion")]
    [InlineData("compression", "zstd", "compressed with an unknown algorithm")]
    [InlineData("compression", "golang/snappy/LZ77", null)]
    [InlineData("server-side-encryption-sealed-key", "AAAA", "encrypted with an old cipher")]
    public void Version_that_only_MinIO_can_read_should_say_why(string name, string value, string? why)
    {
        Fields version = XlFile.Object(1, 1, 2, 2, 100);
        version.Map("MetaSys")[Internal + name] = value;

        Assert.Equal(why, XlFile.Parse(version).Unsupported);
    }

    [Fact]
    public void Reminder_of_a_remote_tier_should_be_no_version()
    {
        Fields reminder = XlFile.Marker(2, 2);
        reminder.Map("MetaSys")[$"{Internal}free-version"] = "";

        Assert.Equal([1L], XlMeta.Parse(XlFile.Of(reminder, XlFile.Marker(1, 1))).Versions.Select(one => one.ModifiedNs));
    }

    [Fact]
    public void Parts_should_have_limits()
    {
        ShouldEndAt(XlMeta.PartsMax, count => With(XlFile.Object(1, 1, 2, 2, new long[count]), "PartNums", new int[count]));
        ShouldEndAt(XlMeta.PartsMax, number => With(XlFile.Object(1, 1, 2, 2, 1), "PartNums", new[] { number }));
        ShouldEndAt(XlMeta.PartBytesMax, size => XlFile.Object(1, 1, 2, 2, size));
        ShouldEndAt(XlMeta.PartBytesMax, size => With(XlFile.Object(1, 1, 2, 2, 1), "MetaSys", new Fields
        {
            [$"{Internal}compression"] = "klauspost/compress/s2",
            [$"{Internal}actual-size"] = $"{size}",
        }));
    }

    [Fact]
    public void Erasure_coding_should_have_limits()
    {
        ShouldEndAt(XlMeta.ShardsMax, shards => XlFile.Object(1, 1, (int)shards - 4, 4, 1));
        ShouldEndAt(XlMeta.BlockBytesMax, size => With(XlFile.Object(1, 1, 2, 2, 1), "EcBSize", size));
        ShouldEndAt(XlMeta.BlockBytesMin, size => With(XlFile.Object(1, 1, 2, 2, 1), "EcBSize", size), past: -1);
    }

    private static Fields With(Fields version, string name, object value)
    {
        version[name] = value;
        return version;
    }

    private static void ShouldEndAt(long limit, Func<long, Fields> version, int past = 1)
    {
        Assert.Single(XlMeta.Parse(XlFile.Of(version(limit))).Versions);
        Assert.Throws<InvalidDataException>(() => XlMeta.Parse(XlFile.Of(version(limit + past))));
    }

    private static string Refusal(byte[] file) => Assert.Throws<InvalidDataException>(() => XlMeta.Parse(file)).Message;
}

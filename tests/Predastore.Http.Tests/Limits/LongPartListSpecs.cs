using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Limits;

/// <summary>CompleteMultipartUpload with more checksums than a log entry holds. SDKs send one for each part by default.</summary>
/// <remarks>They allocate much, so they never run beside the tests that measure what the process allocates.</remarks>
[Collection(nameof(Security.SizeSpecs))]
[Trait("Tier", "Full")]
public sealed class LongPartListSpecs : IAsyncLifetime
{
    // Too many for an entry with SHA-512.
    private const int ManyParts = 2500;
    private const ChecksumAlgorithm Sha512 = ChecksumAlgorithm.ChecksumSha512;
    private const string InvalidPart = "400 InvalidPart";

    private WireDoor _door = null!;

    public static TheoryData<ChecksumAlgorithm> Algorithms => [.. ChecksumNames.All];

    public async Task InitializeAsync()
    {
        _door = await WireDoor.StartAsync();

        // It needs no new format, so it works during an upgrade.
        _door.Store.FeatureLevel = 5;
    }

    public async Task DisposeAsync() => await _door.DisposeAsync();

    [Theory]
    [MemberData(nameof(Algorithms))]
    public async Task List_of_10000_parts_should_complete_unless_a_checksum_is_wrong(ChecksumAlgorithm algorithm)
    {
        SeededParts upload = await SeededParts.CreateAsync(_door, algorithm);
        List<PartRow> parts = await upload.PutManyAsync(10_000);
        PartRow wrong = new(parts[^1]) { Checksum = upload.ChecksumOf(10_000, seed: 1) };
        RawAnswer refused = await upload.CompleteAsync([.. parts[..^1], wrong]);
        Assert.Equal((InvalidPart, "part 10000"), (refused.ToString(), refused.Element("Message")));

        // MinIO's SDKs add the size and the time.
        RawAnswer done = await upload.CompleteAsync(
            parts, "<Size>5242880</Size><LastModified>2027-01-01T00:00:00Z</LastModified>");
        Assert.Equal(200, done.Status);
        Assert.NotEmpty(done.Element(ChecksumNames.Element(algorithm)));
        Assert.Equal($"{10_000L * (5 << 20)}", (await _door.Call("HEAD", upload.Path).SendAsync()).Headers["Content-Length"]);
    }

    [Fact]
    public async Task Long_list_should_be_judged_like_a_short_one()
    {
        SeededParts upload = await SeededParts.CreateAsync(_door, Sha512);
        List<PartRow> parts = await upload.PutManyAsync(ManyParts);
        Assert.Equal("400 InvalidPartOrder", $"{await upload.CompleteAsync([.. parts, parts[0]])}");
        Assert.Equal(InvalidPart, $"{await upload.CompleteAsync([.. parts, new(parts[0]) { Number = 70_000 }])}");
        Assert.Equal(InvalidPart, $"{await upload.CompleteAsync([new(parts[0]) { Etag = "none" }, .. parts[1..]])}");
        Assert.Equal("400 MalformedXML", $"{await upload.CompleteAsync(Enumerable.Repeat(parts[0], 10_001))}");

        // A client that has lost the response repeats its request.
        RawAnswer done = await upload.CompleteAsync(parts);
        Assert.Equal((200, done.Body), (done.Status, (await upload.CompleteAsync(parts)).Body));
        Assert.Equal("404 NoSuchUpload", $"{await upload.CompleteAsync(parts[1..])}");
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Part_that_is_uploaded_again_after_the_comparison_should_be_noticed(bool isDeclared, int etagSeed)
    {
        SeededParts upload = await SeededParts.CreateAsync(_door, Sha512, isDeclared);
        List<PartRow> parts = await upload.PutManyAsync(ManyParts);

        // With the same ETag, the other bytes are a collision of MD5.
        PartRow? again = null;
        _door.Store.BeforeCommand = async () => again = await upload.PutAsync(7, etagSeed: etagSeed, checksumSeed: 1);
        Assert.Equal(InvalidPart, $"{await upload.CompleteAsync(parts)}");
        Assert.Equal(404, (await _door.Call("HEAD", upload.Path).SendAsync()).Status);

        parts[6] = again!;
        Assert.Equal(200, (await upload.CompleteAsync(parts)).Status);
    }
}

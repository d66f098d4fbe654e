using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Maintenance;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Client;

/// <summary>Objects with an inner seal in the real store: their bytes open only with the inner key, and maintenance does without it.</summary>
public sealed class InnerSealSpecs : IDisposable
{
    private readonly InnerKey _key = InnerKey.Generate();

    public void Dispose() => _key.Dispose();

    [Theory]
    [InlineData(1, 1, 9)]
    [InlineData(4080, 2, 9)]
    [InlineData(4081, 2, 9)]
    [InlineData(100_000, 3, 9)]
    [InlineData(2_000_000, 3, 9)]
    [InlineData(2_000_000, 5, 9)]
    [InlineData(2_000_000, 3, 0)]
    public async Task Every_range_should_open(int size, int shards, int places)
    {
        await using MaintenanceFixture fixture = Fixture(shards, 1, shards + 1, places);
        await PutAsync(fixture, "key", size);
        byte[] plain = Noise.Bytes(size, 1);

        Assert.Equal(plain, await ReadAsync(fixture, 0, size));
        var random = new Random(size);
        for (int i = 0; i < 20; i++)
        {
            int offset = random.Next(size);
            int length = random.Next(1, size - offset + 1);
            Assert.Equal(plain[offset..(offset + length)], await ReadAsync(fixture, offset, length));
        }
    }

    [Fact]
    public async Task Sizes_should_be_those_of_the_plain_bytes()
    {
        await using MaintenanceFixture fixture = Fixture(2, 1, 3);
        CommandResult put = await PutAsync(fixture, "key", 100_000);
        Assert.Equal((100_000ul, 100_064ul), (put.Version.Size, fixture.Row("key").Size));
    }

    [Fact]
    public async Task Lost_shards_should_be_healed_without_the_key()
    {
        await using MaintenanceFixture fixture = Fixture(3, 2, 5);
        await PutAsync(fixture, "key", 300_000);
        DataRow row = fixture.Row("key");
        fixture.Lose(row, 0);
        fixture.Lose(row, 1);
        Assert.Equal(ResultCode.ResultOk, fixture.Queue(row, 0, 1).Code);
        await fixture.RoundAsync();
        fixture.Lose(row, 2);
        fixture.Lose(row, 3);
        Assert.Equal(Noise.Bytes(300_000, 1), await ReadAsync(fixture, 0, 300_000));
    }

    [Fact]
    public async Task Bytes_should_open_with_no_other_key_and_not_without_one()
    {
        await using MaintenanceFixture fixture = Fixture(2, 1, 3);
        await PutAsync(fixture, "key", 100_000);
        using var other = InnerKey.Generate();
        StoreException error = await Assert.ThrowsAsync<StoreException>(() => ReadAsync(fixture, 0, 10, other));
        Assert.Equal(StoreFailure.Damaged, error.Failure);
        await using IObjectReader reader = await fixture.Store.OpenAsync(new GetVersion { Bucket = "bucket", Key = "key" }, CancellationToken.None);
        await Assert.ThrowsAsync<InvalidOperationException>(() => reader.StartAsync(0, 10, CancellationToken.None));
    }

    [Fact]
    public async Task Parts_should_open_across_their_borders()
    {
        await using MaintenanceFixture fixture = Fixture(2, 1, 3);
        int[] sizes = [70_001, 40_000, 1, 3000];
        CommandResult created = fixture.Metadata.Apply(new Command
        {
            CreateUpload = new CreateUpload { Bucket = "bucket", Upload = new UploadRow { Key = "key", Owner = "me", InnerSeal = Seal() } },
        });
        var complete = new CompleteUpload { Bucket = "bucket", Key = "key", UploadId = created.UploadId, PartBytesMin = 1 };
        for (int i = 0; i < sizes.Length; i++)
        {
            byte[] salt = [(byte)i, .. new byte[ChunkLayout.SaltBytes - 1]];
            await using IStagedObject staged = await StageAsync(fixture, Noise.Bytes(sizes[i], i), salt);
            CommandResult part = await fixture.Store.PutPartAsync(
                staged,
                new PutPart
                {
                    Bucket = "bucket",
                    Key = "key",
                    UploadId = created.UploadId,
                    Part = new PartRow { Number = (uint)i + 1, Etag = "e", InnerSalt = ByteString.CopyFrom(salt) },
                },
                CancellationToken.None);
            Assert.Equal((ulong)sizes[i], part.Part.Size);
            complete.Parts.Add(new CompletePart { Number = (uint)i + 1, Etag = "e" });
        }

        Assert.Equal(ResultCode.ResultOk, fixture.Metadata.Apply(new Command { CompleteUpload = complete }).Code);
        byte[] plain = [.. sizes.SelectMany(MaintenanceFixture.Bytes)];
        Assert.Equal(plain, await ReadAsync(fixture, 0, plain.Length));
        Assert.Equal(plain[69_990..110_005], await ReadAsync(fixture, 69_990, 110_005 - 69_990));
    }

    [Fact]
    public async Task Part_without_a_seal_should_not_get_into_a_sealed_upload()
    {
        await using MaintenanceFixture fixture = Fixture(2, 1, 3);
        CommandResult created = fixture.Metadata.Apply(new Command
        {
            CreateUpload = new CreateUpload { Bucket = "bucket", Upload = new UploadRow { Key = "key", Owner = "me", InnerSeal = Seal() } },
        });
        var put = new PutPart { Bucket = "bucket", Key = "key", UploadId = created.UploadId, Part = new PartRow { Number = 1, Etag = "e" } };
        Assert.Equal(ResultCode.ResultInvalidArgument, fixture.Metadata.Apply(new Command { PutPart = put }).Code);
    }

    private static MaintenanceFixture Fixture(int k, int m, int storages, int places = 9)
    {
        var fixture = new MaintenanceFixture(k, m, storages, places: places);
        Assert.Equal(ResultCode.ResultOk, fixture.Metadata.Apply(new Command { FeatureLevel = 2, RaiseLevel = new RaiseLevel { Level = 2 } }).Code);
        return fixture;
    }

    private static InnerSeal Seal() => new() { Kind = InnerSealKind.InnerSealCustomer, Salt = ByteString.CopyFrom(new byte[ChunkLayout.SaltBytes]) };

    private async Task<IStagedObject> StageAsync(MaintenanceFixture fixture, byte[] body, byte[] salt)
    {
        await using var chunks = new ChunkedBody(new MemoryStream(body), _key, salt);
        return await fixture.Store.StageAsync(fixture.Bucket, chunks, -1, CancellationToken.None);
    }

    private async Task<CommandResult> PutAsync(MaintenanceFixture fixture, string key, int size)
    {
        await using IStagedObject staged = await StageAsync(fixture, Noise.Bytes(size, 1), new byte[ChunkLayout.SaltBytes]);
        var put = new PutVersion { Bucket = "bucket", Version = new VersionRow { Key = key, Etag = "e", Owner = "me", InnerSeal = Seal() } };
        CommandResult result = await fixture.Store.PutAsync(staged, put, CancellationToken.None);
        Assert.Equal(ResultCode.ResultOk, result.Code);
        return result;
    }

    private async Task<byte[]> ReadAsync(MaintenanceFixture fixture, int offset, int length, InnerKey? key = null)
    {
        await using IObjectReader reader = await fixture.Store.OpenAsync(new GetVersion { Bucket = "bucket", Key = "key" }, CancellationToken.None);
        reader.Key = key ?? _key;
        return await reader.BytesAsync(offset, length);
    }
}

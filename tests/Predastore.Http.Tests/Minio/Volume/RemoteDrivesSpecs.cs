using Google.Protobuf;
using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class RemoteDrivesSpecs
{
    private static readonly DriveRequest Describe = new() { Describe = true };

    [Fact]
    public async Task Remote_drive_should_respond_like_a_local_one()
    {
        using var files = new ScratchDrives();
        var local = new LocalDrives([files.Drive().Root]);
        files.Write("drive/bucket/p/xl.meta", XlFile.Of(XlFile.Object(1, 1, 1, 0, 5)));
        files.Write($"drive/bucket/p/{XlFile.DataDirectory}/part.1", "a shard"u8);
        var range = new ShardRange { Key = "p", DataDirectory = $"{XlFile.DataDirectory}", Part = 1, Offset = 2, Length = 9 };
        DriveRequest[] requests =
        [
            new() { ListBuckets = true }, new() { List = new() }, new() { ReadKey = "p" },
            new() { ReadShard = new(range) { Part = 2 } }, new(), new() { ReadShard = range },
        ];
        byte[] shard = new byte[9];
        foreach (DriveRequest request in requests)
        {
            (request.Drive, request.Bucket) = ("drive", "bucket");
            DriveResponse expected = await local.CallAsync(request, new byte[9], default);
            Assert.NotEqual(new DriveResponse(), expected);
            Assert.Equal(expected, await Through(local).CallAsync(request, shard, default));
        }

        Assert.Equal("shard\0\0\0\0"u8.ToArray(), shard);
    }

    [Fact]
    public async Task Damaged_response_should_be_an_IO_error()
    {
        byte[] response = [0, 0, 0, 2, .. new DriveResponse { ShardBytes = 3 }.ToByteArray(), 1, 2, 3];

        Assert.Equal(3u, (await Responding(response).CallAsync(Describe, new byte[3], default)).ShardBytes);
        await Assert.ThrowsAsync<IOException>(() => Responding(response).CallAsync(Describe, new byte[2], default));
        await Assert.ThrowsAnyAsync<IOException>(() => Responding([0, 0, 0, 1, 0xff]).CallAsync(Describe, default, default));
        for (int cut = 0; cut < response.Length; cut++)
            await Assert.ThrowsAnyAsync<IOException>(() => Responding(response[..cut]).CallAsync(Describe, new byte[3], default));
    }

    [Fact]
    public Task Damaged_request_should_be_an_IO_error() => Assert.ThrowsAnyAsync<IOException>(
        () => RemoteDrives.RespondAsync(new LocalDrives([]), new byte[] { 0xff }, Stream.Null, default));

    [Fact]
    public async Task Response_should_have_a_limit_above_the_largest_page()
    {
        Assert.True(RemoteDrives.ResponseBytesMax > MinioDrive.PageBytesMax + MinioDrive.VersionsBytesMax);
        await Assert.ThrowsAsync<EndOfStreamException>(() => AnnounceAsync(RemoteDrives.ResponseBytesMax));
        Assert.Contains(
            "too large", (await Assert.ThrowsAsync<IOException>(() => AnnounceAsync(RemoteDrives.ResponseBytesMax + 1))).Message);

        static Task AnnounceAsync(int length) => Responding(Packed.Write(length)[^4..]).CallAsync(Describe, default, default);
    }

    [Theory]
    [InlineData(RemoteDrives.ShardBytesMax)]
    [InlineData(RemoteDrives.ShardBytesMax + 1)]
    public async Task Shard_should_be_cut_at_a_limit_above_the_largest_block(int length)
    {
        var request = new DriveRequest { ReadShard = new ShardRange { Length = (uint)length } };

        DriveResponse response = await Through(new Measuring()).CallAsync(request, default, default);

        Assert.Equal(RemoteDrives.ShardBytesMax, response.Newest);
        Assert.True(response.Newest >= HighwayHash.SizeBytes + XlMeta.BlockBytesMax);
    }

    private static RemoteDrives Responding(byte[] response) => new(2, (_, read, _) => read(new MemoryStream(response)));

    private static RemoteDrives Through(IDriveHost host) => new(2, async (request, read, cancel) =>
    {
        using var wire = new MemoryStream();
        await RemoteDrives.RespondAsync(host, request, wire, cancel);
        wire.Position = 0;
        await read(wire);
        Assert.Equal(wire.Length, wire.Position);
    });

    // Responds with the size of the buffer that it gets.
    private sealed class Measuring : IDriveHost
    {
        public uint Node => 2;

        public Task<DriveResponse> CallAsync(DriveRequest request, Memory<byte> shard, CancellationToken cancel)
            => Task.FromResult(new DriveResponse { Newest = shard.Length });
    }
}

using System.Text;
using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class MinioDriveSpecs : IDisposable
{
    private static readonly string Data = $"{XlFile.DataDirectory}";
    private static readonly byte[] Meta = XlFile.Of(XlFile.Object(1, 1, 1, 0, 5));

    private readonly ScratchDrives _files = new();
    private readonly MinioDrive _drive;

    public MinioDriveSpecs()
    {
        _drive = _files.Drive();
        Store("drive/bucket/p", "inside");
    }

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Request_should_reach_nothing_outside_its_bucket()
    {
        string[] homes = ["outside/p", "p", "drive/p", "drive/other/p", "drive/_predastore/p", "drive/_reclaiming/other/p"];
        foreach (string home in homes)
            Store(home, "secret");
        _files.Link("drive/bucket/link", "outside");
        string[] before = _files.Tree();
        var host = new LocalDrives([_drive.Root]);
        string[] buckets =
            ["", ".", "..", "../outside", "bucket/../other", "_predastore", "_reclaiming", "b\0", _files["outside"]];
        string[] keys = ["../other/p", "../../outside/p", "p/../../p", "link/p", "..", "", "/", "p\0", _files["outside/p"]];
        foreach ((string bucket, string key) in buckets.SelectMany(bucket => new[] { (bucket, "p"), (bucket, "other/p") })
            .Concat(keys.Select(key => ("bucket", key))))
        {
            DriveRequest[] changes = [new() { Delete = new() { LastUsed = long.MaxValue } }, new() { RemoveBucket = true }];
            DriveRequest[] requests =
            [
                new() { ReadKey = key }, new() { List = new() { Prefix = key.Length > 1 ? key : "/", Limit = 10 } },
                new() { ReadShard = Range(key) }, .. bucket == "bucket" ? [] : changes,
            ];
            foreach (DriveRequest request in requests)
            {
                (request.Drive, request.Bucket) = ("drive", bucket);
                DriveResponse response = await host.CallAsync(request, new byte[6], default);
                Assert.True(response is { Files: [], ShardBytes: 0 }, $"{request} gave {response}");
            }
        }

        Assert.Equal(before, _files.Tree());
        Assert.Equal("inside", Read(Range("p")));
        Assert.Throws<MinioVolumeException>(() => Read(new(Range("p")) { DataDirectory = $"../../other/p/{Data}" }));
        Assert.Throws<MinioVolumeException>(() => Read(new(Range("p")) { Offset = -1 }));
    }

    [Theory]
    [InlineData("")]
    [InlineData("unknown")]
    public async Task Request_should_reach_no_directory_whose_format_was_refused(string drive)
    {
        _files.Write("drive/.minio.sys/format.json", """{"format":"fs"}"""u8);
        var request = new DriveRequest { Drive = drive, Bucket = "bucket", Delete = new() { LastUsed = long.MaxValue } };
        string[] before = _files.Tree();

        Assert.NotEmpty((await new LocalDrives([_drive.Root]).CallAsync(request, default, default)).Failure);
        Assert.Equal(before, _files.Tree());
    }

    [Theory]
    [InlineData(true, true, "inline")]
    [InlineData(false, true, "inside")]
    [InlineData(false, false, "inline")]
    public void Inline_data_without_its_flag_should_count_only_without_a_file(bool hasFlag, bool hasFile, string expected)
    {
        Fields version = XlFile.Object(1, 1, 1, 0, 5);
        if (hasFlag)
            version.Map("MetaSys")[$"{XlFile.Internal}inline-data"] = "true";
        if (!hasFile)
            File.Delete(_files[$"drive/bucket/p/{Data}/part.1"]);
        _files.Write(
            "drive/bucket/p/xl.meta",
            [.. XlFile.Of(version), .. Packed.Write(1, new Fields { [$"{XlFile.IdOf(1)}"] = "inline" })]);

        Assert.Equal(expected[2..], Read(new(Range("p")) { Offset = 2, MayBeInline = true }));
    }

    [Fact]
    public void Unreadable_key_should_be_listed_with_its_damage()
    {
        _files.Write("drive/bucket/cut/xl.meta", Meta.AsSpan(..^1));
        _files.Write("drive/bucket/old/xl.json", "{}"u8);

        DriveResponse page = _drive.List("bucket", new DriveListing { Limit = 2 });

        Assert.Equal([("cut", true), ("old", true)], page.Files.Select(file => (file.Key, file.Damage.Length > 0)));
        Assert.Equal("old", page.Last);
    }

    [Fact]
    public void Unmounted_drive_should_not_look_empty()
    {
        Assert.True(_drive.ReadKey("missing", "p").LacksBucket);
        Directory.Delete(_drive.Root, recursive: true);
        Directory.CreateDirectory(_drive.Root);

        Assert.Throws<MinioVolumeException>(() => _drive.ReadKey("bucket", "p"));
        Assert.Throws<MinioVolumeException>(() => _drive.List("bucket", new DriveListing()));
        Assert.Throws<MinioVolumeException>(_drive.ListBuckets);
    }

    [Fact]
    public void Format_should_have_a_limit()
    {
        _files.Write("drive/.minio.sys/format.json", new byte[MinioDrive.FormatBytesMax]);
        Assert.Equal(MinioDrive.FormatBytesMax, _drive.Describe().Format.Length);
        _files.Write("drive/.minio.sys/format.json", new byte[MinioDrive.FormatBytesMax + 1]);
        Assert.Contains("larger than", _drive.Describe().Failure);
    }

    [Theory]
    [InlineData(MinioDrive.PageBytesMax, 2)]
    [InlineData(MinioDrive.PageBytesMax + 1, 1)]
    public void Page_should_end_after_its_limit(int size, int keys)
    {
        _files.Write("drive/bucket/a/xl.meta", FileOf(size));

        Assert.Equal(keys, _drive.List("bucket", new DriveListing { Limit = 10 }).Files.Count);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(MinioDrive.VersionsBytesMax, MinioDrive.VersionsBytesMax, "^$")]
    [InlineData(MinioDrive.VersionsBytesMax + 1, MinioDrive.VersionsBytesMax + 1, "versions take more")]
    [InlineData(100, XlMeta.FileBytesMax, "^$")]
    [InlineData(100, XlMeta.FileBytesMax + 1, "larger than")]
    public void Metadata_should_have_limits(int versionsBytes, int fileBytes, string damage)
    {
        // The zeros stay holes, so that little is written.
        byte[] versions = FileOf(versionsBytes);
        using (FileStream file = File.Create(_files["drive/bucket/p/xl.meta"]))
        {
            file.Write(versions.AsSpan(0, 20));
            file.Position = versions.Length - 20;
            file.Write(versions.AsSpan(^20));
            file.SetLength(fileBytes);
        }

        Assert.Matches(damage, Assert.Single(_drive.ReadKey("bucket", "p").Files).Damage);
    }

    private static byte[] FileOf(int size) => XlFile.Seal(new byte[size - XlFile.Seal([]).Length]);

    private static ShardRange Range(string key)
        => new() { Key = key, VersionId = $"{XlFile.IdOf(1)}", ModifiedNs = 1, DataDirectory = Data, Part = 1, Length = 6 };

    private void Store(string home, string shard)
    {
        _files.Write($"{home}/xl.meta", Meta);
        _files.Write($"{home}/{Data}/part.1", Encoding.ASCII.GetBytes(shard));
    }

    private string Read(ShardRange range)
    {
        byte[] buffer = new byte[range.Length];
        return Encoding.ASCII.GetString(buffer, 0, (int)_drive.ReadShard("bucket", range, buffer).ShardBytes);
    }
}

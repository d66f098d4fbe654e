using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class DriveEraserSpecs : IDisposable
{
    private const string Original = "drive/bucket", Reclaimed = "drive/_reclaiming/bucket";
    private const string ConversionRecord = "drive/_reclaiming/.converted/bucket/0-0/";

    private static readonly string Data = $"{XlFile.DataDirectory}";

    private readonly ScratchDrives _files = new();
    private readonly MinioDrive _drive;
    private readonly DriveEraser _eraser;

    public DriveEraserSpecs() => _eraser = new DriveEraser(_drive = _files.Drive());

    public void Dispose() => _files.Dispose();

    // Keys may be named like MinIO's files, and lie inside the data directory of another key.
    [Fact]
    [Trait("Tier", "Full")]
    public void Deletion_should_remove_exactly_the_files_of_its_keys() => Rounds.Check(15, random =>
    {
        string[] names = ["p", "p", "x", "p-", "part.2", $"{XlFile.IdOf(1)}"];
        string[] keys = [.. Enumerable.Range(0, 10)
            .Select(_ => string.Join('/', random.GetItems(names, random.Next(1, 4))) + random.Pick("", "", "", "/")).Distinct()];
        KeyDeletion[] stored = [.. keys.Select((key, at) => Store(Reclaimed, key, $"{XlFile.IdOf(at + 1)}"))];
        KeyDeletion[] gone = [.. stored.Where(_ => random.Next(2) == 0)];

        Assert.Empty(Delete(gone).ChangedKeys);
        Assert.Empty(Delete(gone).ChangedKeys);

        Assert.Equal(
            stored.Except(gone).SelectMany(key => FilesOf(key.Key, key.DataDirectories[0])).Order(StringComparer.Ordinal),
            _files.Tree(Reclaimed));
        Delete(stored);
        Assert.Empty(_files.Tree(Reclaimed));
    });

    [Fact]
    public void Deletion_should_hide_the_bucket_from_MinIO_and_leave_one_that_MinIO_creates_again()
    {
        KeyDeletion key = Store(Original, "p"), other = Store(Original, "p/x");

        Delete(key);
        Assert.False(Path.Exists(_files[Original]));
        Assert.Equal(FilesOf("p/x"), _files.Tree(Reclaimed));

        Store(Original, "p/x");
        File.SetLastWriteTimeUtc(_files[$"{Original}/p/x/xl.meta"], new DateTime(other.FileModified, DateTimeKind.Utc));
        Delete(other);
        Assert.Equal(FilesOf("p/x"), _files.Tree(Original));
        Assert.Empty(_files.Tree(Reclaimed));
    }

    [Fact]
    public void Changed_key_should_keep_its_files()
    {
        KeyDeletion changed = Store(Original, "changed"), same = Store(Original, "same");
        File.SetLastWriteTimeUtc(_files[$"{Original}/changed/xl.meta"], new DateTime(changed.FileModified - 1, DateTimeKind.Utc));

        Assert.Equal(["changed"], Delete(changed, same).ChangedKeys);
        Assert.Equal(FilesOf("changed"), _files.Tree(Reclaimed));
    }

    [Fact]
    public void Files_of_no_listed_version_should_stay()
    {
        string[] others = [$"p/{XlFile.IdOf(1)}/part.1", $"p/{Data}/notes", "p/notes", "p/part.1", "q/part.1"];
        KeyDeletion key = Store(Reclaimed, "p");
        key.DataDirectories.AddRange(["", ".", "../q", $"../q/{Data}", _files[$"{Reclaimed}/q"]]);
        foreach (string path in others)
            _files.Write($"{Reclaimed}/{path}");

        Delete(key);
        _eraser.RemoveBucket("bucket");

        Assert.Equal(others, _files.Tree(Reclaimed));
    }

    [Theory]
    [InlineData("../other/p")]
    [InlineData("p/../../other/p")]
    [InlineData("../../../outside/p")]
    [InlineData("p/../p")]
    [InlineData("./p")]
    [InlineData("/p")]
    [InlineData("p\0")]
    [InlineData("")]
    public void Key_that_MinIO_cannot_have_should_delete_nothing(string key)
    {
        var time = new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        foreach (string home in new[] { $"{Reclaimed}/p", Reclaimed, "drive/_reclaiming/other/p", "outside/p" })
            _files.Write($"{home}/xl.meta").LastWriteTimeUtc = time;
        string[] before = _files.Tree();

        Delete(new KeyDeletion { Key = key, FileModified = time.Ticks });

        Assert.Equal(before, _files.Tree().Except([ConversionRecord]));
    }

    [Theory]
    [InlineData(Original, "outside/bucket")]
    [InlineData("drive/_reclaiming", "outside")]
    [InlineData(Reclaimed, "outside/bucket")]
    [InlineData($"{Reclaimed}/a", "outside/bucket/a")]
    [InlineData($"{Reclaimed}/a/p", "outside/bucket/a/p")]
    public void Linked_directory_should_be_refused(string link, string target)
    {
        KeyDeletion key = Store("outside/bucket", "a/p");
        Directory.CreateDirectory(_files["outside/bucket/a/p/empty"]);
        _files.Link(link, target);
        string[] before = _files.Tree();

        Assert.Contains("symbolic link", Assert.Throws<MinioVolumeException>(() => Delete(key)).Message);
        Assert.True(Record.Exception(() => _eraser.RemoveBucket("bucket")) is null or MinioVolumeException);

        Assert.Equal(before, _files.Tree().Except([ConversionRecord]));
    }

    [Theory]
    [InlineData("")]
    [InlineData("/part.1")]
    public void Linked_data_should_keep_its_target(string file)
    {
        Store("outside", "p");
        KeyDeletion key = Store(Reclaimed, "p");
        Directory.Delete(_files[$"{Reclaimed}/p/{Data}"], recursive: true);
        _files.Link($"{Reclaimed}/p/{Data}{file}", $"outside/p/{Data}{file}");

        Delete(key);

        Assert.False(Path.Exists(_files[$"{Reclaimed}/p/xl.meta"]));
        Assert.Equal(FilesOf("p"), _files.Tree("outside"));
    }

    [Theory]
    [InlineData("MinIO has run")]
    [InlineData("mount the drive")]
    [InlineData("never deleted")]
    public void Refused_deletion_should_not_even_rename(string why)
    {
        string bucket = why == "never deleted" ? ".minio.sys" : "bucket";
        var deletion = new DriveDeletion { LastUsed = _drive.LastUsed, Keys = { Store($"drive/{bucket}", "p") } };
        if (why == "MinIO has run")
            deletion.LastUsed--;
        if (why == "mount the drive")
            File.Delete(_files["drive/.minio.sys/format.json"]);
        string[] before = _files.Tree();

        Assert.Contains(why, Assert.Throws<MinioVolumeException>(() => _eraser.Delete(bucket, deletion)).Message);
        Assert.Equal(before, _files.Tree());
    }

    [Fact]
    public void Drive_should_remember_the_furthest_batch_and_refuse_a_second_store()
    {
        KeyDeletion key = Store(Original, "p");
        foreach (ulong batch in (ulong[])[1, 3, 2])
            _eraser.Delete("bucket", Batch(owner: 7, batch));
        DriveDeletion foreign = Batch(owner: 8, 4);
        foreign.Keys.Add(key);

        Assert.Contains("another store", Assert.Throws<MinioVolumeException>(() => _eraser.Delete("bucket", foreign)).Message);
        Assert.Equal([new BucketConversion { Bucket = "bucket", Owner = 7, Batch = 3 }], new ConversionRecords(_drive).All);
        Assert.Equal(FilesOf("p"), _files.Tree(Reclaimed));

        DriveDeletion Batch(long owner, ulong batch)
            => new() { LastUsed = _drive.LastUsed, Conversion = new() { Owner = owner, Batch = batch } };
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(DriveEraser.DepthMax, false)]
    [InlineData(DriveEraser.DepthMax + 1, true)]
    public void Empty_directories_should_be_removed_up_to_a_limit(int depth, bool stays)
    {
        Directory.CreateDirectory(_files[Reclaimed + string.Concat(Enumerable.Repeat("/d", depth))]);

        _eraser.RemoveBucket("bucket");

        Assert.Equal(stays, Path.Exists(_files[Reclaimed]));
    }

    private static string[] FilesOf(string key, string? data = null)
        => [.. new[] { $"{data ?? Data}/part.1", $"{data ?? Data}/part.7", "xl.meta" }
            .Select(name => $"{KeyTree.StoredName(key)}/{name}")];

    private KeyDeletion Store(string bucket, string key, string? data = null) => new()
    {
        Key = key,
        FileModified = Array.ConvertAll(FilesOf(key, data), path => _files.Write($"{bucket}/{path}"))[^1].LastWriteTimeUtc.Ticks,
        DataDirectories = { data ?? Data },
    };

    private DriveResponse Delete(params KeyDeletion[] keys)
        => _eraser.Delete("bucket", new DriveDeletion { LastUsed = _drive.LastUsed, Keys = { keys } });
}

using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

public sealed class DiskExtensionsSpecs
{
    [Fact]
    public void Directory_of_a_process_that_was_killed_should_be_made_durable_by_the_next()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var disk = new MemoryDisk();
            disk.CreateDurableDirectory("/data");
            // Killed before it could sync the directory above.
            disk.CreateDirectory("/data/disk");
            disk.CreateDurableDirectory("/data/disk");
            disk.ReplaceFile("/data/disk/identity", [1]);
            disk.Crash(new Random(seed));
            Assert.True(disk.Exists("/data/disk/identity"));
        }
    }

    [Fact]
    public void Directory_above_that_cannot_be_synced_should_be_an_error()
    {
        var disk = new MemoryDisk();
        disk.CreateDurableDirectory("/data/disk");
        disk.Fault = c => c.Kind == DiskCallKind.SyncDirectory ? new IOException("EIO") : null;
        Assert.Throws<IOException>(() => disk.CreateDurableDirectory("/data/disk"));
    }

    [Theory]
    [InlineData("/mnt/d/a/b", "/mnt/d", false)]
    [InlineData("/mnt/d/a/b", "/mnt/d/beside/", false)]
    [InlineData("/mnt/d/a/b", "/mnt/d2", true)]
    [InlineData("/mnt/d/a/b", "/mnt", true)]
    public void Directory_that_should_exist_should_not_be_created(string path, string existing, bool isCreated)
    {
        var disk = new MemoryDisk();
        disk.CreateDurableDirectory("/mnt/d2");
        Assert.Equal(isCreated, Record.Exception(() => disk.CreateDurableDirectory(path, existing)) is null);
        Assert.Equal((isCreated, isCreated), (disk.Exists("/mnt/d"), disk.Exists(path)));
    }

    [SkippableFact]
    public void Directory_in_a_place_that_knows_no_sync_should_be_taken_as_it_is()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "/proc is of Linux");
        var disk = new FileDisk();
        Assert.ThrowsAny<IOException>(() => disk.SyncDirectory("/proc"));
        disk.CreateDurableDirectory("/proc/self");
    }
}

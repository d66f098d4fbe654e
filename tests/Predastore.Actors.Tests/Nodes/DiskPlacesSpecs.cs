using Predastore.Actors.Nodes;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

public sealed class DiskPlacesSpecs
{
    private const string Folder = "/srv/disk 1/shards";

    // A mount is its root in the file system, and its mount point.
    private const string Own = @"/ /srv/disk\0401";
    private const string Bare = @"/mnt/disk1 /srv/disk\0401";

    private readonly MemoryDisk _disk = new();
    private readonly DiskIdentity _identity = new(Guid.NewGuid(), IdentityKind.Storage, 1, Guid.NewGuid(), 0, 1);

    public DiskPlacesSpecs() => _disk.CreateDirectory("/node");

    [Theory]
    [InlineData(Own, "", true)]
    [InlineData(Own, "/ /srv", true)]
    [InlineData(Own, Bare, true)]
    [InlineData(@"/@data /srv/disk\0401", "", true)]
    [InlineData(Own, Own, false)]
    [InlineData("", "", false)]
    [InlineData("", Own, false)]
    [InlineData("/srv /srv", "", false)]
    [InlineData(@"/volumes/a /srv/disk\0401", @"/volumes/b /srv/disk\0401", false)]
    public void Empty_folder_should_be_refused_only_if_its_file_system_has_gone(string before, string now, bool refused)
    {
        Places("", before).Note(_identity, Folder);
        Assert.Equal(
            refused, Places("", now).WhyUnmounted(1, Folder)?.Contains("--new-disk 1", StringComparison.Ordinal) == true);
        Assert.Null(Places("", now).WhyUnmounted(1, "/srv/other"));
    }

    [Fact]
    public void Only_the_noted_disk_should_be_taken_on_the_file_system_beneath()
    {
        Places("", Own).Note(_identity, Folder);
        _disk.CreateDurableDirectory($"{Folder}/segments");
        IdentityFile.Write(_disk, Folder, _identity);
        Assert.Null(Places("").WhyUnmounted(1, Folder));
        IdentityFile.Write(_disk, Folder, _identity with { DiskUuid = Guid.NewGuid() });
        Assert.NotNull(Places("").WhyUnmounted(1, Folder));
    }

    [Theory]
    [InlineData(@"UUID=1 /srv/disk\0401/ xfs nofail 0 2", "", true)]
    [InlineData(@"UUID=1 /srv/disk\0401 xfs nofail 0 2", Own, false)]
    [InlineData(@"#UUID=1 /srv/disk\0401 xfs nofail 0 2", "", false)]
    [InlineData("UUID=1 /srv/disk xfs nofail 0 2\nUUID=2 / ext4 defaults\nUUID=3 none swap sw", "", false)]
    public void Disk_without_a_note_should_be_judged_by_fstab(string fstab, string now, bool refused)
        => Assert.Equal(refused, Places(fstab, now).WhyUnmounted(1, Folder) is not null);

    [Theory]
    [InlineData("/ /srv/disk2", "", true)]
    [InlineData("/ /srv/disk2", Own, false)]
    [InlineData("", "", false)]
    public void Disk_without_a_note_should_be_compared_with_the_others(string other, string own, bool refused)
    {
        _disk.CreateDurableDirectory("/srv/disk2/segments");
        Assert.Equal(refused, Places("", other, own).WhyLikelyUnmounted(1, Folder, [Folder, "/srv/disk2"]) is not null);
    }

    [Fact]
    public void Device_state_should_change_when_the_file_system_becomes_read_only()
    {
        Assert.Equal(StateWith("rw"), StateWith("rw"));
        Assert.NotEqual(StateWith("rw"), StateWith("ro"));

        static string StateWith(string options)
            => new MountTable($"30 1 0:99 / /mnt/disk rw - ext4 /dev/sdb {options}", "").DeviceStateOf("/mnt/disk/data");
    }

    private DiskPlaces Places(string fstab, params string[] mounts) => new(_disk, "/node", () => new MountTable(
        string.Join('\n', mounts.Prepend("/ /").Where(mount => mount.Length > 0)
            .Select(mount => $"30 2 8:1 {mount} rw - xfs /dev/a rw")),
        fstab));
}

using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

/// <summary>Each test lays out the files of sysfs as Linux does for one kind of drive.</summary>
public sealed class DriveSpecs : FolderSpecs
{
    [Theory]
    [InlineData("sys/devices/sdb/device/vpd_pg80", "\0P\0T    ZL2A0001", "ZL2A0001")]
    [InlineData("sys/devices/sdb/device/serial", "S4EW0001   \n", "S4EW0001")]
    [InlineData("sys/devices/sdb/serial", "vol-1", "vol-1")]
    [InlineData("run/udev/data/b8:16", "S:disk/by-id/usb\nE:ID_SERIAL=WD_575\nE:ID_SERIAL_SHORT=575\n", "575")]
    [InlineData("sys/devices/sdb/device/serial", "A\e[2J\nB", "A[2JB")]
    [InlineData("sys/devices/sdb/device/model", "no serial", "")]
    public void Drive_and_its_partition_should_have_the_serial_number(string file, string text, string serial)
    {
        Device("sdb", "8:16");
        Device("sdb/sdb1", "8:17");
        Write(file, text);

        Assert.Equal(new Drive("/dev/sdb", serial), Drive.Of("8:16", "", Temp.Path));
        Assert.Equal(new Drive("/dev/sdb1", serial), Drive.Of("8:17", "", Temp.Path));
    }

    [Fact]
    public void Volume_should_have_the_serial_numbers_of_all_its_drives()
    {
        TwoDrives();
        Device("md0", "9:0");
        Device("dm-3", "253:3");
        Write("sys/devices/dm-3/dm/name", "vg-data\n");
        Link("sys/devices/dm-3/slaves/md0", "md0");
        Link("sys/devices/md0/slaves/sdb1", "sdb/sdb1");
        Link("sys/devices/md0/slaves/sdc", "sdc");

        Assert.Equal(new Drive("/dev/mapper/vg-data", "B, C"), Drive.Of("253:3", "", Temp.Path));
        Assert.Equal(new Drive("/dev/mapper/vg-data", "B, C"), Drive.Of("0:44", "/dev/mapper/vg-data", Temp.Path));
    }

    [Fact]
    public void Btrfs_should_be_found_by_what_was_mounted()
    {
        TwoDrives();
        Link("sys/fs/btrfs/0f3e/devices/sdb1", "sdb/sdb1");
        Link("sys/fs/btrfs/0f3e/devices/sdc", "sdc");

        Assert.Equal(new Drive("/dev/sdc", "C, B"), Drive.Of("0:44", "/dev/sdc", Temp.Path));
    }

    [Theory]
    [InlineData("tmpfs")]
    [InlineData("tank/data")]
    [InlineData("/dev/gone")]
    public void File_system_without_a_block_device_should_have_no_drive(string source)
        => Assert.Equal(Drive.Unknown, Drive.Of("0:44", source, Temp.Path));

    private void TwoDrives()
    {
        Device("sdb", "8:16");
        Device("sdb/sdb1", "8:17");
        Device("sdc", "8:32");
        Write("sys/devices/sdb/device/serial", "B");
        Write("sys/devices/sdc/device/serial", "C");
    }

    private void Device(string path, string number)
    {
        Write($"sys/devices/{path}/dev", $"{number}\n");
        if (path.Contains('/', StringComparison.Ordinal))
            Write($"sys/devices/{path}/partition", "1\n");
        Link($"sys/dev/block/{number}", path);
        Link($"sys/class/block/{Path.GetFileName(path)}", path);
    }

    private void Link(string link, string device)
        => File.CreateSymbolicLink(Temp[link], Path.GetRelativePath(ParentOf(link), Temp[$"sys/devices/{device}"]));

    private void Write(string file, string text)
    {
        ParentOf(file);
        Temp.Write(file, text);
    }

    private string ParentOf(string file) => Directory.CreateDirectory(Path.GetDirectoryName(Temp[file])!).FullName;
}

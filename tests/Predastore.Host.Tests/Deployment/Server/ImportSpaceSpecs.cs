using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Server;
using Predastore.Http.Minio.Volume;
using Predastore.Shards.Disk;

namespace Predastore.Host.Tests.Deployment.Server;

public sealed class ImportSpaceSpecs
{
    private const long GiB = 1 << 30;

    // 100 GiB of objects, and all directories on one file system of 1,000 GiB.
    [Theory]
    [InlineData(1, 0, 113)]
    [InlineData(4, 0, 215)]
    [InlineData(4, 100, 317)]
    public void Import_should_need_room_for_the_data_its_parity_and_the_floor(int disks, long smallGiB, long neededGiB)
    {
        long bytes = ImportSpace.BytesPerDisk(StoreNote.For(disks, null), 100 * GiB, smallGiB * GiB, versions: 1000);
        string[] directories = [.. Enumerable.Range(0, disks).Select(_ => Path.Join(Path.GetTempPath(), $"{Guid.NewGuid()}"))];

        Require(neededGiB);
        Assert.Contains("of free space", Assert.Throws<MinioVolumeException>(() => Require(neededGiB - 1)).Message);

        void Require(long freeGiB) => ImportSpace.Require(directories, bytes, _ => new DiskSpace(1000 * GiB, freeGiB * GiB));
    }
}

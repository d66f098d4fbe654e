using Predastore.Shards.Disk;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>A small directory on another file system than those of a test, reached through a link. It needs no mount.</summary>
internal sealed class OtherDrive(string link) : IDisposable
{
    private readonly DirectoryInfo _directory = Create(link);

    public void Dispose() => _directory.Delete(recursive: true);

    private static DirectoryInfo Create(string link)
    {
        var mounts = MountTable.Read();
        string parent = ((string[])["/dev/shm", "/var/tmp"]).First(one => !mounts.ShareDrive(one, link));
        DirectoryInfo directory = Directory.CreateDirectory(Path.Combine(parent, $"predastore-{Guid.NewGuid():N}"));
        Directory.CreateSymbolicLink(link, directory.FullName);
        return directory;
    }
}
